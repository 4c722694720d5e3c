package dev.cairn.raft;

import com.google.protobuf.ByteString;
import dev.cairn.raft.membership.Configuration;
import dev.cairn.raft.message.ConfChangeFormat;
import dev.cairn.raft.message.ConfChangeV2;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.EntryType;
import dev.cairn.raft.message.IdSet;
import dev.cairn.raft.message.Message;
import dev.cairn.raft.message.MessageType;
import dev.cairn.raft.progress.Progress;
import dev.cairn.raft.progress.ProgressTracker;
import dev.cairn.raft.progress.ReplicationState;
import dev.cairn.raft.quorum.Vote;
import dev.cairn.raft.quorum.VoteResult;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Leads one term: appends proposals, replicates and commits them, grants reads and transfers leadership. */
final class LeaderRole implements Role {
    private final long term;
    private final ProgressTracker tracker;
    private final Replicator replicator;
    private final PendingReads reads;

    /**
     * No membership change may be proposed until this index is applied. It is the index of the last proposed change. At
     * the start of the term it is the last index of the log, because the log of a new leader may contain an unapplied
     * change.
     */
    private long pendingConfIndex;

    private long transferee = Message.NONE;
    private int heartbeatElapsedTicks;

    /**
     * Payload bytes that are proposed and not yet reported as applied. An estimate that starts at zero in each term.
     */
    private long uncommittedBytes;

    /** Starts to lead: all members are probed from the end of the log on. Only the leader's own progress is known. */
    LeaderRole(RaftMachine machine) {
        RaftConfig config = machine.config();
        this.term = machine.term();
        this.reads = new PendingReads(config.maxPendingReads());
        this.tracker = new ProgressTracker(config.maxInflightMessages(), config.maxInflightBytes());
        this.replicator = new Replicator(config, term, machine.log(), machine.outbox(), machine.eventLog(), tracker);
        long lastIndex = machine.log().lastIndex();
        this.pendingConfIndex = lastIndex;
        tracker.reconfigure(machine.configuration(), IdSet.EMPTY, lastIndex + 1, false);
        Progress self = tracker.get(machine.id());
        if (self == null) {
            throw new IllegalStateException("leader is not in configuration " + machine.configuration());
        }
        // The node's vote for itself was written after these entries, so they are durable.
        self.maybeUpdate(lastIndex);
        self.becomeReplicate();
        self.recentActive(true);
    }

    @Override
    public RaftRole kind() {
        return RaftRole.LEADER;
    }

    ProgressTracker tracker() {
        return tracker;
    }

    long transferee() {
        return transferee;
    }

    // Time.

    @Override
    public void tick(RaftMachine machine) {
        heartbeatElapsedTicks++;
        if (machine.advanceLeaderTimer()) {
            if (machine.config().checkQuorum() && !checkQuorum(machine)) {
                return;
            }
            // A transfer that has not completed within an election timeout is aborted, so that proposals are accepted
            // again.
            transferee = Message.NONE;
        }
        if (heartbeatElapsedTicks >= machine.config().heartbeatTicks()) {
            heartbeatElapsedTicks = 0;
            broadcastHeartbeat(machine);
        }
    }

    /** Steps down if no quorum has been active since the last check. Returns whether this node still leads. */
    private boolean checkQuorum(RaftMachine machine) {
        boolean active = tracker.isQuorumActive();
        tracker.forEach((id, progress) -> progress.recentActive(id == machine.id()));
        if (!active) {
            machine.eventLog().quorumLost();
            machine.becomeFollower(term, Message.NONE);
        }
        return active;
    }

    // Messages.

