/**
 * How keys and revisions are stored in the tables of a backend: encodings, checksums and compressed values.
 *
 * <p>Start with {@link dev.cairn.mvcc.format.Layout}, which lists the tables and the format versions. Then read
 * {@link dev.cairn.mvcc.format.KeyState} (an entry of the index), {@link dev.cairn.mvcc.format.RevisionRecord} (a
 * revision) and {@link dev.cairn.mvcc.format.ChecksummedBackend}.
 *
 * <p><b>Threads.</b> Encodings are stateless and values are immutable. Whatever takes a transaction runs on the thread
 * of that transaction.
 */
@NullMarked
package dev.cairn.mvcc.format;

import org.jspecify.annotations.NullMarked;
