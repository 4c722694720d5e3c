package dev.cairn.lease;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.Queue;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Tracks whether the keys attached to each lease are known. They are unknown from the moment the leases are loaded
 * until the store has attached all keys that it holds. With many keys this takes a while, and entries are applied in
 * the meantime.
 *
 * <p><b>Threads.</b> The apply loop calls {@link #begin}, {@link #grant} and {@link #end}; one thread calls
 * {@link #stop}; any thread may query and wait.
 *
 * <p><b>Phases</b> are numbered. A reader of keys got all of them if it sees the same even number before and after
 * reading.
 *
 * <p><b>Bounds.</b> A limited number of callbacks wait; more are refused. The ids of leases granted while
 * keys are being attached are recorded.
 *
 * <p><b>Stop.</b> Stopping calls all waiting callbacks and lets no more wait, since the thread that attaches the keys
 * may have ended.
 */
final class AttachmentProgress {
    private final int waitingMax;

    /** Even when all keys are attached. Written by the apply loop. */
    private volatile int phase;

    /** Leases granted since attaching began. Confined to the apply loop. */
    private final Set<Long> granted = new HashSet<>();

    private final Object lock = new Object();

    /** The callbacks are called without the lock. */
    @GuardedBy("lock")
    private final Queue<Consumer<Boolean>> waiting = new ArrayDeque<>();

    @GuardedBy("lock")
    private boolean stopped;

    AttachmentProgress(int waitingMax) {
        this.waitingMax = waitingMax;
    }

    int phase() {
        return phase;
    }

    static boolean isOver(int phase) {
        return (phase & 1) == 0;
    }

    boolean isOver() {
        return isOver(phase);
    }

    /** Starts a phase in which keys are missing. A second call starts over. */
    void begin() {
        granted.clear();
        if (isOver()) {
            enterNextPhase();
        }
    }

    /** Records that the lease was granted. */
    void grant(long lease) {
        if (!isOver()) {
            granted.add(lease);
        }
    }

    /** Whether the lease, if it exists, existed before attaching began. */
    boolean precedes(long lease) {
        return !granted.contains(lease);
    }

    /** Records that all keys are attached, and calls the waiting callbacks. */
    void end() {
        granted.clear();
        if (!isOver()) {
            enterNextPhase();
            settle(true);
        }
    }

    private void enterNextPhase() {
        int next = phase + 1;
        phase = next;
    }

    void stop() {
        synchronized (lock) {
            stopped = true;
        }
        settle(false);
    }

    /** See {@link Lessor#whenAttached}. */
    boolean await(Consumer<Boolean> onEnd) {
        boolean attached;
        synchronized (lock) {
            // Read under the lock: end() advances the phase before it takes the lock, so it finds every callback queued
            // here.
            attached = isOver();
            if (!attached && !stopped) {
                return waiting.size() < waitingMax && waiting.add(onEnd);
            }
        }
        onEnd.accept(attached);
        return true;
    }

    private void settle(boolean attached) {
        Queue<Consumer<Boolean>> all;
        synchronized (lock) {
            all = new ArrayDeque<>(waiting);
            waiting.clear();
        }
        all.forEach(each -> each.accept(attached));
    }
}
