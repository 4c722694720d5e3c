/**
 * The version of the cluster: {@link dev.cairn.member.version.VersionMonitor} sets it on the leader, and
 * {@link dev.cairn.member.version.Downgrades} lets operators lower it by one minor release.
 *
 * <p>Versions are set through the log; {@link dev.cairn.member.membership.Cluster} holds the current one.
 */
@NullMarked
package dev.cairn.member.version;

import org.jspecify.annotations.NullMarked;
