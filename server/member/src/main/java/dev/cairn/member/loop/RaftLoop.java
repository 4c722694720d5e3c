package dev.cairn.member.loop;

import com.google.protobuf.ByteString;
import dev.cairn.failpoint.FailPoint;
import dev.cairn.loops.Duty;
import dev.cairn.member.apply.ApplyLoop;
import dev.cairn.memory.MemoryAccount;
import dev.cairn.raft.MemoryRaftStorage;
import dev.cairn.raft.RaftNode;
import dev.cairn.raft.RaftRole;
import dev.cairn.raft.ReadState;
import dev.cairn.raft.Ready;
import dev.cairn.raft.SoftState;
import dev.cairn.raft.StepOutcome;
import dev.cairn.raft.StorageException;
import dev.cairn.raft.message.ConfChange;
import dev.cairn.raft.message.ConfChangeType;
import dev.cairn.raft.message.ConfState;
import dev.cairn.raft.message.EntryType;
import dev.cairn.raft.message.HardState;
import dev.cairn.raft.message.Message;
import dev.cairn.raft.message.MessageType;
import dev.cairn.raft.message.Snapshot;
import dev.cairn.raft.message.SnapshotMetadata;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The only owner of the Raft core. Each round first processes the input (responses of the log and apply loops,
 * messages, ticks, proposals, reads). Then it distributes the output of the core: entries to the log, committed entries
 * to the apply loop, messages to the peers.
 *
 * <p>Run by one thread at a time. It never blocks or accesses a file, so heartbeats never wait for an append: a slow
 * disk delays only {@link LogLoop} and its responses. (A member that is alone in its cluster has no peers that need
 * heartbeats, and runs all three loops on one thread.)
 *
 * <p><b>Proposals</b> of clients, of other members and of membership changes follow one rule: they stay in their queue
 * until the core accepts proposals, and time out there. Whether one is still wanted is checked as it is given to the
 * core, which happens once. So a proposal that is valid only while this member leads is never forwarded. A membership
 * change also waits while the leader applies the last one, which its client may have seen completed at a follower.
 *
 * <p><b>Back-pressure.</b> A slow log or store slows this loop, but never ends the member. While either does not keep
 * up, proposals wait, and the loop takes no entries from the leader, which repeats them or sends a snapshot. If
 * the log is blocked for so long that even messages without entries fill its queue, the member takes part in nothing
 * that it would have to write: it drops all messages and does not campaign, and a leader steps down because it
 * processes no responses.
 */
public final class RaftLoop implements Duty {
    /** The time that a quorum of others has to commit an entry in order to count as faster than this member. */
    private static final int OVERTAKE_TICKS = 3;

    /** The components that the loop drives or feeds. */
    public record Parts(
            StatusBoard status,
            RaftInbox inbox,
            Proposals proposals,
            RaftControl control,
            ReadIndexQueue reads,
            PendingRevocations revocations,
            LogLoop log,
            ApplyLoop apply,
            PeerSender peers,
            RoleListener roles) {}

    private final long memberId;
    private final RaftNode raft;
    private final MemoryRaftStorage storage;
    private final Parts parts;
    private final LoopLimits limits;
    private final long tickNanos;
    private final LogRetention retention;
    private final LoggedEntries dropped;
    private final ForwardedProposals forwarded;

    /** Configuration changes wait apart, so that they hold no other proposal up. */
    private final ForwardedProposals forwardedChanges;

    private final LoginFence logins = new LoginFence();
    private final HeartbeatTimer heartbeats;
    private long nextTickNanos;
    private SoftState softState = new SoftState(0, RaftRole.FOLLOWER);
    private HardState hardState;
    private ConfState confState;

    /** The commit index at the last change of the configuration. Former members may have acknowledged up to it. */
    private long committedAtChange;

    /** A leader whose removal this member has applied while it followed that leader; 0 for none. */
    private long removedLeader;

    private long commitAtLastTick;

    /** The index of the last snapshot from a leader. It already includes the configuration changes up to there. */
    private long restoredTo;

    /**
     * Appends that are durable but not yet reported to the core: a snapshot that is being installed, and the appends
     * after it. Bounded by what a leader sends without a response.
     */
    private final Queue<Message> unreported = new ArrayDeque<>();

