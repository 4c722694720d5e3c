package dev.cairn.schedules;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.memory.MemoryAccount;
import dev.cairn.memory.MemoryPlan;
import dev.cairn.memory.MemoryQueue.Ticket;
import dev.cairn.memory.MemoryUse;
import dev.cairn.memory.ResponseLanes;
import dev.cairn.memory.ResponseReservation;
import io.grpc.Context;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import org.jspecify.annotations.Nullable;

/**
 * Reads of two connections compete for the memory of responses, and some are cancelled at any moment. Each of the
 * others is answered, and all memory returns. No timer runs, so each wait must be ended by a release.
 */
final class WaitingReadsScenario {
    private static final int READS = 5;

    private final Schedule schedule;
    private final MemoryAccount account = MemoryPlan.ofHeap(64 << 20).account(MemoryUse.RESPONSES);
    private final Set<Read> ended = ConcurrentHashMap.newKeySet();

    WaitingReadsScenario(Schedule schedule) {
        this.schedule = schedule;
    }

    void run() {
        ExecutorService reader = schedule.newLoop("reader");
        List<ExecutorService> loops = List.of(schedule.newLoop("loop-0"), schedule.newLoop("loop-1"));
        List<ResponseLanes> lanes = List.of(ResponseLanes.ofConnection(account), ResponseLanes.ofConnection(account));
        for (int i = 0; i < READS; i++) {
            int connection = schedule.below(loops.size());
            long bytes = account.capacityAtRest() / (1 + schedule.below(2));
            Read read = new Read(reader, loops.get(connection), lanes.get(connection), bytes);
            read.loop.execute(() -> reader.execute(() -> read.attempt(null)));
            if (schedule.oneIn(2)) {
                read.loop.execute(read::cancel);
            }
        }
        schedule.awaitIdle();
        assertThat(ended.size()).as("reads that ended").isEqualTo(READS);
        assertThat(account.used()).as("bytes in the account").isZero();
        reader.shutdown();
        loops.forEach(ExecutorService::shutdown);
    }

    /** Takes the steps of {@code ResponseAttempts}. */
    private final class Read {
        final Executor loop;
        private final Executor reader;
        private final ResponseLanes lanes;
        private final long bytes;
        private final Context.CancellableContext call = Context.ROOT.withCancellation();
        private volatile @Nullable Ticket awaited;

        Read(Executor reader, Executor loop, ResponseLanes lanes, long bytes) {
            this.reader = reader;
            this.loop = loop;
            this.lanes = lanes;
            this.bytes = bytes;
        }

        void cancel() {
            call.cancel(null);
            ended.add(this);
        }

        void attempt(@Nullable Ticket granted) {
            if (call.isCancelled()) {
                return;
            }
            ResponseReservation memory = ResponseReservation.of(lanes, granted);
            try (memory) {
                if (memory.tryTake(bytes)) {
                    loop.execute(memory.handOver()::closeAsOwner);
                    ended.add(this);
                    return;
                }
            }
            Runnable wake = () -> reader.execute(() -> attempt(awaited));
            Ticket next = Objects.requireNonNull(memory.nextTicket(wake));
            awaited = next;
            call.addListener(end -> next.cancel(), Runnable::run);
            if (next.request()) {
                wake.run();
            }
        }
    }
}
