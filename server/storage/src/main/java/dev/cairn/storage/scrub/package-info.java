/**
 * Finds damage in the files of a running member before a read or a restart does.
 *
 * <p>{@link dev.cairn.storage.scrub.Scrub} reads the log and the store in the background, on a thread of its own.
 * {@link dev.cairn.storage.scrub.LastRun} notices that earlier processes have ended abruptly, and has the store's pages
 * checked before they can end the next one.
 */
@NullMarked
package dev.cairn.storage.scrub;

import org.jspecify.annotations.NullMarked;