    /** The number of appends that the log has not reported as durable. */
    private int pendingAppends;

    /**
     * The ticks for which a candidate still waits before its election timer runs. The voters begin to write their votes
     * only when the candidate has written its own, and get as much time as that took.
     */
    private int voterWriteTicks;

    /** The last index that was given to the log, now and {@link #ticksSinceMark} ticks ago. */
    private long appendedIndex;

    private long markedIndex;
    private int ticksSinceMark;
    private volatile boolean overtaken;

    /** The size of the log in memory and of the forwarded proposals after the last round. */
    private volatile long heldBytes;

    /** The last append response that was sent to a leader. */
    private @Nullable Message lastAcknowledgement;

    /**
     * @param storage the log in memory, which the core reads and only this loop writes
     * @param tickMillis the length of a tick
     * @param retainedEntries how many applied entries stay in memory for slow followers, if there are any
     * @param memory counts the log in memory, and the entries on their way into it
     * @param dropped the one that the core is configured with
     */
    public RaftLoop(
            long memberId,
            RaftNode raft,
            MemoryRaftStorage storage,
            Parts parts,
            long tickMillis,
            long retainedEntries,
            LoopLimits limits,
            MemoryAccount memory,
            LoggedEntries dropped,
            long nowNanos) {
        this.retention = new LogRetention(storage, retainedEntries, limits, memory, dropped);
        this.dropped = dropped;
        this.forwarded = new ForwardedProposals(limits, parts.proposals().timeoutNanos());
        this.forwardedChanges = new ForwardedProposals(limits, parts.proposals().timeoutNanos());
        memory.measure(() ->
                heldBytes + parts.inbox().queue().bytes() + parts.log().queue().bytes());
        this.heartbeats = new HeartbeatTimer(raft, parts.status());
        this.memberId = memberId;
        this.raft = raft;
        this.storage = storage;
        this.parts = parts;
        this.limits = limits;
        this.tickNanos = TimeUnit.MILLISECONDS.toNanos(tickMillis);
        this.nextTickNanos = nowNanos + tickNanos;
        this.hardState = storage.initialState().hardState();
        this.confState = raft.status().configuration();
        parts.status().hardState(hardState.term(), hardState.commit());
        publishConfiguration();
        campaignIfSolo();
    }

    /**
     * Campaigns at once if this member is the only voter: no other member could win, so it need not wait for the
     * election timeout.
     */
    private void campaignIfSolo() {
        if (isSolo() && softState.leader() == 0) {
            raft.campaign();
        }
    }

    @Override
    public int doWork(long nowNanos) {
        int work =
                takeAnswers() + takeMessages(nowNanos) + dropped.takeResults(raft::droppedEntriesRead) + tick(nowNanos);
        if (followsRemovedLeader()) {
            // In each round, because a heartbeat that was already queued makes it the leader again.
            raft.reportStopped(removedLeader);
        }
        work += propose(nowNanos) + read(nowNanos);
        work += parts.control().doWork(raft, softState.leader(), parts.apply().appliedIndex());
        while (raft.hasReady()) {
            distribute(raft.ready(), nowNanos);
            work++;
        }
        heartbeats.publish();
        heldBytes = retention.bytes() + storage.spareBytes() + forwarded.bytes() + forwardedChanges.bytes();
        parts.reads().applied(parts.apply().appliedIndex());
        return work;
    }

    @Override
    public long nextDeadlineNanos() {
        return nextTickNanos;
    }

    private int takeAnswers() {
        int work = 0;
        RaftInbox.Report answer;
        while ((answer = parts.inbox().nextAnswer()) != null) {
            work++;
            switch (answer) {
                case RaftInbox.Durable(Message append) -> onDurable(append);
                case RaftInbox.Installed _ -> respondToInstalled();
                case RaftInbox.Applied applied -> onApplied(applied);
            }
        }
        return work;
    }

