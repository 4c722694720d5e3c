package dev.cairn.clientcore.calls;

import dev.cairn.client.Leases;
import dev.cairn.client.Watch;
import io.grpc.MethodDescriptor;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Makes calls with the login and the timeout of one client. A conversion runs on a thread of the client, so it must
 * neither block nor throw. Thread-safe.
 */
public interface ClientRpcs {
    /** Prepares a request that does no harm if it runs twice. */
    <Q, R, T> Pending<T> repeatable(MethodDescriptor<Q, R> method, Q request, Function<R, T> conversion);

    /** Prepares a read that a member answers without a leader. */
    <Q, R, T> Pending<T> localRead(MethodDescriptor<Q, R> method, Q request, Function<R, T> conversion);

    /** Prepares a request that is repeated only if it was never sent, or was refused. */
    <Q, R, T> Pending<T> write(MethodDescriptor<Q, R> method, Q request, Function<R, T> conversion);

    /** Prepares a write without a result. */
    default <Q, R> Pending<Void> write(MethodDescriptor<Q, R> method, Q request) {
        return write(method, request, response -> null);
    }

    /** See {@link Leases#keepAlive}. */
    Leases.KeepAlive keepAlive(long lease);

    /** Waits until the member has caught up, and opens the stream of its snapshot. The last item is empty. */
    Watch<Optional<ByteBuffer>> snapshot();

    /** Runs work that blocks on the callback pool. Completing the future interrupts it. */
    <T> CompletableFuture<T> offload(Callable<T> work);

    /** Returns the client's time limit for one call. */
    Duration timeout();

    /** Rounds a TTL up, because leases count whole seconds. */
    long secondsOf(Duration ttl);
}
