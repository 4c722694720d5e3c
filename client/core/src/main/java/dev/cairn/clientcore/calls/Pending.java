package dev.cairn.clientcore.calls;

import java.util.concurrent.CompletableFuture;

/** A call that has not been sent yet. One of these methods starts it, once. */
public interface Pending<T> {
    /** Waits for the result. An interrupt ends the call as its timeout does, and stays pending. */
    T await();

    /** Starts the call and returns its future, which belongs to the caller. Completing it gives the call up. */
    CompletableFuture<T> async();
}
