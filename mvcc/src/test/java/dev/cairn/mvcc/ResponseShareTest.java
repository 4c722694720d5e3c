package dev.cairn.mvcc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cairn.memory.MemoryAccount;
import dev.cairn.memory.MemoryPlan;
import dev.cairn.memory.MemoryUse;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ResponseShareTest {
    @Test
    void shouldNeverCountBytesThatDoNotFit() {
        MemoryPlan plan = MemoryPlan.ofHeap(1 << 30);
        MemoryAccount responses = plan.account(MemoryUse.RESPONSES);
        long others = responses.limit() / 2;
        responses.take(others);
        // The share reads the other accounts while it decides, so this records what another thread could see.
        List<Long> seen = new ArrayList<>();
        plan.account(MemoryUse.LOG).measure(() -> {
            seen.add(responses.used());
            return 0;
        });

        try (ResponseShare share = ResponseShare.of(responses)) {
            assertThatThrownBy(() -> share.take(responses.limit())).hasMessage("RESPONSE_TOO_LARGE");
        }

        assertThat(seen).containsOnly(others);
    }
}
