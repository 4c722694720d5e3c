/**
 * Lets members prove to each other that they have applied the same entries with the same effects. Each member sends a
 * report to its peers before any Raft message, and then several times a second. Members that differ exchange no Raft
 * messages, and one that differs from a majority exits. {@code docs/concepts/recovery.md} has the operator's view.
 *
 * <p>Read first {@link dev.cairn.member.history.HistoryGuard}, which has the rules. What a member reports comes from
 * {@link dev.cairn.member.history.AppliedHistory}. {@link dev.cairn.member.history.HistoryDuty} sends the reports.
 *
 * <p>Every verdict is a proof, never a suspicion: lag, silence and late reports cannot cause one. etcd members send no
 * reports, and are not compared. The package has no threads and no sockets, so that the simulation can run it.
 */
@NullMarked
package dev.cairn.member.history;

import org.jspecify.annotations.NullMarked;
