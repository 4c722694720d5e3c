/**
 * Calls without sockets. Those of an application that embeds a member pass the same interceptors and services as calls
 * from the network. Locks, elections and the v2 API make their inner calls this way too. Start with
 * {@link dev.cairn.transport.inprocess.InProcessPort}.
 *
 * <p>Services see all calls on the member's event loop, never on the caller's thread. Responses are decoded by whoever
 * reads them.
 */
@NullMarked
package dev.cairn.transport.inprocess;

import org.jspecify.annotations.NullMarked;
