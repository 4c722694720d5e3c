package dev.cairn.transport.accept;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Closed from binding until the member serves: connections are accepted, but none of them is served. Opens once and
 * stays open. The number of waiting connections is bounded by the backlog and the file descriptors of the process; each
 * takes one small object. Thread-safe.
 */
public final class ServingGate {
    private final ReentrantLock lock = new ReentrantLock();

    @GuardedBy("lock")
    private final List<Runnable> waiting = new ArrayList<>();

    private volatile boolean open;

    /** Returns a gate that is open from the start. */
    public static ServingGate opened() {
        ServingGate gate = new ServingGate();
        gate.open();
        return gate;
    }

    public boolean isOpen() {
        return open;
    }

    /** Runs the task when the gate is open: now if it is open, otherwise on the thread that opens it. */
    void whenOpen(Runnable task) {
        lock.lock();
        try {
            if (!open) {
                waiting.add(task);
                return;
            }
        } finally {
            lock.unlock();
        }
        task.run();
    }

    public void open() {
        List<Runnable> released;
        lock.lock();
        try {
            open = true;
            released = List.copyOf(waiting);
            waiting.clear();
        } finally {
            lock.unlock();
        }
        for (Runnable task : released) {
            task.run();
        }
    }
}
