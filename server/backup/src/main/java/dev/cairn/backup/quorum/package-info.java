/**
 * Makes a new cluster from what is left of one that has lost its quorum for good. Runs only in {@code etcdutl recover},
 * on the directories of stopped members, in one thread.
 *
 * <p>Read {@link dev.cairn.backup.quorum.Survivor} (what a directory holds), then
 * {@link dev.cairn.backup.quorum.RecoveryPlan} (which one to use, and what may be lost) and
 * {@link dev.cairn.backup.quorum.QuorumRecovery} (the new directory).
 */
@NullMarked
package dev.cairn.backup.quorum;

import org.jspecify.annotations.NullMarked;
