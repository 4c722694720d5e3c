/**
 * What all protocols of a port have in common: gRPC over HTTP/2, HTTP/1, the JSON gateway, and calls in the process.
 * The services and the proxy use these types too. The package knows no protocol and no store.
 *
 * <ul>
 *   <li>Calls: {@link dev.cairn.serving.ServedCall} has the life cycle of a call, and
 *       {@link dev.cairn.serving.WireMessage} is a response on its way out.
 *   <li>Memory: {@link dev.cairn.serving.PortMemory} bounds what clients make the server hold. Each connection has a
 *       {@link dev.cairn.serving.ConnectionMemory}, from which it takes a {@link dev.cairn.serving.Holding} for bytes
 *       that cannot wait, or a {@link dev.cairn.serving.RequestReservation} for a request that can.
 *       {@code StallDetector} has the rules for clients that are too slow.
 *   <li>Sockets: {@link dev.cairn.serving.SocketIntake} is the first handler of every connection.
 * </ul>
 *
 * <p>What belongs to one connection is confined to its event loop. What belongs to the port is thread-safe.
 */
@NullMarked
package dev.cairn.serving;

import org.jspecify.annotations.NullMarked;