    @Override
    public StepOutcome step(RaftMachine machine, Message message) {
        return switch (message.type()) {
            case PROP -> propose(machine, message.entries());
            case READ_INDEX -> {
                readIndex(machine, message);
                yield StepOutcome.ACCEPTED;
            }
            case APP_RESP, HEARTBEAT_RESP, TRANSFER_LEADER -> {
                Progress progress = tracker.get(message.from());
                if (progress == null) {
                    machine.eventLog().noProgress(message.from());
                } else {
                    stepFromMember(machine, message, progress);
                }
                yield StepOutcome.ACCEPTED;
            }
            case HUP,
                    BEAT,
                    APP,
                    VOTE,
                    VOTE_RESP,
                    SNAP,
                    HEARTBEAT,
                    UNREACHABLE,
                    SNAP_STATUS,
                    CHECK_QUORUM,
                    TIMEOUT_NOW,
                    READ_INDEX_RESP,
                    PRE_VOTE,
                    PRE_VOTE_RESP,
                    STORAGE_APPEND,
                    STORAGE_APPEND_RESP,
                    STORAGE_APPLY,
                    STORAGE_APPLY_RESP,
                    FORGET_LEADER -> StepOutcome.ACCEPTED;
        };
    }

    private void stepFromMember(RaftMachine machine, Message message, Progress progress) {
        switch (message.type()) {
            case APP_RESP -> {
                progress.recentActive(true);
                if (message.reject()) {
                    appendRefused(machine, message, progress);
                } else {
                    appendAccepted(machine, message, progress);
                }
            }
            case HEARTBEAT_RESP -> onHeartbeatResponse(machine, message, progress);
            default -> transferTo(machine, message.from(), progress);
        }
    }

    // Proposals.

    /** Whether {@link #propose} passes its checks of this node's state. */
    boolean acceptsProposals(RaftMachine machine) {
        return tracker.get(machine.id()) != null && transferee == Message.NONE;
    }

    /** See {@link RaftNode#isApplyingConfChange}. */
    boolean isApplyingConfChange(RaftMachine machine) {
        return machine.log().applied() < pendingConfIndex
                && pendingConfIndex <= machine.log().committed();
    }

    private StepOutcome propose(RaftMachine machine, List<Entry> proposed) {
        if (tracker.get(machine.id()) == null) {
            // This node has been removed, but leads until another member takes over. It must not append to a log of
            // which it is not a member.
            return StepOutcome.PROPOSAL_DROPPED;
        }
        if (transferee != Message.NONE) {
            machine.eventLog().proposalDuringTransfer(term, transferee);
            return StepOutcome.PROPOSAL_DROPPED;
        }
        long nextIndex = machine.log().lastIndex() + 1;
        long confIndex = pendingConfIndex;
        List<Entry> entries = new ArrayList<>(proposed.size());
        for (Entry entry : proposed) {
            long index = nextIndex + entries.size();
            Entry taken = entry;
            if (entry.type() != EntryType.NORMAL) {
                ConfChangeV2 change;
                try {
                    change = ConfChangeFormat.decode(entry);
                } catch (IllegalArgumentException e) {
                    machine.eventLog().malformedConfChange(String.valueOf(e.getMessage()));
                    return StepOutcome.PROPOSAL_DROPPED;
                }
                String refusal = refusal(machine, change, confIndex);
                if (refusal != null && !machine.config().disableConfChangeValidation()) {
                    machine.eventLog().ignoresConfChange(change, machine.configuration(), refusal);
                    taken = Entry.proposal(ByteString.EMPTY);
                } else {
                    confIndex = index;
                }
            }
            entries.add(taken.at(term, index));
        }
        if (!append(machine, entries)) {
            return StepOutcome.PROPOSAL_DROPPED;
        }
        pendingConfIndex = confIndex;
        replicator.broadcastAppend();
        return StepOutcome.ACCEPTED;
    }

    /** The reason why a membership change cannot be proposed now, or null if it can. */
    private static @Nullable String refusal(RaftMachine machine, ConfChangeV2 change, long pendingConfIndex) {
        boolean leaves = change.changes().isEmpty();
        boolean joint = machine.configuration().isJoint();
        long applied = machine.log().applied();
        if (pendingConfIndex > applied) {
            return "possible unapplied conf change at index " + pendingConfIndex + " (applied to " + applied + ")";
        }
        if (joint && !leaves) {
            return "must transition out of joint config first";
        }
        if (!joint && leaves) {
            return "not in joint state; refusing empty conf change";
        }
        return null;
    }

