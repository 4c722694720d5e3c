/**
 * Makes a new cluster from what is left of one that has lost its quorum for good. Runs only in {@code etcdutl recover},
 * on the directories of stopped members, in one thread.
 *
 * <p>Read {@link dev.cairn.storage.quorum.Survivor} (what a directory holds), then
 * {@link dev.cairn.storage.quorum.RecoveryPlan} (which one to use, and what may be lost) and
 * {@link dev.cairn.storage.quorum.QuorumRecovery} (the new directory).
 */
@NullMarked
package dev.cairn.storage.quorum;

import org.jspecify.annotations.NullMarked;
