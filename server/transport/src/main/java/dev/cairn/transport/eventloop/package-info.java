/** Netty's event loops, and the pools for the work that they must not do themselves. */
@NullMarked
package dev.cairn.transport.eventloop;

import org.jspecify.annotations.NullMarked;
