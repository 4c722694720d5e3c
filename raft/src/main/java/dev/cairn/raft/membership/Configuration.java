package dev.cairn.raft.membership;

import dev.cairn.raft.message.ConfState;
import dev.cairn.raft.message.IdSet;
import dev.cairn.raft.quorum.JointQuorum;

/**
 * The members of the group. Immutable. The constructor enforces these rules:
 *
 * <ul>
 *   <li>no node is both a learner and a voter, in either half;
 *   <li>each node in {@code learnersNext} is an outgoing voter, and neither a learner nor an incoming voter;
 *   <li>unless the configuration is joint, {@code learnersNext} is empty and {@code autoLeave} is false.
 * </ul>
 *
 * @param voters the voters; in a joint configuration, the incoming half
 * @param outgoing the outgoing half of the voters; empty unless the configuration is joint
 * @param learners members that receive the log and do not vote
 * @param learnersNext outgoing voters that become learners when the joint configuration is left
 * @param autoLeave whether the leader automatically proposes to leave the joint configuration
 */
public record Configuration(IdSet voters, IdSet outgoing, IdSet learners, IdSet learnersNext, boolean autoLeave) {
    /** No members. */
    public static final Configuration EMPTY =
            new Configuration(IdSet.EMPTY, IdSet.EMPTY, IdSet.EMPTY, IdSet.EMPTY, false);

    public Configuration {
        IdSet anyVoter = voters.union(outgoing);
        for (int i = 0; i < learners.size(); i++) {
            require(!anyVoter.contains(learners.get(i)), learners.get(i), "is both learner and voter");
        }
        for (int i = 0; i < learnersNext.size(); i++) {
            long id = learnersNext.get(i);
            require(outgoing.contains(id), id, "is in learners_next, but not an outgoing voter");
            require(!learners.contains(id), id, "is in learners_next and already a learner");
            require(!voters.contains(id), id, "is in learners_next and an incoming voter");
        }
        if (outgoing.isEmpty() && autoLeave) {
            throw new IllegalStateException("autoleave is set in a non-joint configuration");
        }
    }

    private static void require(boolean holds, long id, String otherwise) {
        if (!holds) {
            throw new IllegalStateException(Long.toHexString(id) + " " + otherwise);
        }
    }

    /**
     * The configuration that a snapshot or the initial state describes.
     *
     * @throws IllegalStateException if the state violates the rules of this class
     */
    public static Configuration of(ConfState state) {
        return new Configuration(
                state.voters(), state.votersOutgoing(), state.learners(), state.learnersNext(), state.autoLeave());
    }

    /** The persistent form. */
    public ConfState toConfState() {
        return new ConfState(voters, learners, outgoing, learnersNext, autoLeave);
    }

    /** Whether decisions need a majority of both halves. */
    public boolean isJoint() {
        return !outgoing.isEmpty();
    }

    /** Whether there is exactly one voter. */
    public boolean isSingleton() {
        return voters.size() == 1 && outgoing.isEmpty();
    }

    /** The voters of both halves. */
    public IdSet anyVoter() {
        return outgoing.isEmpty() ? voters : voters.union(outgoing);
    }

    /** All voters and learners. These receive the log. */
    public IdSet members() {
        return anyVoter().union(learners);
    }

    /** Whether a node is a voter, in either half. */
    public boolean isVoter(long id) {
        return voters.contains(id) || outgoing.contains(id);
    }

    /** Whether a node is currently a learner. */
    public boolean isLearner(long id) {
        return learners.contains(id);
    }

    /** Whether a node is a voter or a learner. */
    public boolean isMember(long id) {
        return isVoter(id) || isLearner(id);
    }

    /** The quorum that decisions need. */
    public JointQuorum quorum() {
        return JointQuorum.of(voters, outgoing);
    }

    /** The format of etcd's log lines. */
    @Override
    public String toString() {
        StringBuilder text = new StringBuilder("voters=").append(voters);
        if (isJoint()) {
            text.append("&&").append(outgoing);
        }
        if (!learners.isEmpty()) {
            text.append(" learners=").append(learners);
        }
        if (!learnersNext.isEmpty()) {
            text.append(" learners_next=").append(learnersNext);
        }
        if (autoLeave) {
            text.append(" autoleave");
        }
        return text.toString();
    }
}
