/**
 * Reads and writes etcd's database file (bbolt's format, version 2). The reader does not trust the content of the file.
 * The writer creates a file in one pass from sorted pairs.
 *
 * <p>Start with {@link dev.cairn.bbolt.BoltFormat} (the file format), {@link dev.cairn.bbolt.BoltFile} (what the reader
 * checks, and when) and {@link dev.cairn.bbolt.BoltWriter} (the order in which the writer expects its input).
 *
 * <p><b>Reading.</b> The file is read with positional reads and never memory-mapped, because a mapped file that shrinks
 * crashes the process. Any invalid content results in a {@link dev.cairn.bbolt.BoltException} with page and offset.
 * Memory is limited by the depth of a tree (at most {@link dev.cairn.bbolt.BoltFormat#DEPTH_MAX} pages with a window
 * each), one key and one value; time is limited by the number of pages in the file.
 *
 * <p><b>Writing.</b> A {@link dev.cairn.bbolt.BoltPlan} first receives the lengths of all pairs and computes the length
 * of the file and the number of its root page. The writer then receives the same pairs and writes the file
 * sequentially, so the output may be a socket. Memory is limited to one page for each level of two trees.
 *
 * <p>A {@link dev.cairn.bbolt.BoltFile} and its buckets are thread-safe. Cursors, plans and writers are confined to one
 * thread at a time. This package does not know about etcd's buckets or the rest of Cairn.
 */
@NullMarked
package dev.cairn.bbolt;

import org.jspecify.annotations.NullMarked;
