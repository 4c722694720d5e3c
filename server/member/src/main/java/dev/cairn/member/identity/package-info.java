/**
 * Keeps a member that has lost its log out of the cluster. Raft assumes that a member remembers its votes and the
 * entries it has acknowledged. So each data directory has a random ID, the members remember each other's, and a member
 * that comes back with another one is refused. One of these IDs also names the founding of the cluster, which keeps
 * clusters apart that were founded or restored with the same flags.
 *
 * <p>Read the tables of {@link dev.cairn.member.identity.GuardMachine}, which decides. {@link
 * dev.cairn.member.identity.DirectoryGuard} runs it. {@link
 * dev.cairn.member.identity.DirectoryIds} is what members tell each other, and {@link
 * dev.cairn.member.identity.DirectoryIdFile} keeps it on disk.
 *
 * <p>The package has no threads and no sockets, so that the simulation runs it.
 */
@NullMarked
package dev.cairn.member.identity;

import org.jspecify.annotations.NullMarked;
