/**
 * Checks the files of a stopped member and reports what is wrong with them, and where. Changes nothing.
 *
 * <p>Read {@link dev.cairn.storage.check.MemberCheck} first: it checks the store or database, the log and the snapshot
 * files, and whether they match. {@link dev.cairn.storage.check.DatabaseCheck} checks a single file. The results go to
 * {@link dev.cairn.storage.check.Findings}. {@code dev.cairn.mvcc} reads the store, and {@code dev.cairn.wal} the log.
 */
@NullMarked
package dev.cairn.storage.check;

import org.jspecify.annotations.NullMarked;
