package dev.cairn.client;

/**
 * Work without a result that runs under a lock; see {@link EtcdClient#runWithLock}.
 *
 * @param <E> the exception that the work may throw
 */
@FunctionalInterface
public interface LockedAction<E extends Exception> {
    /** Does the work. It must not close the lock, or use it after it has returned. */
    void run(Lock lock) throws E, InterruptedException;
}
