package dev.cairn.member.thread;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notices loops that make no progress. A duty with a thread of its own; any thread may read the {@link #stall}.
 *
 * <p><b>Time</b> is counted in samples, so a pause of the whole process is no stall.
 *
 * <p><b>Deadlock or slow disk.</b> A loop may wait for the disk itself, or for a thread that does. Either way one
 * thread stays in a system call. So a stall is a deadlock if it lasts for a second limit, during which each thread was
 * seen waiting for other threads at least once. Unlike the JVM's own detection, this also covers conditions, futures
 * and semaphores. An endless computation looks like a slow disk.
 */
public final class Watchdog implements Duty {
    static final long SAMPLE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private static final Logger LOG = LoggerFactory.getLogger(Watchdog.class);

    /** The loop that has made no progress for the longest time. */
    public record Stall(String loop, Duration duration, boolean deadlock) {
        /** The reason that the health pages show. */
        public String text() {
            return (deadlock ? "deadlock: " : "") + loop + " has made no progress for " + duration.toSeconds() + "s";
        }
    }

    /** Receives the start and the end of each loop's stall, on the watchdog's thread. */
    public interface Listener {
        void onStall(String loop, boolean stalled);
    }

    private final List<WatchedLoop> loops;
    private final Supplier<Collection<Thread>> threads;
    private final Listener listener;
    private final long samplesMax;

    /** For each loop, the number of samples since its last progress. */
    private final long[] missed;

    /** The threads that were busy in every sample of the current period. A period is as long as the limit. */
    private final Set<Thread> busy = new HashSet<>();

    private long stalledSamples;
    private boolean deadlock;
    private long nextNanos;
    private volatile @Nullable Stall stall;

    /**
     * @param threads all threads of the member; that of a loop has the loop's name
     * @param limit how long a loop may go without progress
     */
    public Watchdog(
            List<WatchedLoop> loops,
            Supplier<Collection<Thread>> threads,
            Duration limit,
            Listener listener,
            long nowNanos) {
        this.loops = List.copyOf(loops);
        this.threads = threads;
        this.listener = listener;
        this.samplesMax = Math.max(1, limit.toNanos() / SAMPLE_NANOS);
        this.missed = new long[loops.size()];
        this.nextNanos = nowNanos + SAMPLE_NANOS;
    }

    /** Null while all loops make progress. */
    public @Nullable Stall stall() {
        return stall;
    }

    /** How long a loop has been stalled; 0 if none is. Any thread. */
    public long stalledNanos() {
        Stall current = stall();
        return current == null ? 0 : current.duration().toNanos();
    }

    @Override
    public long nextDeadlineNanos() {
        return nextNanos;
    }

    @Override
    public int doWork(long nowNanos) {
        if (nowNanos - nextNanos < 0) {
            return 0;
        }
        nextNanos = nowNanos + SAMPLE_NANOS;
        int longest = 0;
        for (int i = 0; i < missed.length; i++) {
            sample(i);
            longest = missed[i] > missed[longest] ? i : longest;
        }
        if (missed[longest] < samplesMax) {
            onProgress();
        } else {
            onStalled(loops.get(longest).name(), Duration.ofNanos(missed[longest] * SAMPLE_NANOS));
        }
        return 0;
    }

    private void sample(int loop) {
        boolean before = missed[loop] >= samplesMax;
        missed[loop] = loops.get(loop).advanced().getAsBoolean() ? 0 : missed[loop] + 1;
        boolean stalled = missed[loop] >= samplesMax;
        if (stalled != before) {
            listener.onStall(loops.get(loop).name(), stalled);
        }
    }

    private void onProgress() {
        Stall ended = stall;
        if (ended != null) {
            stall = null;
            stalledSamples = 0;
            deadlock = false;
            busy.clear();
            LOG.atInfo()
                    .setMessage("loop makes progress again")
                    .addKeyValue("loop", ended.loop())
                    .addKeyValue("stalled", ended.duration())
                    .log();
        }
    }

    private void onStalled(String loop, Duration duration) {
        if (stalledSamples == 0) {
            LOG.atError()
                    .setMessage("loop makes no progress")
                    .addKeyValue("loop", loop)
                    .addKeyValue("stalled", duration)
                    .addKeyValue("threads", ThreadStacks.of(threads.get()))
                    .log();
        } else {
            busy.retainAll(busyThreads());
        }
        if (stalledSamples++ % samplesMax == 0) {
            deadlock = stalledSamples > 1 && busy.isEmpty();
            busy.clear();
            busy.addAll(busyThreads());
        }
        stall = new Stall(loop, duration, deadlock);
    }

    /** Leaves out loops that advance: an event loop that waits for its sockets is in a system call too. */
    private Set<Thread> busyThreads() {
        List<String> advancing = new ArrayList<>();
        for (int i = 0; i < missed.length; i++) {
            if (missed[i] == 0) {
                advancing.add(loops.get(i).name());
            }
        }
        Set<Thread> found = new HashSet<>();
        for (Thread thread : threads.get()) {
            if (thread != Thread.currentThread() && !advancing.contains(thread.getName()) && isBusy(thread)) {
                found.add(thread);
            }
        }
        return found;
    }

    /** A sleep counts as busy: it ends without the help of another thread. Fail points imitate slow disks with it. */
    private static boolean isBusy(Thread thread) {
        if (thread.getState() == Thread.State.RUNNABLE) {
            return true;
        }
        StackTraceElement[] stack = thread.getStackTrace();
        return stack.length > 0 && stack[0].getMethodName().startsWith("sleep");
    }
}
