package dev.cairn.transport.eventloop;

import dev.cairn.dns.SharedLookups;
import dev.cairn.dns.SystemNames;
import dev.cairn.threads.FairExecutor;
import dev.cairn.threads.ThreadOwner;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.IoHandlerFactory;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.ServerChannel;
import io.grpc.netty.shaded.io.netty.channel.epoll.Epoll;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollDomainSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollIoHandler;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollServerDomainSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollServerSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioDomainSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioServerDomainSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioServerSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioSocketChannel;
import io.grpc.netty.shaded.io.netty.util.concurrent.EventExecutor;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The event loops of all ports. Clients get one loop per two cores, because the main work of a request is done on other
 * threads and each loop adds wakeups. From four cores on, peers get one more, so that Raft's messages never wait for
 * clients; on two, its wakeups would cost a cluster a sixth of its puts. Uses epoll where it is available. Thread-safe.
 */
public final class EventLoops implements AutoCloseable {
    /** Maximum number of queued handshake tasks. Each is small, and its connection is not read meanwhile. */
    private static final int HANDSHAKE_TASKS_MAX = 16_384;

    /** A silent name server blocks one thread for each name: those of the peers, and those in their certificates. */
    private static final int LOOKUP_THREADS = 32;

    /** Maximum number of names that wait for a thread. */
    private static final int LOOKUPS_MAX = 1024;

    /** Maximum number of dense requests that wait. Their memory is counted with their connections. */
    private static final int DENSE_REQUESTS_MAX = 4096;

    private final ThreadOwner threads;

    /** A lookup cannot be interrupted and holds nothing of a member, so a stop waits only briefly for these threads. */
    private final ThreadOwner lookupThreads;

    private final EventLoopGroup group;
    private final EventLoopGroup peers;
    private final boolean epoll;
    private final ExecutorService handshakes;
    private final ExecutorService dials;
    private final ExecutorService lookups;
    private final SharedLookups names;
    private final ExecutorService decoding;
    private final FairExecutor decoders;

    private EventLoops(ThreadOwner threads, EventLoopGroup group, EventLoopGroup peers, boolean epoll) {
        this.peers = peers;
        this.threads = threads;
        this.group = group;
        this.epoll = epoll;
        this.handshakes = threads.newPool(
                "etcd-tls", Math.max(1, Runtime.getRuntime().availableProcessors() / 2), HANDSHAKE_TASKS_MAX);
        this.dials = threads.newPool("etcd-dial", 1, HANDSHAKE_TASKS_MAX);
        this.lookupThreads = new ThreadOwner();
        this.lookups = lookupThreads.newPool("etcd-names", LOOKUP_THREADS, LOOKUPS_MAX);
        this.names = new SharedLookups(new SystemNames(), lookups);
        // One thread, because a request that is being decoded is no longer counted once its call is cancelled.
        this.decoding = threads.newPool("etcd-decode", 1, DENSE_REQUESTS_MAX);
        this.decoders = new FairExecutor(decoding);
    }

    private EventLoops(EventLoops all) {
        this.threads = all.threads;
        this.group = all.peers;
        this.peers = all.peers;
        this.epoll = all.epoll;
        this.handshakes = all.handshakes;
        this.dials = all.dials;
        this.lookupThreads = all.lookupThreads;
        this.lookups = all.lookups;
        this.names = all.names;
        this.decoding = all.decoding;
        this.decoders = all.decoders;
    }

    /** The same threads, for connections between members. The result must not be closed. */
    public EventLoops forPeers() {
        return new EventLoops(this);
    }

    /** The thread pools besides the event loops, by name. */
    public Map<String, ExecutorService> pools() {
        return Map.of("etcd-tls", handshakes, "etcd-dial", dials, "etcd-names", lookups, "etcd-decode", decoding);
    }

    public static EventLoops open() {
        boolean epoll = !Boolean.getBoolean("cairn.net.nio") && Epoll.isAvailable();
        int loops = Math.max(1, Runtime.getRuntime().availableProcessors() / 2);
        IoHandlerFactory selector = epoll ? EpollIoHandler.newFactory() : NioIoHandler.newFactory();
        ThreadOwner threads = new ThreadOwner();
        ThreadFactory ofPeers = work -> threads.newThread(nameOf(loops), work);
        EventLoopGroup clients = group(loops, factory(threads), selector);
        return new EventLoops(threads, clients, loops == 1 ? clients : group(1, ofPeers, selector), epoll);
    }

