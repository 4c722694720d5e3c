package dev.cairn.loops;

import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notices loops that make no progress. A duty with a thread of its own; any thread may read the {@link #stall}.
 *
 * <p><b>Time</b> is counted in samples, so a pause of the whole process is no stall. Neither is a lack of CPU: while a
 * loop's thread is runnable, only the CPU time that it gets counts. While it waits for other threads, the CPU time of
 * the runnable ones counts, if there are any.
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

    private final ToLongFunction<Thread> cpuNanosIfRunnable;

    /** For each loop, the time that it has had since its last progress. */
    private final long[] stuckNanos;

    /** The loops that have made progress in the last sample. */
    private final Set<String> advancing = new HashSet<>();

    /** The CPU time of the other threads that were runnable in the last sample. */
    private Map<Thread, Long> runnable = Map.of();

    /** The threads that were busy in every sample of the current period. A period is as long as the limit. */
    private final Set<Thread> busy = new HashSet<>();

    private long stalledSamples;
    private boolean deadlock;
    private long nextNanos;
    private volatile @Nullable Stall stall;

    /**
     * @param threads all threads of the member; that of a loop has the loop's name
     * @param cpuNanosIfRunnable the CPU time of a thread so far; negative unless it runs or waits for a processor
     * @param limit how long a loop may go without progress
     */
    public Watchdog(
            List<WatchedLoop> loops,
            Supplier<Collection<Thread>> threads,
            ToLongFunction<Thread> cpuNanosIfRunnable,
            Duration limit,
            Listener listener,
            long nowNanos) {
        this.loops = List.copyOf(loops);
        this.threads = threads;
        this.listener = listener;
        this.samplesMax = Math.max(1, limit.toNanos() / SAMPLE_NANOS);
        this.cpuNanosIfRunnable = cpuNanosIfRunnable;
        this.stuckNanos = new long[loops.size()];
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
        advancing.clear();
        loops.stream().filter(loop -> loop.advanced().getAsBoolean()).forEach(loop -> advancing.add(loop.name()));
        Map<Thread, Long> served = sampleCpu();
        int longest = 0;
        for (int i = 0; i < stuckNanos.length; i++) {
            sample(i, served);
            longest = stuckNanos[i] > stuckNanos[longest] ? i : longest;
        }
        if (isStalled(longest)) {
            onStalled(loops.get(longest).name(), Duration.ofNanos(stuckNanos[longest]));
        } else {
            onProgress();
        }
        return 0;
    }

    private boolean isStalled(int loop) {
        return stuckNanos[loop] >= samplesMax * SAMPLE_NANOS;
    }

    /** The CPU time that each of the {@link #suspects} has got, if it was runnable in this sample and the last. */
    private Map<Thread, Long> sampleCpu() {
        Map<Thread, Long> before = runnable;
        Map<Thread, Long> served = new HashMap<>();
        runnable = new HashMap<>();
        for (Thread thread : advancing.size() == loops.size() ? List.<Thread>of() : suspects()) {
            long cpuNanos = cpuNanosIfRunnable.applyAsLong(thread);
            if (cpuNanos >= 0) {
                runnable.put(thread, cpuNanos);
                Long earlier = before.get(thread);
                if (earlier != null) {
                    served.put(thread, Math.min(SAMPLE_NANOS, cpuNanos - earlier));
                }
            }
        }
        return served;
    }

    private void sample(int loop, Map<Thread, Long> served) {
        String name = loops.get(loop).name();
        boolean before = isStalled(loop);
        stuckNanos[loop] = advancing.contains(name) ? 0 : stuckNanos[loop] + timeGiven(name, served);
        if (isStalled(loop) != before) {
            listener.onStall(name, !before);
        }
    }

    /** The part of the last sample in which a loop could have made progress. */
    private long timeGiven(String loop, Map<Thread, Long> served) {
        for (Thread thread : threads.get()) {
            if (thread.getName().equals(loop)) {
                boolean waitsForOthers = !served.containsKey(thread) && !served.isEmpty() && !isBusy(thread);
                return waitsForOthers ? Collections.max(served.values()) : served.getOrDefault(thread, SAMPLE_NANOS);
            }
        }
        return SAMPLE_NANOS;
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
    private List<Thread> suspects() {
        return threads.get().stream()
                .filter(thread -> thread != Thread.currentThread() && !advancing.contains(thread.getName()))
                .toList();
    }

    private Set<Thread> busyThreads() {
        return suspects().stream().filter(Watchdog::isBusy).collect(Collectors.toSet());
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
