/**
 * The storage interface of the store: ordered tables of byte keys and values, many readers on snapshots, one writer,
 * and commits that are durable when they return.
 *
 * <p>Start with {@link dev.cairn.mvcc.backend.Backend}, then read {@link dev.cairn.mvcc.backend.ReadTxn} and
 * {@link dev.cairn.mvcc.backend.WriteTxn}. {@link dev.cairn.mvcc.backend.MemoryBackend} is the implementation for
 * simulation and tests; the LMDB implementation is in its own package.
 * {@link dev.cairn.mvcc.backend.ForwardingBackend} is the superclass of layers on top of a backend.
 *
 * <p>Backends are thread-safe; a transaction is confined to its thread. This package does not know about revisions.
 */
@NullMarked
package dev.cairn.mvcc.backend;

import org.jspecify.annotations.NullMarked;
