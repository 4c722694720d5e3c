package dev.cairn.member.loop;

import dev.cairn.loops.Duty;
import dev.cairn.loops.DutyThread;
import dev.cairn.loops.SharedDuty;
import dev.cairn.loops.WatchedLoop;
import dev.cairn.threads.ThreadOwner;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Assigns the Raft, log and apply loops to threads. A member that is alone in its cluster runs all three on one thread:
 * there is no peer that needs heartbeats while the disk syncs, and each batch saves two hand-overs between threads. As
 * soon as there is another member, each loop has its own thread, so that the Raft loop never waits for the disk.
 * Threads that bring input then mostly run the Raft loop themselves ({@link #runRaft}).
 *
 * <p><b>Moving to separate threads</b> happens at most once in a run. A member that becomes the only one again returns
 * to one thread with its next start. The common thread makes the change between two rounds, when none of the loops is
 * running. It starts the threads of the log and apply loops, which makes all its earlier writes visible to them, and
 * keeps the Raft loop. The loops communicate only through mailboxes, so they need not know of the change.
 *
 * <p>No wake-up is lost: a caller that adds work meanwhile either wakes the common thread before the change becomes
 * visible, and the new thread finds the work in its first round, or it wakes the new thread.
 *
 * <p>One thread starts and stops the loops; any thread may wake them.
 */
public final class LoopThreads {
    private final ThreadOwner threads;
    private final DutyThread raft;
    private final DutyThread log;
    private final DutyThread apply;
    private final BooleanSupplier alone;

    /** Null until the loops have separate threads. */
    private volatile @Nullable SharedDuty sharedRaft;

    /**
     * @param alone whether this is the only member of the cluster, according to the configuration that the Raft loop
     *     has applied; called on the Raft loop's thread
     * @param onFailure receives the thread's name and the exception that a loop has thrown
     */
    public LoopThreads(ThreadOwner threads, BooleanSupplier alone, BiConsumer<String, Throwable> onFailure) {
        this.threads = threads;
        this.alone = alone;
        raft = new DutyThread(threads, "etcd-raft", onFailure);
        log = new DutyThread(threads, "etcd-log", onFailure);
        apply = new DutyThread(threads, "etcd-apply", onFailure);
    }

    /** @param together whether to run all loops on one thread, because the member starts as the only one */
    public void start(Duty raftLoop, Duty logLoop, Duty applyLoop, boolean together) {
        if (together) {
            raft.start(List.of(raftLoop, logLoop, applyLoop, new Separation(raftLoop, logLoop, applyLoop)));
        } else {
            raft.start(separate(raftLoop, logLoop, applyLoop));
        }
    }

    /** Starts the threads of the log and apply loops. Returns the duties that remain for the Raft loop's thread. */
    private List<Duty> separate(Duty raftLoop, Duty logLoop, Duty applyLoop) {
        SharedDuty shared = new SharedDuty(raftLoop, raft::wake);
        sharedRaft = shared;
        log.start(List.of(logLoop));
        apply.start(List.of(applyLoop));
        return List.of(shared);
    }

    private boolean isSeparated() {
        return sharedRaft != null;
    }

    /** Like {@link #wakeRaft}, but in a cluster the caller runs the loop if it is free. It must hold no lock. */
    public void runRaft() {
        SharedDuty shared = sharedRaft;
        if (shared == null || threads.isPaused()) {
            raft.wake();
        } else {
            shared.runOnCaller();
        }
    }

    public void wakeRaft() {
        raft.wake();
    }

    public void wakeLog() {
        (isSeparated() ? log : raft).wake();
    }

    public void wakeApply() {
        (isSeparated() ? apply : raft).wake();
    }

    /**
     * The threads for the watchdog.
     *
     * @param appliedIndex advances within a turn of the apply loop, which may have thousands of entries
     * @param storeSteps counts the steps of the store's long work, which the apply loop does or waits for
     */
    public List<WatchedLoop> watched(LongSupplier appliedIndex, ToLongFunction<Thread> storeSteps) {
        ToLongFunction<Thread> applySteps = thread -> appliedIndex.getAsLong() + storeSteps.applyAsLong(thread);
        return List.of(
                raft.watched(thread -> {
                    SharedDuty shared = sharedRaft;
                    return shared == null ? applySteps.applyAsLong(thread) : shared.turns();
                }),
                log.watched(),
                apply.watched(applySteps));
    }

    /** Stops the Raft loop first. The log and apply loops then finish the work that it has given them. */
    public void stop() {
        raft.stop();
        if (isSeparated()) {
            log.stop();
            apply.stop();
        }
    }

    /**
     * Moves the log and apply loops to their own threads. It is the last duty of the common thread: when its turn
     * comes, none of the loops is running.
     */
    private final class Separation implements Duty {
        private final Duty raftLoop;
        private final Duty logLoop;
        private final Duty applyLoop;

        Separation(Duty raftLoop, Duty logLoop, Duty applyLoop) {
            this.raftLoop = raftLoop;
            this.logLoop = logLoop;
            this.applyLoop = applyLoop;
        }

        @Override
        public int doWork(long nowNanos) {
            if (alone.getAsBoolean()) {
                return 0;
            }
            logLoop.onHandOver();
            applyLoop.onHandOver();
            raft.keep(separate(raftLoop, logLoop, applyLoop));
            return 1;
        }
    }
}
