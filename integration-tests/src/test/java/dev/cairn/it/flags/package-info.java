/**
 * Compares the flags of the server with those of a real etcd: errors, help, and their effects on running servers.
 *
 * <p>Read first: {@link dev.cairn.it.flags.FlagErrorsTest}. The table of values is shared with the unit tests of the
 * server, which parse every flag in all its forms without starting a server.
 */
@NullMarked
package dev.cairn.it.flags;

import org.jspecify.annotations.NullMarked;
