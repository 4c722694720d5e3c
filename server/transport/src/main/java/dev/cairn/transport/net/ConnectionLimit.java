package dev.cairn.transport.net;

import dev.cairn.files.ProcessLimits;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.DoubleSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps accepted connections from taking the last file descriptors, because a member that cannot open a log segment or
 * a snapshot ends. Connections beyond the limit are closed at once. Thread-safe.
 */
final class ConnectionLimit {
    /** Shared by all listeners, like the descriptors. */
    static final ConnectionLimit OF_PROCESS = new ConnectionLimit(ProcessLimits::openFiles);

    private static final Logger LOG = LoggerFactory.getLogger(ConnectionLimit.class);

    /** For files, outgoing connections and {@link Use#OPERATION}. At most half of all descriptors. */
    private static final long RESERVE = 256;

    private static final long WARNING_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** What a listener is for. */
    enum Use {
        CLIENTS,
        /** Other members, metrics and probes. They may take a quarter of the reserve. */
        OPERATION,
    }

    private final DoubleSupplier descriptors;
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
                if (admit(use)) {
                    connection.closeFuture().addListener(closed -> release());
                    context.fireChannelRead(connection);
                } else {
                    connection.unsafe().closeForcibly();
                }
            }
        };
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
        return all - (use == Use.CLIENTS ? reserve : reserve - reserve / 4);
    }

    private void warn() {
        long total = refused.incrementAndGet();
        long now = System.nanoTime();
        long due = nextWarningNanos.get();
        if (now - due >= 0 && nextWarningNanos.compareAndSet(due, now + WARNING_NANOS)) {
            LOG.atWarn()
                    .setMessage("refusing connections because file descriptors are running out; raise 'ulimit -n'")
                    .addKeyValue("connections", open.get())
                    .addKeyValue("limit", descriptorsMax)
                    .addKeyValue("refused-total", total)
                    .log();
        }
    }
}
