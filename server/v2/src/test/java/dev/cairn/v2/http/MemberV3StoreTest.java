package dev.cairn.v2.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cairn.memory.MemoryAccount;
import dev.cairn.memory.MemoryPlan;
import dev.cairn.memory.MemoryUse;
import dev.cairn.memory.ResponseLanes;
import dev.cairn.v2.V3Failure;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

class MemberV3StoreTest {
    private static final int LIMIT = 4 << 20;

    private final MemoryAccount responses =
            MemoryPlan.ofHeap(64 << 20).withLimit(MemoryUse.RESPONSES, LIMIT).account(MemoryUse.RESPONSES);

    /** A wait for memory needs no calls, status or audit, so these are null. */
    @SuppressWarnings("NullAway")
    private MemberV3Store ofNewConnection() {
        return new MemberV3Store(null, null, Runnable::run, Runnable::run, null, ResponseLanes.ofConnection(responses));
    }

    /** The memory of the request is counted until its reply is complete. */
    @Test
    void shouldEndAWaitForMemoryWhenTheClientLeaves() {
        MemberV3Store first = ofNewConnection();
        MemberV3Store second = ofNewConnection();
        first.hold(LIMIT * 3 / 4);
        assertThatThrownBy(() -> second.hold(LIMIT * 3 / 4)).isInstanceOf(V3Failure.class);
        CompletionStage<?> room = second.awaitRoom();
        assertThat(room).isNotDone();

        second.abandon();
        first.release();

        assertThat(room).isCompletedExceptionally();
        assertThat(responses.used()).isZero();
    }
}
