/**
 * The logic of {@code etcdutl log} and {@code etcdutl undo}. It needs only etcd's API, and reads the backups where the
 * cluster's history ends.
 *
 * <p>{@code Past} gives the keys of any revision. {@code UndoPlan} compares two such states, and {@code UndoWriter} carries
 * the plan out. {@code ChangeReader} gives the changes of a period, which {@code Bursts} sums up. Whatever grows with the
 * number of keys is in a {@code Spool} on disk. All is confined to the main thread.
 */
@NullMarked
package dev.cairn.etcdutl.history;

import org.jspecify.annotations.NullMarked;
