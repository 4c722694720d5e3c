/**
 * Tests of the peer protocol: formats compared with recorded traffic and generated code, and transports over real
 * sockets.
 */
@NullMarked
package dev.cairn.peers;

import org.jspecify.annotations.NullMarked;
