/**
 * A new connection until its protocol is known: the wait for the member, the TLS handshake, the check of the
 * certificate, and the first bytes. Read first {@code FirstBytesHandler}.
 */
@NullMarked
package dev.cairn.transport.accept;

import org.jspecify.annotations.NullMarked;
