package dev.cairn.http2;

import dev.cairn.serving.ConnectionMemory;
import io.grpc.Attributes;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import java.util.function.IntConsumer;

/**
 * The constructor arguments that all streams of a connection have in common. A stream keeps those that it needs.
 *
 * @param attributes what services can read about the connection
 * @param onClosed removes the stream with this ID from its connection
 */
record StreamEnvironment(
        Channel channel,
        Attributes attributes,
        GrpcSettings settings,
        ConnectionMemory memory,
        OutboundFrames out,
        Turns turns,
        ReceiveWindows windows,
        WaitingResponses responses,
        IntConsumer onClosed) {}
