package dev.cairn.remote;

import dev.cairn.clientcore.BlockingClient;
import dev.cairn.clientcore.SimulatedEngine;
import io.grpc.ManagedChannel;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/** Virtual time, names and addresses. Everything runs on the caller's thread, in an order that the seed decides. */
final class SimNetwork implements Network {
    private record Task(long nanos, long sequence, Future<?> handle, Runnable action) {}

    final Map<String, List<InetSocketAddress>> names = new HashMap<>();

    /** Chooses the member for each new connection to an address. */
    final Map<InetSocketAddress, Supplier<SimMember>> listeners = new HashMap<>();

    final List<SimChannel> channels = new ArrayList<>();
    final List<BlockingClient> clients = new ArrayList<>();
    boolean resolves = true;
    long bytesPerSecond = 1_000_000_000;

    private final Random random;
    private final PriorityQueue<Task> tasks =
            new PriorityQueue<>(Comparator.comparingLong(Task::nanos).thenComparingLong(Task::sequence));
    private long now;
    private long scheduled;
    private int addresses;

    SimNetwork(Random random) {
        this.random = random;
    }

    InetSocketAddress listen(Supplier<SimMember> member) {
        InetSocketAddress address = new InetSocketAddress(InetAddress.getLoopbackAddress(), ++addresses);
        listeners.put(address, member);
        return address;
    }

    /** Starts a client that has the real transport and runs in this network's time. */
    BlockingClient startClient(List<MemberUrl> urls, UnaryOperator<BlockingClient> setup) {
        BlockingClient client = new RemoteCluster(
                        new RemoteCluster.Settings(urls, () -> null, "", false, 0),
                        this,
                        endpoints -> SimulatedEngine.create(endpoints, this::nanoTime, this::execute))
                .start(setup);
        clients.add(client);
        return client;
    }

    /** Starts a client without credentials, whose only endpoint has this name. */
    BlockingClient startClient(String name) {
        return startClient(List.of(new MemberUrl(false, name, 2379)), plain -> plain);
    }

    void runFor(Duration time) {
        long end = now + time.toNanos();
        while (now < end) {
            long next = end;
            for (BlockingClient client : clients) {
                next = Math.min(next, now + SimulatedEngine.run(client));
            }
            if (tasks.isEmpty() || tasks.element().nanos > next) {
                now = next;
            } else {
                Task task = tasks.remove();
                now = task.nanos;
                if (!task.handle.isCancelled()) {
                    task.action.run();
                }
            }
        }
    }

    /** Two runs that differ in any way are very likely to differ in this number. */
    long fingerprint() {
        return scheduled ^ random.nextLong();
    }

    void after(long nanos, Runnable task) {
        var _ = schedule(nanos, task);
    }

    void every(Duration period, Runnable task) {
        after(period.toNanos(), () -> {
            task.run();
            every(period, task);
        });
    }

    @Override
    public long nanoTime() {
        return now;
    }

    @Override
    public Random random() {
        return random;
    }

    @Override
    public void execute(Runnable task) {
        after(0, task);
    }

    @Override
    public Future<?> schedule(long nanos, Runnable task) {
        Future<?> handle = new FutureTask<>(task, null);
        tasks.add(new Task(now + nanos, scheduled++, handle, task));
        return handle;
    }

    @Override
    public void prepare(MemberUrl url, Consumer<Dialer.Route> onLoop) {
        Dialer.Route route = resolves
                ? new Dialer.Route(Objects.requireNonNull(names.get(url.host())), null, "")
                : Dialer.Route.failed("the name does not resolve");
        after(random.nextLong(TimeUnit.MILLISECONDS.toNanos(resolves ? 20 : 5000)), () -> onLoop.accept(route));
    }

    @Override
    public ManagedChannel open(MemberUrl url, Dialer.Route route, InetSocketAddress address) {

        SimChannel channel = new SimChannel(
                this, Objects.requireNonNull(listeners.get(address)).get(), new MeteredAddress(address));
        channels.add(channel);
        return channel;
    }

    @Override
    public void close(Runnable last) {
        execute(last);
    }
}
