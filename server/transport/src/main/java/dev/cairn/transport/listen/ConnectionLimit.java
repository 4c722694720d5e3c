package dev.cairn.transport.listen;

import dev.cairn.files.ProcessLimits;
import dev.cairn.incident.Incident;
import dev.cairn.threads.ThreadOwner;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.DoubleSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps accepted connections from taking the last file descriptors, because a member that cannot open a log segment or
 * a snapshot ends. Connections beyond the limit are closed at once. Thread-safe.
 */
public final class ConnectionLimit {
    /** Shared by all listeners, like the descriptors. */
    public static final ConnectionLimit OF_PROCESS = new ConnectionLimit(ProcessLimits::openFiles);

    private static final Logger LOG = LoggerFactory.getLogger(ConnectionLimit.class);

    /** For files, outgoing connections and {@link Use#OPERATION}. At most half of all descriptors. */
    private static final long RESERVE = 256;

    /** Includes those of the other members, which may run on the operator's host. */
    private static final int FEW = 32;

    private static final long WARNING_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** What a connection is for. */
    public enum Use {
        CLIENTS,
        /**
         * Clients of a host that has few connections. They may take a sixteenth of the reserve, so that an operator
         * gets in while another host leaks connections.
         */
        FIRST_OF_HOST,
        /** Other members, metrics and probes. They may take a quarter of the reserve. */
        OPERATION,
    }

    /** The open connections from one address. */
    public record Host(InetAddress address, int connections) {}

    private final DoubleSupplier descriptors;
    private final Map<InetAddress, Integer> byHost = new ConcurrentHashMap<>();
    private final AtomicInteger open = new AtomicInteger();
    private final AtomicLong refused = new AtomicLong();
    private final AtomicLong nextWarningNanos = new AtomicLong(System.nanoTime());

    /** The limit as last read; 0 before the first connection. It is read again before a refusal: it can be raised. */
    private volatile long descriptorsMax;

    /** @param descriptors the limit of the process; NaN if it is unknown */
    ConnectionLimit(DoubleSupplier descriptors) {
        this.descriptors = descriptors;
    }

    /** The handler of a listening channel, which sees each connection before it is registered. */
    ChannelHandler handler(Use use) {
        return new ChannelInboundHandlerAdapter() {
            @Override
            public void channelRead(ChannelHandlerContext context, Object accepted) {
                Channel connection = (Channel) accepted;
                SocketAddress remote = connection.remoteAddress();
                if (admit(use == Use.CLIENTS && hasFew(remote) ? Use.FIRST_OF_HOST : use)) {
                    count(remote, 1);
                    connection.closeFuture().addListener(closed -> {
                        count(remote, -1);
                        release();
                    });
                    context.fireChannelRead(connection);
                } else {
                    connection.unsafe().closeForcibly();
                }
            }
        };
    }

    boolean hasFew(@Nullable SocketAddress remote) {
        return remote instanceof InetSocketAddress socket && byHost.getOrDefault(socket.getAddress(), 0) < FEW;
    }

    void count(@Nullable SocketAddress remote, int change) {
        if (remote instanceof InetSocketAddress socket) {
            byHost.merge(socket.getAddress(), change, (known, more) -> known + more == 0 ? null : known + more);
        }
    }

    /** The host with most connections; empty without any. */
    public Optional<Host> busiestHost() {
        return byHost.entrySet().stream()
                .max(Map.Entry.comparingByValue())
                .map(host -> new Host(host.getKey(), host.getValue()));
    }

    /** Counts a connection, unless it exceeds the limit. */
    boolean admit(Use use) {
        int count = open.incrementAndGet();
        if (count > connectionsMax(use)) {
            readLimit();
        }
        if (count <= connectionsMax(use)) {
            return true;
        }
        release();
        warn();
        return false;
    }

    private void readLimit() {
        double limit = descriptors.getAsDouble();
        if (!Double.isNaN(limit)) {
            descriptorsMax = (long) limit;
        } else if (descriptorsMax == 0) {
            descriptorsMax = Long.MAX_VALUE;
        }
    }

    void release() {
        open.decrementAndGet();
    }

    private long connectionsMax(Use use) {
        long all = descriptorsMax;
        long reserve = Math.min(RESERVE, all / 2);
        long granted = switch (use) {
            case CLIENTS -> 0;
            case FIRST_OF_HOST -> reserve / 16;
            case OPERATION -> reserve / 4;
        };
        return all - reserve + granted;
    }

    private void warn() {
        ThreadOwner.countRefusal();
        long total = refused.incrementAndGet();
        long now = System.nanoTime();
        long due = nextWarningNanos.get();
        if (now - due >= 0 && nextWarningNanos.compareAndSet(due, now + WARNING_NANOS)) {
            ThreadOwner.report(Incident.OUT_OF_DESCRIPTORS, total + " connections refused since the start");
            LOG.atWarn()
                    .setMessage("refusing connections because file descriptors are running out; raise 'ulimit -n'")
                    .addKeyValue("connections", open.get())
                    .addKeyValue("limit", descriptorsMax)
                    .addKeyValue("refused-total", total)
                    .log();
        }
    }
}
