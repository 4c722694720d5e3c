/**
 * The values that Raft nodes exchange and persist: entries, hard state, snapshots, membership changes and messages.
 *
 * <p>Read {@link dev.cairn.raft.message.Message} first, then {@link dev.cairn.raft.message.Entry} and
 * {@link dev.cairn.raft.message.ConfState}. All types are immutable and may be shared between threads. Each type has
 * exactly the fields of the type of that name in etcd's {@code raftpb}, so that conversions in both directions lose
 * nothing. The conversion itself is outside the core, which does not depend on a wire format. The one exception is
 * {@link dev.cairn.raft.message.ConfChangeFormat}: log entries contain encoded membership changes, and the leader must
 * decode them.
 *
 * <p>Ids are unsigned 64-bit numbers: they are compared with {@link Long#compareUnsigned} and printed in hexadecimal.
 * Terms and indexes are never negative.
 */
@NullMarked
package dev.cairn.raft.message;

import org.jspecify.annotations.NullMarked;
