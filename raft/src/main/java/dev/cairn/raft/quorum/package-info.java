/**
 * Majorities, calculated by pure functions over sets of voters.
 *
 * <p>Read {@link dev.cairn.raft.quorum.MajorityQuorum}, then {@link dev.cairn.raft.quorum.JointQuorum}, which needs a
 * majority in both of its halves, and {@link dev.cairn.raft.quorum.VoteResult}. All types are immutable. The package
 * does not depend on messages or logs: callers pass functions that return the index or vote of a voter.
 */
@NullMarked
package dev.cairn.raft.quorum;

import org.jspecify.annotations.NullMarked;
