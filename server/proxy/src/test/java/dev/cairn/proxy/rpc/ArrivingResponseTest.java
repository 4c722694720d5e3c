package dev.cairn.proxy.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.memory.MemoryAccount;
import dev.cairn.memory.MemoryPlan;
import dev.cairn.memory.MemoryUse;
import dev.cairn.memory.ResponseLanes;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ArrivingResponseTest {
    private final MemoryAccount account = MemoryPlan.ofProxy(256 << 20).account(MemoryUse.RESPONSES);
    private final long longBytes = account.room() * 3 / 5;
    private final List<ArrivingResponse> repeated = new ArrayList<>();

    private ArrivingResponse call() {
        return new ArrivingResponse(ResponseLanes.ofConnection(account));
    }

    private ArrivingResponse longRead() {
        ArrivingResponse read = call();
        read.beginRead();
        if (!read.tryResize(longBytes)) {
            assertThat(read.awaitMemory(() -> repeated.add(read))).isTrue();
        }
        return read;
    }

    @Test
    void shouldLetReadsWaitForSlowClientsAndLetWritesPass() {
        ArrivingResponse slow = longRead();
        longRead().end();
        ArrivingResponse last = longRead();
        ArrivingResponse write = call();

        assertThat(write.tryResize(account.limit() / 3)).isTrue();
        write.end();
        assertThat(repeated).isEmpty();
        slow.end();

        assertThat(repeated).containsExactly(last);
        last.end();
        assertThat(account.used()).isZero();
    }

    @Test
    void shouldPassOnTheMemoryOfAReadWhoseMemberIsSilent() {
        ArrivingResponse first = longRead();
        ArrivingResponse silent = longRead();
        first.end();
        silent.beginRead();
        ArrivingResponse next = longRead();

        assertThat(silent.trimIfSilent()).isTrue();
        assertThat(repeated).containsExactly(silent);
        assertThat(silent.trimIfSilent()).isFalse();

        assertThat(repeated).containsExactly(silent, next);
    }
}
