package dev.cairn.raft.message;

/**
 * The membership, in the form that is persisted with a snapshot.
 *
 * @param votersOutgoing the outgoing half of the voters; empty unless the configuration is joint
 * @param learnersNext outgoing voters that become learners when the joint configuration is left
 * @param autoLeave whether the leader leaves the joint configuration automatically, as soon as that is safe
 */
public record ConfState(IdSet voters, IdSet learners, IdSet votersOutgoing, IdSet learnersNext, boolean autoLeave) {
    /** No members: a node that waits for its first snapshot. */
    public static final ConfState EMPTY = new ConfState(IdSet.EMPTY, IdSet.EMPTY, IdSet.EMPTY, IdSet.EMPTY, false);

    /** A configuration that has only voters. */
    public static ConfState ofVoters(long... voters) {
        return new ConfState(IdSet.of(voters), IdSet.EMPTY, IdSet.EMPTY, IdSet.EMPTY, false);
    }
}
