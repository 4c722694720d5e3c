package dev.cairn.client;

/**
 * Work that runs under a lock; see {@link EtcdClient#withLock}.
 *
 * @param <T> the result
 * @param <E> the exception that the work may throw
 */
@FunctionalInterface
public interface LockedWork<T, E extends Exception> {
    /** Does the work. It must not close the lock, or use it after it has returned. */
    T run(Lock lock) throws E, InterruptedException;
}
