package dev.cairn.http2;

import dev.cairn.serving.ConnectionMemory;
import dev.cairn.serving.FullSocket;
import dev.cairn.serving.PortMemory;
import dev.cairn.serving.SocketIntake;
import io.grpc.Attributes;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.util.collection.IntObjectHashMap;
import io.grpc.netty.shaded.io.netty.util.collection.IntObjectMap;
import java.util.Collection;

/**
 * One connection of a client, from the HTTP/2 preface to its end. This handler creates and connects the parts when it
 * is added to a pipeline, and stays there as the place from which frames are written. Confined to the connection's
 * event loop; other threads reach the parts through {@link Turns}.
 *
 * <pre>
 * socket → ConnectionHandler → FrameReader → InboundFrames → StreamOpener, streams → services
 * socket ← FrameWriter ← OutboundFrames ← SendQueue ← streams ← services
 * </pre>
 *
 * <p>{@link Lifecycle} has the states. {@link ReceiveWindows} slows down a client whose requests have no room, and
 * {@link WaitingResponses} holds back the work for one that reads slowly. No part knows this class.
 */
final class GrpcConnection extends ChannelInboundHandlerAdapter {
    private final GrpcSettings settings;
    private final PortMemory port;
    private final OpenConnections connections;
    private final PortServices services;
    private final Attributes ofSocket;

    private final IntObjectMap<ConnectionStream> streams = new IntObjectHashMap<>();
    private final SendQueue queue = new SendQueue();

    GrpcConnection(
            GrpcSettings settings,
            PortMemory port,
            OpenConnections connections,
            PortServices services,
            Attributes ofSocket) {
        this.settings = settings;
        this.port = port;
        this.connections = connections;
        this.services = services;
        this.ofSocket = ofSocket;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
        Channel channel = ctx.channel();
        SocketIntake intake = SocketIntake.takeOver(channel, () -> port);
        intake.stopTiming();
        ConnectionMemory memory = intake.memory();
        ConnectionWakeups wakeups = connections.wakeups(channel.eventLoop());

        OutboundFrames out = new OutboundFrames(ctx, queue, wakeups.rounds, newPingGuard());
        Turns turns = new Turns(
                channel.eventLoop(), wakeups, out, settings.readingTurn().toNanos());
        Collection<ConnectionStream> open = streams.values();
        ReceiveWindows windows = new ReceiveWindows(out.writer, turns, open);
        WaitingResponses responses = new WaitingResponses(channel, memory, turns, out, open);
        Lifecycle lifecycle = new Lifecycle(ctx, settings, intake, out, open);

        StreamEnvironment environment = new StreamEnvironment(
                channel,
                ofSocket.toBuilder().set(ConnectionMemory.KEY, memory).build(),
                settings,
                memory,
                out,
                turns,
                windows,
                responses,
                id -> remove(id, lifecycle));
        StreamOpener opener = new StreamOpener(streams, services, environment);
        InboundFrames frames =
                new InboundFrames(streams, opener, lifecycle, out, windows, responses, settings.metadataBytesMax());
        ConnectionHandler handler = new ConnectionHandler(
                connections, lifecycle, turns, frames, memory.arriving(), settings.metadataBytesMax());

        ctx.pipeline().addBefore(ctx.name(), null, new FullSocket(memory));
        ctx.pipeline().addAfter(ctx.name(), null, handler);
    }

    private PingGuard newPingGuard() {
        return new PingGuard(
                services.httpHandler() == null ? settings.pingIntervalMin().toNanos() : PingGuard.ANY_INTERVAL);
    }

    private void remove(int id, Lifecycle lifecycle) {
        streams.remove(id);
        // A queue that the client's window holds up keeps the streams that have ended. Each sweep at least halves it.
        if (queuedStreams() > 2 * streams.size()) {
            queue.removeEnded();
        }
        lifecycle.endIfDone();
    }

    /** The number of streams that wait for their turn to send, including some that have ended. */
    int queuedStreams() {
        return queue.size();
    }
}
