/**
 * A gRPC server transport over HTTP/2, optimised for many small calls. It connects sockets to services that are written
 * against grpc-java's own types ({@link io.grpc.ServerCallHandler}, {@link io.grpc.Metadata},
 * {@link io.grpc.ServerStreamTracer}) and need no change. grpc-java's transport can replace it and is the reference in
 * tests. gRPC's interoperability tests and h2spec run against both (in {@code integration-tests}, package
 * {@code dev.cairn.it.conformance}).
 *
 * <p>Read first: {@link dev.cairn.http2.GrpcConnection} (one connection, and the map of its parts), then
 * {@link dev.cairn.http2.GrpcStream} (the stream of one call), {@link dev.cairn.http2.StreamCall} (the service's side
 * of a call) and {@link dev.cairn.http2.GrpcConnections} (all connections of a port, and how they end). The life cycle
 * of a call and the bounds on memory are the same for all protocols, and are in {@link dev.cairn.serving}.
 *
 * <p>The protocols are RFC 9113 (HTTP/2), RFC 7541 (header compression, with Netty's decoder) and "gRPC over HTTP2".
 * The cost per call is low because each connection is handled on its event loop only, responses from other threads wait
 * in one queue and are sent with one write, responses are encoded directly into the connection's buffer, and headers
 * are sent as constants that need no dynamic table.
 */
@NullMarked
package dev.cairn.http2;

import org.jspecify.annotations.NullMarked;