    private void onApplied(RaftInbox.Applied applied) {
        if (lastIndex(applied.batch()) > restoredTo) {
            for (ConfChange change : applied.confChanges()) {
                confState = raft.applyConfChange(change.asV2());
                committedAtChange = raft.status().hardState().commit();
                publishConfiguration();
                noteRemovalOfLeader(change);
            }
        }
        respond(applied.batch());
        if (!applied.confChanges().isEmpty()) {
            campaignIfSolo();
            applied.confChanges().forEach(parts.control()::settle);
        }
        if (!parts.status().isSoloLeader()) {
            publishSolo();
        }
        parts.revocations().applied(lastIndex(applied.batch()));
        retention.onApplied(lastIndex(applied.batch()), confState);
    }

    private void noteRemovalOfLeader(ConfChange change) {
        long leader = raft.softState().leader();
        if (change.type() == ConfChangeType.REMOVE_NODE && change.nodeId() == leader && leader != memberId) {
            removedLeader = leader;
        }
    }

    /** The connections to a removed member are closed, so whatever is forwarded to it would be lost. */
    private boolean followsRemovedLeader() {
        return removedLeader != 0 && removedLeader == raft.softState().leader();
    }

    /**
     * Handles an append that the log has made durable.
     *
     * <p>A snapshot is reported to the core only when the store holds it. Until then the core neither campaigns nor
     * hands out later entries. Appends after a snapshot are reported only after the snapshot, because the core derives
     * the end of its log from the parts not yet reported durable: with only the snapshot left there, it would take the
     * snapshot for the end of the log.
     */
    private void onDurable(Message append) {
        pendingAppends--;
        Snapshot snapshot = append.snapshot();
        if (snapshot != null) {
            restoreMemory(snapshot.metadata());
        }
        storage.append(append.entries());
        if (snapshot != null) {
            parts.apply().install(append);
        }
        if (snapshot != null || !unreported.isEmpty()) {
            unreported.add(append);
        } else {
            respond(append);
        }
    }

    /** The store now holds the first snapshot that has not been reported to the core. */
    private void respondToInstalled() {
        respond(unreported.remove());
        while (!unreported.isEmpty() && unreported.element().snapshot() == null) {
            respond(unreported.remove());
        }
    }

    /**
     * Restarts the log in memory after the snapshot. It does not need the snapshot's data, which only lists the members
     * in the format of the v2 store.
     */
    private void restoreMemory(SnapshotMetadata metadata) {
        FailPoint.RAFT_BEFORE_APPLY_SNAP.hit();
        storage.applySnapshot(new Snapshot(ByteString.EMPTY, metadata));
        FailPoint.RAFT_AFTER_APPLY_SNAP.hit();
        retention.onRestored(metadata.index());
    }

    private int takeMessages(long nowNanos) {
        int work = 0;
        Message message;
        while ((message = parts.inbox().nextMessage()) != null) {
            work++;
            if (message.type() == MessageType.PROP) {
                (changesConfiguration(message) ? forwardedChanges : forwarded).add(message, nowNanos);
                proposeForwarded(nowNanos);
            } else if (hasRoomFor(message)) {
                raft.step(message);
            }
        }
        return work + parts.inbox().reportTo(raft);
    }

    private static boolean changesConfiguration(Message proposal) {
        return !proposal.entries().isEmpty() && proposal.entries().getFirst().type() != EntryType.NORMAL;
    }

    /** The senders repeat dropped messages. Accepting everything would only fill the memory. */
    private boolean hasRoomFor(Message message) {
        boolean appends =
                message.type() == MessageType.APP && !message.entries().isEmpty();
        return !parts.log().isFull() && !(appends && isBehind());
    }

    /**
     * Whether the log or the store does not keep up, so that more entries would only fill the memory. The size of the
     * log in memory is not sufficient as a criterion: uncommitted entries may have to be replaced by those of a new
     * leader, and applied entries are dropped after the next batch.
     */
    private boolean isBehind() {
        return parts.log().isBehind()
                || retention.isFull() && hardState.commit() > parts.apply().appliedIndex();
    }

