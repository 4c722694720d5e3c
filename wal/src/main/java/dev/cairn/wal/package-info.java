/**
 * The durable log: write-ahead log segments and {@code .snap} files. They are identical to those of etcd, byte for
 * byte, so that etcd's own tools can read them and a data directory can be moved between the two servers.
 *
 * <p>Raft decides what to write. The server's log thread writes it here and makes it durable before anything is
 * acknowledged. A failed sync is final: the content of the file is then unknown, and the process must stop.
 *
 * <p>Read first: {@link dev.cairn.wal.WalFormat} (the format), {@link dev.cairn.wal.WalWriter} (the order of calls),
 * {@link dev.cairn.wal.WalTail} (what is repaired and what is refused).
 *
 * <p>A member starts in these steps: {@link dev.cairn.wal.WalReader#validSnapshots} returns the snapshots that may be
 * used, {@link dev.cairn.wal.SnapStore} loads the newest of them, {@link dev.cairn.wal.WalRepair} removes a torn tail,
 * {@link dev.cairn.wal.WalReader#openForAppend} reads the entries after the snapshot, and
 * {@link dev.cairn.wal.WalWriter#resume} continues the log.
 *
 * <p>Readers and writers are each confined to one thread. The caller's helper thread prepares segments. The package
 * does not interpret entries, and has no thread or metric of its own.
 */
@NullMarked
package dev.cairn.wal;

import org.jspecify.annotations.NullMarked;
