/**
 * Keeps a member apart from the peers with which Raft would not be safe, and stops it if the fault is its own.
 *
 * <p>Read first {@link dev.cairn.member.guard.PeerAdmission}, whose table has all rules in their order. They draw on:
 *
 * <ul>
 *   <li>{@link dev.cairn.member.guard.DirectoryGuard}, which finds a member that has lost its data directory, and with
 *       it its votes. {@link dev.cairn.member.guard.GuardMachine} makes its decisions.
 *   <li>{@link dev.cairn.member.guard.Succession}, which chooses between a cluster and its recovery.
 *   <li>{@link dev.cairn.member.guard.DivergenceGuard}, which compares what the members have applied. What a member
 *       reports comes from {@link dev.cairn.member.guard.AppliedStates}.
 *   <li>The fences, which keep entries and votes from members that would misuse them.
 * </ul>
 *
 * <p>Every verdict is a proof, never a suspicion: lag, silence and late reports cannot cause one. etcd presents no IDs
 * and no reports, and is not compared. {@code docs/concepts/recovery.md} has the operator's view.
 */
@NullMarked
package dev.cairn.member.guard;

import org.jspecify.annotations.NullMarked;
