package dev.cairn.raft;

import com.google.protobuf.ByteString;

/**
 * A granted linearizable read. It may be served once the state machine has applied {@code index}.
 *
 * @param requestContext the bytes passed to {@link RaftNode#readIndex}
 */
public record ReadState(long index, ByteString requestContext) {}
