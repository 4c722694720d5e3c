package dev.cairn.raft.progress;

import dev.cairn.raft.membership.Configuration;
import dev.cairn.raft.message.IdSet;
import dev.cairn.raft.quorum.JointQuorum;
import dev.cairn.raft.quorum.Vote;
import dev.cairn.raft.quorum.VoteResult;
import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** The {@link Progress} of each member of the configuration, in unsigned order of the ids. */
public final class ProgressTracker {
    private final int inflightMessagesMax;
    private final long inflightBytesMax;
    private final TreeMap<Long, Progress> members = new TreeMap<>(Long::compareUnsigned);
    private JointQuorum quorum = Configuration.EMPTY.quorum();

    /** Creates a tracker without members. */
    public ProgressTracker(int inflightMessagesMax, long inflightBytesMax) {
        this.inflightMessagesMax = inflightMessagesMax;
        this.inflightBytesMax = inflightBytesMax;
    }

    /** The progress of a member, or null if the node is not a member. */
    public @Nullable Progress get(long id) {
        return members.get(id);
    }

    /** An unmodifiable view of all members, in unsigned order of the ids. */
    public SortedMap<Long, Progress> members() {
        return Collections.unmodifiableSortedMap(members);
    }

    /** Calls the visitor for each member, in unsigned order of the ids. */
    public void forEach(BiConsumer<Long, Progress> visitor) {
        members.forEach(visitor);
    }

    /**
     * Adapts to a new configuration: keeps the progress of members that stay, and removes that of members that leave.
     *
     * @param renewed members that stay, but whose progress is no longer valid
     * @param nextIndex the index of the first entry to send to new members
     * @param active whether new members count as active, so that the next quorum check does not treat them as failed
     *     before they can respond
     */
    public void reconfigure(Configuration configuration, IdSet renewed, long nextIndex, boolean active) {
        quorum = configuration.quorum();
        IdSet ids = configuration.members();
        members.keySet().removeIf(id -> !ids.contains(id) || renewed.contains(id));
        for (int i = 0; i < ids.size(); i++) {
            long id = ids.get(i);
            boolean learner = configuration.isLearner(id);
            Progress known = members.get(id);
            if (known == null) {
                Progress fresh = new Progress(nextIndex, learner, inflightMessagesMax, inflightBytesMax);
                fresh.recentActive(active);
                members.put(id, fresh);
            } else {
                known.learner(learner);
            }
        }
    }

    /** The highest index that a quorum has acknowledged. */
    public long committedIndex() {
        return reachedByQuorum(Progress::match);
    }

    /** The newest heartbeat such that a quorum has responded to it or to a later one. */
    public long confirmedHeartbeat() {
        return reachedByQuorum(Progress::heartbeat);
    }

    private long reachedByQuorum(ToLongFunction<Progress> reached) {
        return quorum.committedIndex(id -> {
            Progress progress = members.get(id);
            return progress == null ? 0 : reached.applyAsLong(progress);
        });
    }

    /** Whether a quorum has responded since the flags were last cleared. */
    public boolean isQuorumActive() {
        return quorum.voteResult(id -> {
                    Progress progress = members.get(id);
                    if (progress == null || progress.isLearner()) {
                        return Vote.MISSING;
                    }
                    return progress.isRecentActive() ? Vote.GRANTED : Vote.REJECTED;
                })
                == VoteResult.WON;
    }
}
