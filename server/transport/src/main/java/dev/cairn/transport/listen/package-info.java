/**
 * The listeners: the client port, which serves gRPC and HTTP, and those for HTTP alone that other ports use. Read first
 * {@link dev.cairn.transport.listen.ClientPort}, for binding, serving and stopping.
 *
 * <p>Each connection is handled on its event loop only, and event loops never block.
 */
@NullMarked
package dev.cairn.transport.listen;

import org.jspecify.annotations.NullMarked;
