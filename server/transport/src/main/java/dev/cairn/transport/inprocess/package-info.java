/**
 * Calls from the application that embeds a member, without sockets. They pass the same interceptors and services as
 * calls from the network. Start with {@link dev.cairn.transport.inprocess.InProcessPort}.
 *
 * <p>A unary call begins on the caller's thread, so a short serializable read needs no other thread. Streams run on the
 * member's event loop. Responses are decoded by whoever reads them, never by the member.
 */
@NullMarked
package dev.cairn.transport.inprocess;

import org.jspecify.annotations.NullMarked;
