package dev.cairn.raft;

import dev.cairn.raft.message.ConfState;
import dev.cairn.raft.message.HardState;
import java.util.SortedMap;

/**
 * The status of a node at one moment. Immutable.
 *
 * @param applied the highest index that the state machine has reported as applied
 * @param progress the progress of each member, by id in unsigned order; empty unless this node is the leader
 * @param leadTransferee the target of the current leadership transfer, or zero
 */
public record RaftStatus(
        long id,
        HardState hardState,
        SoftState softState,
        long applied,
        ConfState configuration,
        SortedMap<Long, PeerProgress> progress,
        long leadTransferee) {}
