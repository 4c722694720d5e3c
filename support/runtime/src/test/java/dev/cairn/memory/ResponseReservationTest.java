package dev.cairn.memory;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ResponseReservationTest {
    @Test
    void shouldNeverCountBytesThatDoNotFit() {
        MemoryPlan plan = MemoryPlan.ofHeap(1 << 30);
        MemoryAccount responses = plan.account(MemoryUse.RESPONSES);
        long others = responses.limit() / 2;
        responses.take(others);
        // The reservation reads the other accounts while it decides, so this records what another thread could see.
        List<Long> seen = new ArrayList<>();
        plan.account(MemoryUse.LOG).measure(() -> {
            seen.add(responses.used());
            return 0;
        });

        try (ResponseReservation memory = ResponseReservation.urgent(responses)) {
            assertThat(memory.tryTake(responses.limit())).isFalse();
        }

        assertThat(seen).containsOnly(others);
    }

    @Test
    void shouldLeaveAShortResponseToItsTransport() {
        MemoryAccount responses = MemoryPlan.ofHeap(1 << 30).account(MemoryUse.RESPONSES);

        try (ResponseReservation memory = ResponseReservation.of(ResponseLanes.ofConnection(responses), null)) {
            assertThat(memory.tryTake(1000) && memory.tryTakeBuffers(2000)).isTrue();

            assertThat(responses.used()).isZero();
            assertThat(memory.uncountedBytes(2000)).isEqualTo(3000);
        }
    }

    @Test
    void shouldOutliveItsBuilderOnlyIfAMessageHasTakenItOver() {
        MemoryAccount responses = MemoryPlan.ofHeap(1 << 30).account(MemoryUse.RESPONSES);
        ResponseLanes lanes = ResponseLanes.ofConnection(responses);
        ResponseReservation sent;

        try (ResponseReservation dropped = ResponseReservation.of(lanes, null);
                ResponseReservation kept = ResponseReservation.of(lanes, null)) {
            assertThat(dropped.tryTake(1 << 20) && kept.tryTakeBuffers(1 << 20)).isTrue();
            sent = kept.handOver();
        }

        assertThat(responses.used()).isEqualTo(1 << 20);
        assertThat(sent.uncountedBytes(1 << 20)).isZero();
        sent.closeAsOwner();
        assertThat(responses.used()).isZero();
    }
}
