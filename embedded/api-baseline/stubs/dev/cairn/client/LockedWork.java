package dev.cairn.client;


@FunctionalInterface
public interface LockedWork<T, E extends Exception> {
    T run(Lock lock) throws E, InterruptedException;
}
