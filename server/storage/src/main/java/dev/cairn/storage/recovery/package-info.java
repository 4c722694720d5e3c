/**
 * Creates the log and the store of a new member, and recovers those of a member that restarts.
 *
 * <p>Read first: {@link dev.cairn.storage.recovery.Recovery}, {@link dev.cairn.storage.recovery.Storage}.
 *
 * <p>Thread rule: used by the thread that starts the member. Uses no sockets and only the paths that it is given, so
 * the simulation runs it on a disk that loses power.
 */
@NullMarked
package dev.cairn.storage.recovery;

import org.jspecify.annotations.NullMarked;
