/**
 * Access to a bucket: the names of the objects, their encryption, and their upload and download.
 *
 * <p>Read {@link dev.cairn.backup.remote.BackupBucket} first. {@code dev.cairn.backup.destination} tells which objects
 * exist, and {@code dev.cairn.backup.schedule} decides when to upload.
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
