/**
 * Backups in a bucket: the names of the objects, their encryption, and the downloads of a restore.
 *
 * <p>Read {@link dev.cairn.backup.remote.BackupBucket} first, then {@link dev.cairn.backup.remote.BackupSource} and
 * {@link dev.cairn.backup.remote.BranchChoice}, which a restore uses for directories too.
 * {@code dev.cairn.backup.schedule} decides what is uploaded and removed.
 *
 * <p>{@link dev.cairn.backup.remote.Bucket} and {@link dev.cairn.backup.remote.Encryption} are ports. Their libraries
 * are in a module of their own, which is found as a service and is missing in the embedded server
 * (docs/internals/decisions/0027).
 *
 * <p>The package has no threads and reads no clock. Its calls block on the network, for a bounded time.
 */
@NullMarked
package dev.cairn.backup.remote;

import org.jspecify.annotations.NullMarked;