    /**
     * Starts the term with an empty entry, so that entries of earlier terms can be committed (section 5.4.2 of the Raft
     * paper).
     */
    void appendEmpty(RaftMachine machine) {
        long index = machine.log().lastIndex() + 1;
        Entry empty = Entry.proposal(ByteString.EMPTY).at(term, index);
        if (!append(machine, List.of(empty))) {
            throw new IllegalStateException("empty entry was dropped");
        }
    }

    private boolean append(RaftMachine machine, List<Entry> entries) {
        long bytes = Entry.payloadBytes(entries);
        // The first proposal is accepted regardless of its size. Entries without payload are always accepted, because
        // progress depends on them: they start a term or leave a joint configuration.
        if (uncommittedBytes > 0
                && bytes > 0
                && uncommittedBytes + bytes > machine.config().maxUncommittedEntriesSize()) {
            machine.eventLog().tooMuchUncommitted();
            return false;
        }
        uncommittedBytes += bytes;
        machine.log().append(entries);
        // The leader's own log is part of the quorum. Like other members, it acknowledges entries once they are
        // durable.
        machine.outbox()
                .add(Message.builder(MessageType.APP_RESP)
                        .to(machine.id())
                        .from(machine.id())
                        .term(term)
                        .index(entries.get(entries.size() - 1).index())
                        .build());
        return true;
    }

    /** Subtracts the payload of applied entries from the uncommitted bytes. */
    void reduceUncommitted(long bytes) {
        uncommittedBytes = Math.max(0, uncommittedBytes - bytes);
    }

    // Replication.

    void broadcastAppend() {
        replicator.broadcastAppend();
    }

    private void appendRefused(RaftMachine machine, Message response, Progress progress) {
        machine.eventLog().appendRefused(response);
        long hint = response.rejectHint();
        if (response.logTerm() > 0) {
            // The member has an entry of term logTerm at the hint, and before it no entry of a higher term. Entries of
            // a higher term in this log therefore cannot match, and one round trip can skip a whole term here, too.
            hint = machine.log().findConflictByTerm(hint, response.logTerm()).index();
            while (machine.config().dropped().term(hint) > response.logTerm()) {
                hint--;
            }
        }
        if (progress.maybeDecrementTo(response.index(), hint)) {
            machine.eventLog().progressDecreased(response.from(), progress);
            if (progress.state() instanceof ReplicationState.Replicate) {
                progress.becomeProbe();
            }
            replicator.sendAppend(response.from(), progress);
        }
    }

    private void appendAccepted(RaftMachine machine, Message response, Progress progress) {
        long from = response.from();
        boolean matchAdvanced = progress.maybeUpdate(response.index());
        // A response that only confirms the known match index still ends probing.
        if (!matchAdvanced && !(progress.match() == response.index() && progress.isProbing())) {
            return;
        }
        if (progress.isProbing()) {
            progress.becomeReplicate();
        } else if (progress.state() instanceof ReplicationState.Snapshotting) {
            if (progress.match() + 1 >= machine.log().firstIndex()) {
                // It does not matter whether the member restored the snapshot that was sent: this log continues from
                // its match index.
                machine.eventLog().snapshotOvertaken(from, progress);
                progress.becomeProbe();
                progress.becomeReplicate();
            }
        } else {
            progress.freeInflightsUpTo(response.index());
        }

        boolean self = from == machine.id();
        if (maybeCommit(machine)) {
            releaseReadsBeforeFirstCommit(machine);
            replicator.broadcastAppend();
        } else if (!self && progress.canBumpCommit(machine.log().committed())) {
            // A heartbeat would also deliver the commit index, but later.
            replicator.sendAppend(from, progress);
        }
        if (!self) {
            replicator.sendEntriesWhilePossible(from, progress);
        }
        if (from == transferee && progress.match() == machine.log().lastIndex()) {
            machine.eventLog().transferAfterCatchUp(from);
            replicator.sendTimeoutNow(from);
        }
    }

    private boolean maybeCommit(RaftMachine machine) {
        return machine.log().maybeCommit(term, tracker.committedIndex());
    }

