/**
 * Finds damage in the files of a running member before a read or a restart does.
 *
 * <p>{@link dev.cairn.storage.scrub.Scrub} schedules passes over the log and the store, on a thread of its own.
 * {@code ScrubPass} reads the files, and {@code ScrubFindings} keeps and reports the result.
 * {@link dev.cairn.storage.scrub.LastRun} notices that earlier processes have ended abruptly, and has the store's pages
 * checked before they can end the next one. {@code Probation} lets it forget those ends.
 */
@NullMarked
package dev.cairn.storage.scrub;

import org.jspecify.annotations.NullMarked;
