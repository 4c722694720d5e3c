/** Writes the revisions after a full backup to the segments of the archive. Read first {@code RevisionArchive}. */
@NullMarked
package dev.cairn.backup.recording;

import org.jspecify.annotations.NullMarked;
