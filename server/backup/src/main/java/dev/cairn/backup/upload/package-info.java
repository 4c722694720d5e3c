/**
 * Copies full backups and segments to a bucket, and deletes what has expired there. Read first
 * {@code ScheduledUploads}.
 */
@NullMarked
package dev.cairn.backup.upload;

import org.jspecify.annotations.NullMarked;
