package dev.cairn.mvcc.backend.lmdb;

import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Counts the users of a resource, so that it is released only after the last one. Users never wait: once the count is
 * closed, they are refused. Thread-safe; one thread closes it, once.
 */
final class UseCount {
    private static final int CLOSED = Integer.MIN_VALUE;

    /** The number of users, plus {@link #CLOSED} after {@link #closeAndAwait}. */
    private final AtomicInteger users = new AtomicInteger();

    private final Semaphore unused = new Semaphore(0);

    /** Returns false if the count is closed. Otherwise the caller must call {@link #leave}. */
    boolean enter() {
        if (users.getAndIncrement() >= 0) {
            return true;
        }
        leave();
        return false;
    }

    void leave() {
        if (users.decrementAndGet() == CLOSED) {
            unused.release();
        }
    }

    /** Refuses new users and waits for the current ones. */
    void closeAndAwait() {
        if (users.getAndAdd(CLOSED) != 0) {
            unused.acquireUninterruptibly();
        }
    }
}
