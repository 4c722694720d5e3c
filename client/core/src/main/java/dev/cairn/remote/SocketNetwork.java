package dev.cairn.remote;

import io.grpc.ManagedChannel;
import java.net.InetSocketAddress;
import java.util.Random;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** The real network. Thread-safe. */
record SocketNetwork(Dialer dialer) implements Network {
    @Override
    public long nanoTime() {
        return System.nanoTime();
    }

    @Override
    public Random random() {
        return ThreadLocalRandom.current();
    }

    @Override
    public void execute(Runnable task) {
        try {
            dialer.loop.execute(task);
        } catch (RejectedExecutionException e) {
            // The client is closed.
        }
    }

    @Override
    public Future<?> schedule(long nanos, Runnable task) {
        return dialer.loop.schedule(task, nanos, TimeUnit.NANOSECONDS);
    }

    @Override
    public void prepare(MemberUrl url, Consumer<Dialer.Route> onLoop) {
        // The consumer runs in a task of its own, because the dialer's future would swallow what it throws.
        dialer.prepare(url, route -> execute(() -> onLoop.accept(route)));
    }

    @Override
    public ManagedChannel open(MemberUrl url, Dialer.Route route, InetSocketAddress address) {
        return dialer.open(url, address, route.tls());
    }

    @Override
    public void close(Runnable last) {
        dialer.close(last);
    }
}
