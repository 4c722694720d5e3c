package dev.cairn.remote;

import io.grpc.ManagedChannel;
import java.net.InetSocketAddress;
import java.util.Random;
import java.util.concurrent.Future;
import java.util.function.Consumer;

/** The clock, chance, names and connections of the transport. The simulation replaces them. Thread-safe. */
interface Network {
    /** Returns the time of a monotonic clock. */
    long nanoTime();

    /** Returns a source of random numbers, which only the calling thread may use. */
    Random random();

    /** Runs the task on {@code etcd-io}, or drops it if the network is closed. */
    void execute(Runnable task);

    /** Runs the task on {@code etcd-io} after this time. Only that thread may call this. */
    Future<?> schedule(long nanos, Runnable task);

    /** See {@link Dialer#prepare}. */
    void prepare(MemberUrl url, Consumer<Dialer.Route> onLoop);

    /** Returns a channel to an address of the route. It connects once, with its first call. */
    ManagedChannel open(MemberUrl url, Dialer.Route route, InetSocketAddress address);

    /** See {@link Dialer#close}. */
    void close(Runnable last);
}
