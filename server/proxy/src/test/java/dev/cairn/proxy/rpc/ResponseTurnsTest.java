package dev.cairn.proxy.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.memory.MemoryAccount;
import dev.cairn.memory.MemoryPlan;
import dev.cairn.memory.MemoryUse;
import dev.cairn.proxy.rpc.ResponseTurns.Ticket;
import dev.cairn.proxy.rpc.ResponseTurns.Verdict;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ResponseTurnsTest {
    private final MemoryAccount account = MemoryPlan.ofProxy(64 << 20).account(MemoryUse.RESPONSES);
    private final long longBytes = account.room() * 2 / 5;
    private final ArrayDeque<Runnable> checks = new ArrayDeque<>();
    private final ResponseTurns turns = new ResponseTurns(account, checks::add);
    private final List<Ticket> begun = new ArrayList<>();

    private Ticket postponed() {
        Ticket ticket = turns.newTicket();
        assertThat(ticket.add(longBytes, true)).isEqualTo(Verdict.POSTPONE);
        ticket.awaitTurn(() -> begun.add(ticket));
        return ticket;
    }

    @Test
    void shouldLetReadsWaitForSlowClientsAndLetWritesPass() {
        List<Ticket> slow = List.of(postponed(), postponed());
        postponed().end();
        Ticket last = postponed();
        for (Ticket ticket : slow) {
            assertThat(ticket.add(longBytes, true)).isEqualTo(Verdict.RECEIVE);
            ticket.received();
        }
        Ticket write = turns.newTicket();
        assertThat(write.add(longBytes, false)).isEqualTo(Verdict.RECEIVE);
        write.end();
        assertThat(begun).isEqualTo(slow);

        slow.get(0).end();
        assertThat(begun).hasSize(3).endsWith(last);
        assertThat(account.used()).isZero();
    }

    @Test
    void shouldPassOnTheTurnOfAReadWhoseMemberIsSilent() {
        Ticket silent = postponed();
        Ticket next = postponed();
        for (int i = 0; i < ResponseTurns.SILENT_CHECKS; i++) {
            assertThat(begun).containsExactly(silent);
            checks.remove().run();
        }
        assertThat(begun).containsExactly(silent, next);
        assertThat(checks).isEmpty();
    }
}
