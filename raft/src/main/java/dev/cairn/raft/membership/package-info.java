/**
 * The members of the group and how they can change.
 *
 * <p>Read {@link dev.cairn.raft.membership.Configuration} first, then
 * {@link dev.cairn.raft.membership.ConfigurationChanger} and {@link dev.cairn.raft.membership.ConfigurationException}.
 * All types are immutable. The package does not know the progress of the members' logs: the caller that applies a
 * change must adapt replication to the result.
 */
@NullMarked
package dev.cairn.raft.membership;

import org.jspecify.annotations.NullMarked;
