package dev.cairn.http2;

import dev.cairn.serving.ConnectionMemory;
import dev.cairn.serving.SocketIntake;
import io.grpc.Attributes;
import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.util.collection.IntObjectHashMap;
import io.grpc.netty.shaded.io.netty.util.collection.IntObjectMap;
import java.util.Collection;
import java.util.concurrent.TimeUnit;

/**
 * One connection of a client, from the HTTP/2 preface to its end: its streams, and the parts that they share. Confined
 * to the connection's event loop; other threads reach it through its {@link Turns}.
 *
 * <pre>
 * socket → ConnectionHandler → FrameReader → InboundFrames → StreamOpener, streams → services
 * socket ← FrameWriter ← OutboundFrames ← SendQueue ← streams ← services
 * </pre>
 *
 * <p>{@link Lifecycle} has the states. {@link ReceiveWindows} slows down a client whose requests have no room, and
 * {@link WaitingResponses} holds back the work for one that reads slowly.
 */
final class GrpcConnection {
    final Channel channel;
    final GrpcSettings settings;
    final Attributes attributes;
    final ConnectionMemory memory;
    final IntObjectMap<ConnectionStream> streams = new IntObjectHashMap<>();
    final OutboundFrames out;
    final Turns turns;
    final Lifecycle lifecycle;
    final ReceiveWindows windows;
    final WaitingResponses waiting;

    GrpcConnection(GrpcConnections owner, ChannelHandlerContext ctx, Attributes ofSocket, PingGuard pings) {
        channel = ctx.channel();
        settings = owner.settings();
        SocketIntake intake = SocketIntake.takeOver(channel, owner::memory);
        intake.stopTiming();
        memory = intake.memory();
        attributes = ofSocket.toBuilder().set(ConnectionMemory.KEY, memory).build();
        ConnectionWakeups wakeups = owner.wakeups(channel.eventLoop());
        out = new OutboundFrames(ctx, wakeups.rounds, pings, this::afterProbeDelay);
        turns = new Turns(
                channel.eventLoop(), wakeups, out, settings.readingTurn().toNanos());
        Collection<ConnectionStream> open = streams.values();
        lifecycle = new Lifecycle(ctx, settings, intake, out, open);
        windows = new ReceiveWindows(out.writer, turns, open);
        waiting = new WaitingResponses(channel, memory, turns, out, open);
    }

    private void afterProbeDelay(Runnable task) {
        turns.schedule(task, BandwidthProbes.DELAY_MILLIS_MAX, TimeUnit.MILLISECONDS);
    }

    /** Resets a stream that cannot continue. */
    void resetStream(ConnectionStream stream, int error, Status why) {
        out.writeReset(stream.id, error);
        stream.cancel(why);
    }

    void remove(ConnectionStream stream) {
        streams.remove(stream.id);
        // A queue that the client's window holds up keeps the streams that have ended. Each sweep at least halves it.
        if (out.queue.size() > 2 * streams.size()) {
            out.queue.removeEnded();
        }
        lifecycle.endIfDone();
    }
}
