/**
 * The network layer: the client port, which serves gRPC and HTTP/1.1, and the listeners for HTTP/1.1 alone that other
 * ports use.
 *
 * <p>Read first: {@link dev.cairn.transport.net.ClientPort} (binding, serving, stopping), {@code FirstBytesHandler}
 * (detection of a connection's protocol), {@code Http1Handler} (requests and responses in order).
 *
 * <p>Threading: each connection is handled on its event loop only, and event loops never block. {@code GrpcNegotiator},
 * {@code GrpcJavaListener} and {@code ReflectionServer} use internal classes of grpc-java; those for protocol
 * negotiation have been stable for five years.
 */
@NullMarked
package dev.cairn.transport.net;

import org.jspecify.annotations.NullMarked;