    private static EventLoopGroup group(int loops, ThreadFactory threads, IoHandlerFactory selector) {
        return new MultiThreadIoEventLoopGroup(loops, threads, selector) {
            @Override
            protected ClosingLoop newChild(Executor executor, IoHandlerFactory handlers, Object... unused) {
                return new ClosingLoop(this, executor, handlers);
            }
        };
    }

    /**
     * One loop on the JDK's selector, for a member inside an application. It needs no native code. Unlike a group of
     * loops, it ends without starting Netty's global thread, which is not a daemon.
     */
    public static EventLoops openPortable() {
        ThreadOwner threads = new ThreadOwner();
        PortableLoop loop = new PortableLoop(factory(threads));
        return new EventLoops(threads, loop, loop, false);
    }

    private static ThreadFactory factory(ThreadOwner threads) {
        AtomicInteger next = new AtomicInteger();
        return work -> threads.newThread(nameOf(next.getAndIncrement()), work);
    }

    private static String nameOf(int loop) {
        return "etcd-io-" + loop;
    }

    /** The owner of these threads. A member on these loops creates its other threads there too. */
    public ThreadOwner threads() {
        return threads;
    }

    /** The event loops, for outgoing connections. */
    public EventLoopGroup group() {
        return group;
    }

    /** The event loops by the names of their threads. */
    public Map<String, Executor> byName() {
        Map<String, Executor> named = new LinkedHashMap<>();
        all().forEach(loop -> named.put(nameOf(named.size()), loop));
        return named;
    }

    private Set<EventExecutor> all() {
        Set<EventExecutor> all = new LinkedHashSet<>();
        group.forEach(all::add);
        peers.forEach(all::add);
        return all;
    }

    /** Returns the event loop on which the caller runs, or any if it runs on none. Thread-safe. */
    public Executor hereOrAny() {
        for (EventExecutor loop : group) {
            if (loop.inEventLoop()) {
                return loop;
            }
        }
        return group.next();
    }

    /**
     * Returns an action that runs the given one less often: when event loops call it, it runs once after all sockets of
     * the current poll have been read. So a thread that the action wakes is woken once per poll and not once per
     * socket. Other threads run {@code elsewhere} instead, at once.
     */
    public Runnable oncePerPoll(Runnable action, Runnable elsewhere) {
        return new OncePerPoll(all(), action, elsewhere);
    }

    /** The channel class for outgoing TCP connections. */
    public Class<? extends Channel> tcpClient() {
        return epoll ? EpollSocketChannel.class : NioSocketChannel.class;
    }

    /** The channel class for outgoing connections to Unix domain sockets. */
    public Class<? extends Channel> unixClient() {
        return epoll ? EpollDomainSocketChannel.class : NioDomainSocketChannel.class;
    }

    /** Runs the computations of incoming TLS handshakes. Rejects tasks when its queue is full. */
    public Executor handshakes() {
        return handshakes;
    }

    /**
     * Runs the computations of outgoing TLS handshakes, which would time out behind those of a crowd of clients.
     * Rejects tasks when its queue is full.
     */
    public Executor dials() {
        return dials;
    }

    /** Runs blocking name lookups. Rejects tasks when its queue is full. */
    public Executor lookups() {
        return lookups;
    }

    /** Looks up names for the connections on these loops. */
    public SharedLookups names() {
        return names;
    }

    /** Decodes and checks {@linkplain dev.cairn.serving.DenseRequests dense requests}, for each connection in turn. */
    public FairExecutor decoders() {
        return decoders;
    }

    public boolean epoll() {
        return epoll;
    }

    /** The channel class for TCP listeners. */
    public Class<? extends ServerChannel> tcp() {
        return epoll ? EpollServerSocketChannel.class : NioServerSocketChannel.class;
    }

    public Class<? extends ServerChannel> unix() {
        return epoll ? EpollServerDomainSocketChannel.class : NioServerDomainSocketChannel.class;
    }

    /** Ends the threads. The ports must be stopped before. */
    @Override
    public void close() {
        handshakes.shutdownNow();
        dials.shutdownNow();
        lookups.shutdownNow();
        decoding.shutdownNow();
        var ofPeers = peers.shutdownGracefully(0, 1, TimeUnit.SECONDS);
        group.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly(2, TimeUnit.SECONDS);
        ofPeers.awaitUninterruptibly(2, TimeUnit.SECONDS);
        lookupThreads.awaitEnd(Duration.ofSeconds(1));
    }
}
