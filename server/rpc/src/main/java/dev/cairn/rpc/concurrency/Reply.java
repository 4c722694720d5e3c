package dev.cairn.rpc.concurrency;

import io.grpc.Status;

/**
 * Receives the result of an inner call: one of the two methods is called, once, on the event loop of the outer call.
 */
public interface Reply<R> {
    void complete(R response);

    void fail(Status status);
}
