package dev.cairn.schedules;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.memory.MemoryAccount;
import dev.cairn.memory.MemoryPlan;
import dev.cairn.memory.MemoryUse;
import dev.cairn.proxy.rpc.ResponseTurns;
import dev.cairn.proxy.rpc.ResponseTurns.Ticket;
import dev.cairn.proxy.rpc.ResponseTurns.Verdict;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;

/**
 * Long reads of the proxy move between the event loops of a member and of their clients, which cancel some of them.
 * Each of the others is answered, and all memory returns. No timer runs, so each turn must be passed on by its holder.
 */
final class ProxyTurnsScenario {
    private static final int READS = 5;
    private static final int PARTS = 2;

    private final Schedule schedule;
    private final MemoryAccount account = MemoryPlan.ofProxy(64 << 20).account(MemoryUse.RESPONSES);
    private final ResponseTurns turns = new ResponseTurns(account, check -> {});
    private final Set<Read> ended = ConcurrentHashMap.newKeySet();

    ProxyTurnsScenario(Schedule schedule) {
        this.schedule = schedule;
    }

    void run() {
        ExecutorService member = schedule.newLoop("member");
        List<ExecutorService> clients = List.of(schedule.newLoop("client-0"), schedule.newLoop("client-1"));
        for (int i = 0; i < READS; i++) {
            // The shorter reads need a turn only beside others, and the longer ones always.
            long partBytes = account.limit() / (schedule.oneIn(3) ? 8 : 5);
            Read read = new Read(member, clients.get(schedule.below(clients.size())), partBytes);
            read.client.execute(read::send);
            if (schedule.oneIn(2)) {
                read.client.execute(read::cancel);
            }
        }
        schedule.awaitIdle();
        assertThat(ended.size()).as("reads that ended").isEqualTo(READS);
        assertThat(account.used()).as("bytes in the account").isZero();
        member.shutdown();
        clients.forEach(ExecutorService::shutdown);
    }

    private final class Read {
        final Executor client;
        private final Executor member;
        private final long partBytes;
        private final Ticket ticket = turns.newTicket();

        Read(Executor member, Executor client, long partBytes) {
            this.member = member;
            this.client = client;
            this.partBytes = partBytes;
        }

        void send() {
            member.execute(() -> receive(1));
        }

        void cancel() {
            ticket.end();
            ended.add(this);
        }

        private void receive(int part) {
            Verdict verdict = ticket.add(partBytes, true);
            if (verdict == Verdict.POSTPONE) {
                member.execute(() -> ticket.awaitTurn(() -> client.execute(this::send)));
            } else if (verdict == Verdict.RECEIVE && part < PARTS) {
                member.execute(() -> receive(part + 1));
            } else if (verdict == Verdict.RECEIVE) {
                ticket.received();
                ticket.endOn(client);
                ended.add(this);
            }
        }
    }
}
