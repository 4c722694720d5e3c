/**
 * Keeps a member that has lost its log out of the cluster. Raft assumes that a member remembers its votes and the
 * entries that it has acknowledged. So each data directory has a random ID, the members remember each other's IDs, and
 * a member that comes back with another ID is refused. One of these IDs also serves as the bootstrap ID, which keeps
 * apart clusters that were bootstrapped or restored with the same flags.
 *
 * <p>Read first the tables of {@link dev.cairn.member.identity.GuardMachine}, which makes the decisions.
 * {@link dev.cairn.member.identity.DirectoryGuard} runs that machine. {@link dev.cairn.member.identity.DirectoryIds} is
 * what members tell each other, and {@link dev.cairn.member.identity.DirectoryIdFile} keeps it on disk.
 *
 * <p>A recovery records which clusters it replaces ({@link dev.cairn.member.identity.SupersededHistories}).
 * {@link dev.cairn.member.identity.Succession} makes their members stand down when they return.
 *
 * <p>The package has no threads and no sockets, so that the simulation can run it.
 */
@NullMarked
package dev.cairn.member.identity;

import org.jspecify.annotations.NullMarked;
