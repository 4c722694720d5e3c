package dev.cairn.clientcore;

import dev.cairn.client.KeptKey;
import dev.cairn.client.Lock;
import dev.cairn.clientcore.engine.Connection;
import dev.cairn.clientcore.lease.Keeper;
import dev.cairn.clientcore.lock.HeldLock;
import dev.cairn.clientcore.port.EndpointChooser;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/** Runs a client's engine on the thread of a simulation, and has forms of its blocking calls that do not block. */
public final class SimulatedEngine {
    private SimulatedEngine() {}

    public static Connection create(EndpointChooser endpoints, LongSupplier clock, Executor callbacks) {
        Consumer<Throwable> onFailure = failure -> callbacks.execute(() -> {
            throw new AssertionError("the engine has failed", failure);
        });
        return new Connection(endpoints, true, 1 << 30, clock, onFailure, callbacks);
    }

    /** Runs all that is due, and returns the time until the next timer. */
    public static long run(BlockingClient client) {
        long idleNanos;
        do {
            idleNanos = client.caller.connection().thread.runNext();
        } while (idleNanos == 0);
        return idleNanos;
    }

    public static CompletableFuture<KeptKey> keep(BlockingClient client, String key) {
        return client.operations
                .request(new Keeper(client.caller, key, "").firstWrite())
                .async();
    }

    public static CompletableFuture<Long> update(BlockingClient client, KeptKey kept, String value) {
        return client.operations
                .request(((Keeper) kept).updating(value.getBytes(StandardCharsets.UTF_8)))
                .async();
    }

    public static CompletableFuture<Lock> lock(BlockingClient client, String name) {
        return client.operations.acquire(name, "", Lock.class).async();
    }

    public static long leaseOf(Lock lock) {
        return ((HeldLock) lock).lease().id();
    }

    public static void release(Lock lock) {
        ((HeldLock) lock).lease().lose();
    }
}
