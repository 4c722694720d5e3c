package dev.cairn.raft.progress;

/**
 * What a leader knows of the log of one member.
 *
 * <p>Confined to the leader role. Always {@code match < next}. The member is known to have the entries up to
 * {@code match}. The entries after {@code match} and before {@code next} are in flight. The entries from {@code next}
 * on have not been sent.
 */
public final class Progress {
    private final int inflightMessagesMax;
    private final long inflightBytesMax;

    private long match;
    private long next;
    /** The last commit index that was sent, but not higher than the entries that the member can have. */
    private long sentCommit;

    /** The number of the newest heartbeat to which the member has responded in this term. */
    private long heartbeat;

    private ReplicationState state = new ReplicationState.Probe();
    private boolean recentActive;
    private boolean learner;

    /** Creates the progress of a member whose log is not known yet. */
    Progress(long next, boolean learner, int inflightMessagesMax, long inflightBytesMax) {
        this.next = next;
        this.learner = learner;
        this.inflightMessagesMax = inflightMessagesMax;
        this.inflightBytesMax = inflightBytesMax;
    }

    /** The highest index up to which the member's log is known to match the leader's. */
    public long match() {
        return match;
    }

    /** The index of the next entry to send. */
    public long next() {
        return next;
    }

    /** How entries are currently sent. */
    public ReplicationState state() {
        return state;
    }

    /** Whether the member has responded since the flag was last cleared. */
    public boolean isRecentActive() {
        return recentActive;
    }

    public void recentActive(boolean value) {
        recentActive = value;
    }

    long heartbeat() {
        return heartbeat;
    }

    /** Records a response to the heartbeat with this number. Responses may arrive in any order. */
    public void respondedTo(long number) {
        heartbeat = Math.max(heartbeat, number);
    }

    public boolean isLearner() {
        return learner;
    }

    void learner(boolean value) {
        learner = value;
    }

    /** Whether the member is in probe state. */
    public boolean isProbing() {
        return state instanceof ReplicationState.Probe;
    }

    /** Whether no append message may be sent now. */
    public boolean isPaused() {
        if (state instanceof ReplicationState.Probe probe) {
            return probe.isWaiting();
        }
        if (state instanceof ReplicationState.Replicate replicate) {
            return replicate.isPaused();
        }
        return true;
    }

    /** Whether an append message must be empty, because the in-flight window of a replicating member is full. */
    public boolean isWindowFull() {
        return state instanceof ReplicationState.Replicate replicate
                && replicate.inflights().isFull();
    }

    /** Allows the next append message. Called when the member has responded. */
    public void unpause() {
        pauseFlow(false);
    }

    /** Stops append messages until the member responds. */
    public void pause() {
        pauseFlow(true);
    }

    private void pauseFlow(boolean value) {
        if (state instanceof ReplicationState.Probe probe) {
            probe.waiting(value);
        } else if (state instanceof ReplicationState.Replicate replicate) {
            replicate.paused(value);
        }
    }

    /** Starts probing after the match index, or after the snapshot that was delivered. */
    public void becomeProbe() {
        long known = state instanceof ReplicationState.Snapshotting snapshotting
                ? Math.max(match, snapshotting.pendingIndex())
                : match;
        becomeProbeAfter(known);
    }

    /** Starts probing after the match index, because the snapshot could not be delivered. */
    public void becomeProbeAfterFailedSnapshot() {
        becomeProbeAfter(match);
    }

    private void becomeProbeAfter(long known) {
        state = new ReplicationState.Probe();
        next = known + 1;
        sentCommit = Math.min(sentCommit, next - 1);
    }

    /** Starts streaming after the match index. */
    public void becomeReplicate() {
        state = new ReplicationState.Replicate(new Inflights(inflightMessagesMax, inflightBytesMax));
        next = match + 1;
    }

    /** Waits until the member has the snapshot at an index. */
    public void becomeSnapshot(long index) {
        state = new ReplicationState.Snapshotting(index);
        next = index + 1;
        sentCommit = index;
    }

    /**
     * Records that an append message with this number of entries, from {@link #next} on, has been sent.
     *
     * @param bytes the payload of the entries
     */
    public void sentEntries(int count, long bytes) {
        if (state instanceof ReplicationState.Replicate replicate) {
            if (count > 0) {
                next += count;
                replicate.inflights().add(next - 1, bytes);
            }
            replicate.paused(replicate.inflights().isFull());
        } else if (state instanceof ReplicationState.Probe probe) {
            // An empty probe does not count: it does not help to find the index at which the logs match.
            if (count > 0) {
                probe.waiting(true);
            }
        } else {
            throw new IllegalStateException("sending append while a snapshot is pending");
        }
    }

    /** Records the commit index that was sent with a message. */
    public void sentCommit(long commit) {
        sentCommit = commit;
    }

    /** Whether sending this commit index would let the member commit more than before. */
    public boolean canBumpCommit(long commit) {
        // The member cannot commit more than the entries that were sent to it.
        return commit > sentCommit && sentCommit < next - 1;
    }

    /**
     * Records that the member has accepted all entries up to an index.
     *
     * @return whether the match index has advanced
     */
    public boolean maybeUpdate(long index) {
        if (index <= match) {
            return false;
        }
        match = index;
        next = Math.max(next, index + 1);
        unpause();
        return true;
    }

    /** Removes the messages up to an index from the in-flight window of a replicating member. */
    public void freeInflightsUpTo(long index) {
        if (state instanceof ReplicationState.Replicate replicate) {
            replicate.inflights().freeUpTo(index);
        }
    }

    /**
     * Records that the member has rejected an append message.
     *
     * @param rejected the index that did not match
     * @param matchHint an index at which the logs may match
     * @return false if the rejection is stale: it was overtaken by an acceptance, or it does not answer the last probe
     */
    public boolean maybeDecrementTo(long rejected, long matchHint) {
        // Unlike etcd, also while probing. A member that has lost an acknowledged entry rejects the same probe every
        // time. Each heartbeat would start one more endless exchange of that probe and its rejection.
        if (rejected <= match) {
            return false;
        }
        if (state instanceof ReplicationState.Replicate) {
            next = match + 1;
            sentCommit = Math.min(sentCommit, next - 1);
            return true;
        }
        if (next - 1 != rejected) {
            return false;
        }
        next = Math.max(Math.min(rejected, matchHint + 1), match + 1);
        sentCommit = Math.min(sentCommit, next - 1);
        unpause();
        return true;
    }

    /** Throws an {@link IllegalStateException} if {@code match} is not below {@code next}. */
    public void checkInvariants() {
        if (match >= next) {
            throw new IllegalStateException("match " + match + " not below next " + next);
        }
    }
}