    private void onHeartbeatResponse(RaftMachine machine, Message response, Progress progress) {
        progress.recentActive(true);
        progress.unpause();
        // A member in probe state gets an append message even if it has all entries: its response ends probing.
        if (progress.match() < machine.log().lastIndex() || progress.isProbing()) {
            replicator.sendAppend(response.from(), progress);
        }
        confirm(machine, progress, machine.heartbeats().numberOf(response.context()));
    }

    /**
     * Called when the transport could not deliver a message to a member. Ends streaming, which would lose more
     * messages.
     */
    void unreachable(RaftMachine machine, long member) {
        Progress progress = tracker.get(member);
        if (progress == null) {
            machine.eventLog().noProgress(member);
            return;
        }
        if (progress.state() instanceof ReplicationState.Replicate) {
            progress.becomeProbe();
        }
        machine.eventLog().unreachable(member, progress);
    }

    /** Called when a read of dropped entries for a member has ended. */
    void droppedEntriesRead(long member) {
        Progress progress = tracker.get(member);
        if (progress != null && progress.state() instanceof ReplicationState.Replicate) {
            progress.unpause();
            replicator.sendEntriesWhilePossible(member, progress);
        }
    }

    /** Called when the transport has delivered a snapshot, or failed to. */
    void snapshotReported(RaftMachine machine, long member, boolean delivered) {
        Progress progress = tracker.get(member);
        if (progress == null) {
            machine.eventLog().noProgress(member);
            return;
        }
        if (!(progress.state() instanceof ReplicationState.Snapshotting)) {
            return;
        }
        if (delivered) {
            progress.becomeProbe();
            machine.eventLog().snapshotSucceeded(member, progress);
        } else {
            progress.becomeProbeAfterFailedSnapshot();
            machine.eventLog().snapshotFailed(member, progress);
        }
        // If delivered, wait for the member to accept it. If not, wait for a heartbeat response before the next
        // attempt.
        progress.pause();
    }

    // Membership.

    /** Called when the configuration has changed. Sends what the change makes possible. This node may step down. */
    void configurationChanged(RaftMachine machine, IdSet renewed) {
        Configuration configuration = machine.configuration();
        RaftLog log = machine.log();
        tracker.reconfigure(configuration, renewed, Math.max(log.lastIndex(), 1), true);
        if (!configuration.isVoter(machine.id())) {
            if (machine.config().stepDownOnRemoval()) {
                machine.becomeFollower(term, Message.NONE);
            }
            return;
        }
        if (maybeCommit(machine)) {
            // The quorum may have become smaller.
            replicator.broadcastAppend();
        } else {
            replicator.broadcastEntries();
        }
        if (transferee != Message.NONE && !configuration.isVoter(transferee)) {
            transferee = Message.NONE;
        }
    }

    /** Proposes to leave the joint configuration if that is automatic and the change that entered it is applied. */
    void maybeLeaveJoint(RaftMachine machine, long applied) {
        Configuration configuration = machine.configuration();
        if (!configuration.autoLeave() || applied < pendingConfIndex) {
            return;
        }
        Entry leave = new Entry(0, 0, EntryType.CONF_CHANGE_V2, ConfChangeFormat.encode(ConfChangeV2.LEAVE_JOINT));
        if (propose(machine, List.of(leave)) == StepOutcome.ACCEPTED) {
            machine.eventLog().leavesJoint(configuration);
        } else {
            // Retried each time more entries are applied.
            machine.eventLog().doesNotLeaveJoint(configuration);
        }
    }

    // Leadership transfer.

    private void transferTo(RaftMachine machine, long member, Progress progress) {
        RaftEventLog eventLog = machine.eventLog();
        if (progress.isLearner()) {
            eventLog.transferToLearner(member);
            return;
        }
        if (transferee == member) {
            eventLog.transferAlreadyRunning(term, member);
            return;
        }
        if (transferee != Message.NONE) {
            eventLog.transferAborted(term, transferee);
            transferee = Message.NONE;
        }
        if (member == machine.id()) {
            eventLog.transferToSelf();
            return;
        }
        eventLog.transferStarts(term, member);
        // The transfer has one election timeout from now on.
        machine.restartElectionTimer();
        transferee = member;
        if (progress.match() == machine.log().lastIndex()) {
            replicator.sendTimeoutNow(member);
            eventLog.transferImmediate(member);
        } else {
            replicator.sendAppend(member, progress);
        }
    }