    private int tick(long nowNanos) {
        int skipped = parts.inbox().takeSkippedTicks();
        // An election does not time out while votes are written. Otherwise slow disks would elect nobody.
        boolean writing = softState.leader() == 0 && pendingAppends > 0;
        boolean candidate = softState.role() == RaftRole.CANDIDATE;
        voterWriteTicks = candidate ? voterWriteTicks : 0;
        boolean waiting = writing || voterWriteTicks > 0;
        boolean ticking = !waiting && (!parts.log().isFull() || softState.role() == RaftRole.LEADER);
        for (int i = 0; i < skipped && softState.leader() == 0 && ticking; i++) {
            raft.tick();
        }
        if (nowNanos - nextTickNanos < 0) {
            return 0;
        }
        // Ticks missed during a pause are not repeated: the member received no messages in that time either.
        nextTickNanos = Math.max(nextTickNanos + tickNanos, nowNanos);
        if (ticking) {
            heartbeats.beforeTick(nowNanos);
            raft.tick();
        } else if (candidate && waiting) {
            voterWriteTicks += writing ? 1 : -1;
        }
        if (++ticksSinceMark == OVERTAKE_TICKS) {
            overtaken = storage.lastIndex() < markedIndex && markedIndex <= hardState.commit();
            markedIndex = appendedIndex;
            ticksSinceMark = 0;
        }
        if (hardState.commit() > commitAtLastTick && !parts.log().isBehind()) {
            commitAtLastTick = hardState.commit();
            parts.log().writeCommit();
        }
        dropped.update(() -> raft.status().progress(), nowNanos);
        forwarded.expire(nowNanos);
        forwardedChanges.expire(nowNanos);
        parts.proposals().expire(nowNanos);
        parts.reads().expire(nowNanos);
        parts.control().expire(nowNanos);
        return 1;
    }

    /** Whether the other members have just committed, within a few ticks, what this one still writes. Any thread. */
    public boolean isOvertaken() {
        return overtaken;
    }

    /** A new role must be published first, because that is how proposers learn that a leadership has ended. */
    private boolean mayPropose() {
        SoftState now = raft.softState();
        boolean published = now.leader() == softState.leader() && now.role() == softState.role();
        return published && raft.acceptsProposals() && !isBehind() && !followsRemovedLeader();
    }

    private int proposeForwarded(long nowNanos) {
        // The core drops only malformed ones, as etcd's does.
        int work = !forwarded.isEmpty() && mayPropose() ? forwarded.drainTo(this::stepForwarded, nowNanos) : 0;
        if (!forwardedChanges.isEmpty() && mayPropose() && !raft.isApplyingConfChange()) {
            work += forwardedChanges.drainTo(raft::step, nowNanos);
        }
        return work;
    }

    private void stepForwarded(Message proposal) {
        raft.step(softState.role() == RaftRole.LEADER ? logins.admit(proposal) : proposal);
    }

    private int propose(long nowNanos) {
        if (!mayPropose()) {
            return 0;
        }
        int work = proposeForwarded(nowNanos);
        ConfChange change;
        while (!raft.isApplyingConfChange() && (change = parts.control().takeChange(nowNanos)) != null) {
            requireAccepted(raft.proposeConfChange(change));
            work++;
        }
        if (!parts.proposals().hasQueued()) {
            return work;
        }
        List<ByteString> batch = parts.proposals().take(limits.roundProposalsMax(), limits.roundBytesMax(), nowNanos);
        if (softState.role() == RaftRole.LEADER) {
            batch.replaceAll(logins::admit);
        }
        if (!batch.isEmpty()) {
            requireAccepted(raft.propose(batch));
        }
        return work + batch.size();
    }

    private static void requireAccepted(StepOutcome outcome) {
        if (outcome != StepOutcome.ACCEPTED) {
            throw new IllegalStateException("a core that accepts proposals has refused one: " + outcome);
        }
    }

    private int read(long nowNanos) {
        if (softState.leader() == 0) {
            return 0;
        }
        ByteString context = parts.reads().roundToAsk(nowNanos);
        if (context == null) {
            return 0;
        }
        raft.readIndex(context);
        return 1;
    }

