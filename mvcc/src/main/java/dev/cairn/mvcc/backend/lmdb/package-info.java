/**
 * The storage interface implemented with LMDB. Only this package uses lmdbjava.
 *
 * <p>Commits are synchronous, and the memory map is never writable. Without either rule, a power failure could corrupt
 * the tree, regardless of the log. {@link dev.cairn.mvcc.backend.lmdb.LmdbBackend} manages the lifecycle of the
 * environment.
 */
@NullMarked
package dev.cairn.mvcc.backend.lmdb;

import org.jspecify.annotations.NullMarked;