    // Reads.

    private void readIndex(RaftMachine machine, Message request) {
        if (request.entries().size() != 1) {
            machine.eventLog().malformedReadIndex(request);
            return;
        }
        // A single voter also waits, although it needs no confirmation: after a power failure its commit index may be
        // lower than what it has acknowledged, until it commits the first entry of the new term.
        if (machine.hasCommittedInTerm()) {
            startRead(machine, request);
        } else if (!reads.addBeforeFirstCommit(request)) {
            machine.eventLog().readsFull();
        }
    }

    private void releaseReadsBeforeFirstCommit(RaftMachine machine) {
        // Called only after a commit in the current term.
        for (Message request : reads.takeBeforeFirstCommit()) {
            startRead(machine, request);
        }
    }

    private void startRead(RaftMachine machine, Message request) {
        long committed = machine.log().committed();
        Configuration configuration = machine.configuration();
        if (configuration.isSingleton() && configuration.isVoter(machine.id())) {
            // There is no other voter to ask. If the only voter is another member, it has removed this leader and may
            // already lead, so this shortcut does not apply.
            grant(machine, request, committed);
            return;
        }
        switch (machine.config().readOnlyOption()) {
            case SAFE -> {
                if (isConfirmedBySender(machine, request)) {
                    grant(machine, request, committed);
                } else if (reads.add(new PendingReads.Read(
                        request, committed, machine.heartbeats().next()))) {
                    broadcastHeartbeat(machine);
                } else {
                    machine.eventLog().readsFull();
                }
            }
            case LEASE_BASED -> grant(machine, request, committed);
        }
    }

    /**
     * Whether the sender was in this term after its read had begun, and is a quorum with this leader. No leader of a
     * later term had then been elected when the read began, which is all that heartbeats would prove.
     */
    private static boolean isConfirmedBySender(RaftMachine machine, Message request) {
        return request.logTerm() == machine.term()
                && machine.configuration()
                                .quorum()
                                .voteResult(voter ->
                                        voter == machine.id() || voter == request.from() ? Vote.GRANTED : Vote.MISSING)
                        == VoteResult.WON;
    }

    private void broadcastHeartbeat(RaftMachine machine) {
        long number = machine.heartbeats().next();
        replicator.broadcastHeartbeat(machine.heartbeats().send());
        Progress self = tracker.get(machine.id());
        if (self != null) {
            confirm(machine, self, number);
        }
    }

    /** Records that a member has responded to this heartbeat, and grants the reads that a quorum has now confirmed. */
    private void confirm(RaftMachine machine, Progress member, long heartbeat) {
        member.respondedTo(heartbeat);
        if (heartbeat <= machine.heartbeats().confirmed()) {
            return;
        }
        machine.heartbeats().confirm(tracker.confirmedHeartbeat());
        PendingReads.Read read;
        while ((read = reads.takeConfirmedBy(machine.heartbeats().confirmed())) != null) {
            grant(machine, read.request(), read.index());
        }
    }

    private void grant(RaftMachine machine, Message request, long index) {
        if (request.from() == Message.NONE || request.from() == machine.id()) {
            machine.grantRead(index, request.entries().get(0).data());
        } else {
            replicator.sendReadIndex(request, index);
        }
    }

    void checkInvariants(RaftMachine machine) {
        IdSet members = machine.configuration().members();
        if (tracker.members().size() != members.size()) {
            throw new IllegalStateException(
                    "progress tracked for " + tracker.members().keySet() + ", members are " + members);
        }
        tracker.forEach((id, progress) -> {
            if (!members.contains(id)) {
                throw new IllegalStateException(
                        "progress tracked for " + Long.toHexString(id) + ", members are " + members);
            }
            progress.checkInvariants();
            if (progress.match() > machine.log().lastIndex()) {
                throw new IllegalStateException("match " + progress.match() + " of " + Long.toHexString(id)
                        + " exceeds last index " + machine.log().lastIndex());
            }
        });
    }
}