    private void distribute(Ready ready, long nowNanos) {
        if (ready.softState() != null) {
            changeRole(ready.softState(), nowNanos);
        }
        if (!ready.hardState().isEmpty()) {
            hardState = ready.hardState();
            parts.status().hardState(hardState.term(), hardState.commit());
            publishSolo();
        }
        if (!ready.snapshot().isEmpty()) {
            restoredTo = ready.snapshot().metadata().index();
            confState = ready.snapshot().metadata().confState();
            publishConfiguration();
        }
        for (ReadState read : ready.readStates()) {
            parts.reads().granted(read.requestContext(), read.index());
        }
        if (softState.role() == RaftRole.LEADER) {
            if (ready.storageAppend() != null
                    && !ready.storageAppend().entries().isEmpty()) {
                parts.revocations().appended(ready.storageAppend().entries());
                logins.appended(lastIndex(ready.storageAppend()));
            }
            FailPoint.RAFT_BEFORE_LEADER_SEND.hit();
        }
        if (!ready.messages().isEmpty()) {
            parts.peers().send(ready.messages());
        }
        if (ready.storageAppend() != null) {
            persist(ready.storageAppend(), ready.mustSync());
        }
        if (ready.storageApply() != null) {
            parts.apply().submit(ready.storageApply());
        }
    }

    /** Passes an append to the log, unless it has nothing to sync and no earlier append to wait for. */
    private void persist(Message append, boolean mustSync) {
        if (mustSync || append.snapshot() != null || pendingAppends > 0 || !unreported.isEmpty()) {
            pendingAppends++;
            appendedIndex = append.entries().isEmpty() ? appendedIndex : lastIndex(append);
            parts.log().append(append);
            return;
        }
        parts.log().advanceCommit(hardState.commit());
        if (!onlyConfirmsCommit(append)) {
            respond(append);
        }
    }

    /**
     * Whether the only response to a new commit index repeats the last acknowledgement, which tells the leader nothing.
     * If that one was lost, the leader asks again after a heartbeat, with the same commit index.
     */
    private boolean onlyConfirmsCommit(Message append) {
        Message last = lastAcknowledgement;
        if (last == null || append.commit() == 0 || append.responses().size() != 1) {
            return false;
        }
        Message response = append.responses().getFirst();
        return isAcknowledgement(response)
                && response.to() == last.to()
                && response.term() == last.term()
                && response.index() == last.index();
    }

    private static boolean isAcknowledgement(Message message) {
        return message.type() == MessageType.APP_RESP && !message.reject();
    }

    private static long lastIndex(Message batch) {
        return batch.entries().getLast().index();
    }

    private void respond(Message work) {
        FailPoint.RAFT_BEFORE_ADVANCE.hit();
        List<Message> toPeers = new ArrayList<>();
        for (Message response : work.responses()) {
            if (response.to() == memberId) {
                raft.step(response);
            } else {
                toPeers.add(response);
                if (isAcknowledgement(response)) {
                    lastAcknowledgement = response;
                }
            }
        }
        if (!toPeers.isEmpty()) {
            if (softState.role() != RaftRole.LEADER) {
                FailPoint.RAFT_BEFORE_FOLLOWER_SEND.hit();
            }
            parts.peers().send(toPeers);
        }
    }

    private void changeRole(SoftState next, long nowNanos) {
        boolean leaderChanged = next.leader() != softState.leader();
        softState = next;
        if (next.role() == RaftRole.LEADER) {
            logins.elected();
        }
        parts.status().leader(next.leader());
        publishSolo();
        if (leaderChanged) {
            parts.reads().leaderChanged();
        }
        parts.roles()
                .onRole(next.role(), next.leader(), raft.status().hardState().term());
    }

    private void publishConfiguration() {
        parts.status().learner(confState.learners().contains(memberId));
        parts.status().alone(hasNobodyElse());
        publishSolo();
    }

    private void publishSolo() {
        // A learner may be a replica, which acknowledges an entry when it has applied it, possibly before this member.
        boolean solo = softState.role() == RaftRole.LEADER
                && hasNobodyElse()
                && parts.apply().appliedIndex() >= committedAtChange
                && hasAppliedInTerm();
        parts.status().soloLeader(solo);
    }

    private boolean hasNobodyElse() {
        int members = confState.voters().size() + confState.learners().size();
        return members == 0 || members == 1 && isSolo();
    }

    private boolean isSolo() {
        return confState.voters().size() == 1
                && confState.voters().contains(memberId)
                && confState.votersOutgoing().isEmpty();
    }

    private boolean hasAppliedInTerm() {
        long applied = parts.apply().appliedIndex();
        try {
            return storage.lastIndex() >= applied && storage.term(applied) == hardState.term();
        } catch (StorageException e) {
            return false;
        }
    }
}
