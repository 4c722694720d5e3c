package dev.cairn.mvcc;

import com.google.protobuf.ByteString;

/**
 * The last log entry whose effects were in the store when it was last made durable. Immutable.
 *
 * @param index the index of that entry; the store contains its effects and those of all entries before it; 0 in a new
 *     store
 * @param term the Raft term of that entry
 * @param confState the configuration at that index in etcd's JSON form; empty in a new store
 */
public record AppliedState(long index, long term, ByteString confState) {}
