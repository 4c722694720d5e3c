package dev.cairn.peers;

import io.grpc.netty.shaded.io.netty.channel.EventLoop;

/**
 * What the streams, the pipeline, the snapshots and the probes to one member share. Thread-safe.
 *
 * @param peer the ID of that member
 * @param loop runs the outgoing connections
 */
record PeerLink(
        long peer,
        PeerConfig config,
        EventLoop loop,
        PeerConnector connector,
        UrlPicker picker,
        PeerStatus status,
        RaftHost host,
        PeerListener listener) {}
