package dev.cairn.localclient;

import dev.cairn.client.EtcdException;
import java.util.concurrent.CompletableFuture;

/** Produces the items of a watch on demand. Confined to the client thread, on which its futures complete. */
interface ItemSource<T> {
    /** Call only after the previous future has completed. A failure is final. */
    CompletableFuture<T> next();

    /** Fails the pending future. Idempotent. */
    void close();

    static EtcdException closedError() {
        return new EtcdException(EtcdException.Reason.CLOSED, "the watch is closed");
    }
}
