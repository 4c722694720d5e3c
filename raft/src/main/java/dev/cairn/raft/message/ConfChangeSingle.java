package dev.cairn.raft.message;

/** The change of one node in a {@link ConfChangeV2}. Has no effect if the node id is zero. */
public record ConfChangeSingle(ConfChangeType type, long nodeId) {}
