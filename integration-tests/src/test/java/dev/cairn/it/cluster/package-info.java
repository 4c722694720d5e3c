/**
 * Clusters of several processes, with members of ours only or together with etcd, as seen by clients while members
 * crash, restart, join and leave.
 *
 * <p>Read first: {@link dev.cairn.it.cluster.MixedGroupTest} (six combinations of our members and etcd's),
 * {@link dev.cairn.it.cluster.MigrationTest} (from etcd to our server and back) and
 * {@link dev.cairn.it.cluster.FaultsTest} (faults of processes and their network). The clients of the last two, and the
 * checks of their histories, are in {@link dev.cairn.it.load}.
 */
@NullMarked
package dev.cairn.it.cluster;

import org.jspecify.annotations.NullMarked;
