package dev.cairn.schedules;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.member.api.Completion;
import dev.cairn.memory.MemoryAccount;
import dev.cairn.memory.MemoryPlan;
import dev.cairn.memory.MemoryUse;
import dev.cairn.mvcc.ResponseShare;
import dev.cairn.rpc.WaitingReads;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Reads of two connections compete for the memory of responses, while those that found none are repeated. Each read is
 * answered once, and all memory returns.
 */
final class WaitingReadsScenario {
    private static final int READS = 6;

    /** Later rounds wait until all threads are idle, because a schedule could run polls for ever. */
    private static final int PROMPT_ROUNDS = 8;

    private final Schedule schedule;
    private final MemoryAccount account = MemoryPlan.ofHeap(64 << 20).account(MemoryUse.RESPONSES);
    private final Queue<Integer> answered = new ConcurrentLinkedQueue<>();
    private final Queue<Runnable> lateRounds = new ConcurrentLinkedQueue<>();
    private final AtomicInteger rounds = new AtomicInteger();

    WaitingReadsScenario(Schedule schedule) {
        this.schedule = schedule;
    }

    void run() {
        ExecutorService timer = schedule.newLoop("timer");
        ExecutorService reader = schedule.newLoop("reader");
        List<ExecutorService> loops = List.of(schedule.newLoop("loop-0"), schedule.newLoop("loop-1"));
        WaitingReads waiting = new WaitingReads(account, reader, round -> pause(round, timer), () -> 0);
        for (int i = 0; i < READS; i++) {
            int read = i;
            ExecutorService loop = loops.get(schedule.below(loops.size()));
            long bytes = account.limit() / (1 + schedule.below(2));
            Completion<ResponseShare> answer = Completion.of(
                    share -> {
                        answered.add(read);
                        loop.execute(share::close);
                    },
                    error -> Explorer.report("read " + read, error.asException()));
            loop.execute(() -> waiting.reserve(bytes, loop, answer));
        }
        schedule.awaitIdle();
        for (int i = 0; i < READS && !lateRounds.isEmpty(); i++) {
            timer.execute(lateRounds.remove());
            schedule.awaitIdle();
        }
        assertThat(answered).as("answered reads").hasSize(READS).doesNotHaveDuplicates();
        assertThat(lateRounds).isEmpty();
        assertThat(account.used()).isZero();
        timer.shutdown();
        reader.shutdown();
        loops.forEach(ExecutorService::shutdown);
    }

    private void pause(Runnable round, ExecutorService timer) {
        if (rounds.incrementAndGet() <= PROMPT_ROUNDS) {
            timer.execute(round);
        } else {
            lateRounds.add(round);
        }
    }
}
