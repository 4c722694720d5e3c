/**
 * TLS for listeners and for outgoing connections, from the files in the options to the engine of a connection.
 *
 * <p>Read first: {@link dev.cairn.transport.tls.ClientTls} (evaluation of the options),
 * {@link dev.cairn.transport.tls.ServerTls} (engines, and the reload of changed files), and
 * {@code CertificateVerifier} (the certificates of the other end).
 *
 * <p>Threading: all public classes are thread-safe. Creating an engine may read files, so it must be done on a thread
 * that may block. The package does not use sockets. It uses the JDK's own TLS provider, so that keys, trust and
 * revocation are handled in one place.
 */
@NullMarked
package dev.cairn.transport.tls;

import org.jspecify.annotations.NullMarked;
