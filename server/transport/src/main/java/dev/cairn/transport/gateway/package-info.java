/**
 * The JSON gateway: etcd's calls as HTTP requests with JSON bodies, below {@code /v3/}.
 *
 * <p>Read first: {@link dev.cairn.transport.gateway.Gateway} (from a request to a call), {@code GatewayCall} (the call,
 * as the service sees it), {@code JsonMessageReader} (etcd's rules for JSON and its error messages).
 *
 * <p>Calls go directly to the services of the client port, through the same interceptors as gRPC calls, without a
 * second connection. Threading: each call is handled on the event loop of its connection, and nothing blocks. A slow
 * reader makes its service wait. Requests are read from a body one at a time.
 */
@NullMarked
package dev.cairn.transport.gateway;

import org.jspecify.annotations.NullMarked;
