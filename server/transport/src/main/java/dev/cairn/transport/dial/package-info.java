/** The outgoing gRPC calls of tools, discovery and the proxy: the channel to an endpoint, and the login on it. */
@NullMarked
package dev.cairn.transport.dial;

import org.jspecify.annotations.NullMarked;
