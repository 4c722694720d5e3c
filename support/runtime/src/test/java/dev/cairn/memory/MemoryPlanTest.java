package dev.cairn.memory;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class MemoryPlanTest {
    private static long fill(MemoryAccount account) {
        assertThat(account.tryTake(account.room())).isTrue();
        assertThat(account.tryTake(1)).isFalse();
        return account.used();
    }

    @Test
    void shouldFitAllFullAccountsIntoTheHeapInAnyOrder() {
        Random random = new Random(1);
        List<MemoryUse> order = Arrays.asList(MemoryUse.values());
        for (long heap = 30 << 20; heap < 8L << 30; heap += heap / 50) {
            MemoryPlan plan = MemoryPlan.ofHeap(heap);
            Collections.shuffle(order, random);
            long all = 0;
            long longLived = 0;
            for (MemoryUse use : order) {
                long bytes = fill(plan.account(use));
                assertThat(bytes).isGreaterThanOrEqualTo(plan.account(use).reserve());
                all += bytes;
                longLived += use.lifetime == MemoryUse.Lifetime.LONG_LIVED ? bytes : 0;
            }
            assertThat(all).isLessThan(heap - (10 << 20));
            assertThat(longLived).isLessThan(heap / 2);
        }
    }

    @Test
    void shouldLetLongLivedDataDisplaceWorkInFlight() {
        MemoryPlan plan = MemoryPlan.ofHeap(192 << 20);
        fill(plan.account(MemoryUse.LOG));

        assertThat(plan.account(MemoryUse.WATCHERS).tryTake(16 << 20)).isTrue();
        assertThat(plan.account(MemoryUse.LOG).isOverdrawn()).isTrue();
    }
}
