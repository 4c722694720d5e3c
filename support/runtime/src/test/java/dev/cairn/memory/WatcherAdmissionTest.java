package dev.cairn.memory;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class WatcherAdmissionTest {
    private final MemoryPlan plan = MemoryPlan.ofHeap(192 << 20);
    private final MemoryAccount account = plan.account(MemoryUse.WATCHERS);
    private final WatcherAdmission admission = new WatcherAdmission(plan);

    @Test
    void shouldLeaveRoomForOthersHoweverManyStreamsAConnectionOpens() {
        Object greedy = new Object();
        List<WatcherAdmission.Share> first = fill(greedy);
        first.forEach(share -> share.shrinkTo(0));
        assertThat(account.used()).isZero();

        assertThat(fill(greedy)).hasSameSizeAs(first);
        assertThat(fill(new Object())).isNotEmpty();
    }

    @Test
    void shouldKeepAllConnectionsWithinTheAccount() {
        for (int i = 0; i < 20; i++) {
            fill(new Object());
        }
        assertThat(account.room()).isBetween(0L, 4000L);
    }

    private List<WatcherAdmission.Share> fill(Object connection) {
        List<WatcherAdmission.Share> shares = new ArrayList<>();
        for (var share = admission.newShare(connection); share.tryTake(2000); share = admission.newShare(connection)) {
            shares.add(share);
        }
        return shares;
    }
}
