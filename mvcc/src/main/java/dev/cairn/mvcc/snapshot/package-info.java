/**
 * The content of a store in the form of etcd's buckets, out and in: for snapshots, backups, the archive and imports.
 *
 * <p>Start with {@link dev.cairn.mvcc.snapshot.StoreImage}, which reads a whole store, and
 * {@link dev.cairn.mvcc.snapshot.StoreLoader}, which fills an empty one.
 * {@link dev.cairn.mvcc.snapshot.StoreReplacement} is a loaded store before it is put in place. *
 * {@link dev.cairn.mvcc.snapshot.StoreStream} is the format between members.
 * {@link dev.cairn.mvcc.snapshot.RevisionTail} reads revisions as they are written.
 *
 * <p><b>Threads.</b> Each object is used by one thread at a time, which may block. Images and tails read in short
 * transactions while the store serves requests, and delay compaction until they are closed.
 */
@NullMarked
package dev.cairn.mvcc.snapshot;

import org.jspecify.annotations.NullMarked;
