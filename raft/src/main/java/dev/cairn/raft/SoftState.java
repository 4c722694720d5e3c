package dev.cairn.raft;

/**
 * The part of a node's state that is published but not persisted.
 *
 * @param leader the leader that this node knows, or zero
 */
public record SoftState(long leader, RaftRole role) {}
