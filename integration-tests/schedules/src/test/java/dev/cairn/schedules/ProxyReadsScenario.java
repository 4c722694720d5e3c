package dev.cairn.schedules;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.memory.MemoryAccount;
import dev.cairn.memory.MemoryPlan;
import dev.cairn.memory.MemoryUse;
import dev.cairn.memory.ResponseLanes;
import dev.cairn.proxy.rpc.ArrivingResponse;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;

/**
 * Long reads of the proxy move between the event loops of a member and of their clients, which cancel some of them.
 * Each of the others is answered, and all memory returns. No timer runs.
 */
final class ProxyReadsScenario {
    private static final int READS = 5;
    private static final int PARTS = 2;

    private final Schedule schedule;
    private final MemoryAccount account = MemoryPlan.ofProxy(64 << 20).account(MemoryUse.RESPONSES);
    private final Set<Read> ended = ConcurrentHashMap.newKeySet();

    ProxyReadsScenario(Schedule schedule) {
        this.schedule = schedule;
    }

    void run() {
        ExecutorService member = schedule.newLoop("member");
        List<ExecutorService> clients = List.of(schedule.newLoop("client-0"), schedule.newLoop("client-1"));
        for (int i = 0; i < READS; i++) {
            long partBytes = account.capacityAtRest() / (schedule.oneIn(3) ? 8 : 3);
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
        private final ArrivingResponse arriving = new ArrivingResponse(ResponseLanes.ofConnection(account));

        Read(Executor member, Executor client, long partBytes) {
            this.member = member;
            this.client = client;
            this.partBytes = partBytes;
        }

        void send() {
            arriving.beginRead();
            member.execute(() -> receive(1));
        }

        void cancel() {
            arriving.end();
            ended.add(this);
        }

        private void receive(int part) {
            if (!arriving.tryResize(part * partBytes)) {
                member.execute(() -> arriving.awaitMemory(() -> client.execute(this::send)));
            } else if (part < PARTS) {
                member.execute(() -> receive(part + 1));
            } else {
                client.execute(arriving::end);
                ended.add(this);
            }
        }
    }
}
