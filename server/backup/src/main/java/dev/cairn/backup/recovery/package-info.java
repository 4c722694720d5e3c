/**
 * Creates the log and the store of a new member, and recovers those of a member that restarts.
 *
 * <p>Read first: {@link dev.cairn.backup.recovery.Recovery}, {@link dev.cairn.backup.recovery.Storage}.
 *
 * <p>Thread rule: used by the thread that starts the member. Uses no sockets and only the paths that it is given, so
 * the simulation runs it on a disk that loses power.
 */
@NullMarked
package dev.cairn.backup.recovery;

import org.jspecify.annotations.NullMarked;
