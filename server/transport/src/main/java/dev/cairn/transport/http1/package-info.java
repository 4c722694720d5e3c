/** HTTP/1.1 on one connection. Read first {@code Http1Handler}, which keeps requests and responses in order. */
@NullMarked
package dev.cairn.transport.http1;

import org.jspecify.annotations.NullMarked;
