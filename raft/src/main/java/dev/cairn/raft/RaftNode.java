package dev.cairn.raft;

import com.google.protobuf.ByteString;
import dev.cairn.raft.message.ConfChange;
import dev.cairn.raft.message.ConfChangeFormat;
import dev.cairn.raft.message.ConfChangeV2;
import dev.cairn.raft.message.ConfState;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.EntryType;
import dev.cairn.raft.message.HardState;
import dev.cairn.raft.message.Message;
import dev.cairn.raft.message.MessageType;
import dev.cairn.raft.message.Snapshot;
import dev.cairn.raft.progress.Progress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A member of a Raft group: the entry point of the consensus core.
 *
 * <p>Confined to one thread. The node has no thread or timer of its own. Its owner calls {@link #tick} at regular
 * intervals and passes in the messages of other members and the requests of clients. After that, the owner checks for a
 * {@link Ready} and processes it. The same calls with the same random numbers have the same results.
 *
 * <pre>
 *   input    tick  step  propose  proposeConfChange  applyConfChange  readIndex  campaign  transferLeader
 *            forgetLeader  reportUnreachable  reportStopped  reportSnapshot
 *   output   hasReady  ready  advance
 *   inspect  status  softState  acceptsProposals  isApplyingConfChange  nextHeartbeat  confirmedHeartbeat
 *            checkInvariants
 * </pre>
 *
 * <p>{@link RaftConfig#asyncStorageWrites} selects one of two modes. In synchronous mode, each {@link Ready} is
 * processed completely and then confirmed by {@link #advance}. In asynchronous mode, {@code advance} is not used: the
 * messages to the local log and state machine carry the confirmations as responses, and several {@code Ready} may be in
 * progress at the same time.
 *
 * <p>Expected refusals are returned as a {@link StepOutcome}. An {@link IllegalStateException} means a violated
 * invariant or calls in the wrong order; the node must not be used after it.
 */
public final class RaftNode {
    private final RaftConfig config;
    private final RaftMachine machine;

    private SoftState previousSoftState;
    private HardState previousHardState;

    /** Synchronous mode only: the messages that {@link #advance} passes to the machine. */
    private List<Message> stepsOnAdvance = List.of();

    private boolean advanceDue;

    /**
     * Creates a node that continues from the state in its storage.
     *
     * @throws IllegalStateException if hard state, log and membership in the storage are inconsistent
     */
    public RaftNode(RaftConfig config) {
        this.config = config;
        this.machine = new RaftMachine(config);
        this.previousSoftState = machine.softState();
        this.previousHardState = machine.hardState();
    }

    // Input.

    /** Advances the time by one tick, the unit of {@code electionTicks} and {@code heartbeatTicks}. */
    public void tick() {
        machine.tick();
    }

    /** Starts an election now. Does nothing on a leader, or on a node that may not become one. */
    public void campaign() {
        machine.campaign();
    }

    /**
     * Proposes entries, which are appended in order and without others between them. Either all of them are dropped, or
     * none; see {@link StepOutcome#PROPOSAL_DROPPED}. A follower forwards them to its leader.
     *
     * <p>An accepted proposal is not necessarily committed: it can be lost in transit or with the leader.
     */
    public StepOutcome propose(List<ByteString> batch) {
        List<Entry> entries = new ArrayList<>(batch.size());
        for (ByteString data : batch) {
            entries.add(Entry.proposal(data));
        }
        return proposeEntries(entries);
    }

    /** Proposes a membership change of one node. If the change is not possible now, an empty entry replaces it. */
    public StepOutcome proposeConfChange(ConfChange change) {
        return proposeEntries(List.of(new Entry(0, 0, EntryType.CONF_CHANGE, ConfChangeFormat.encode(change))));
    }

    /** Proposes a membership change of several nodes. If the change is not possible now, an empty entry replaces it. */
    public StepOutcome proposeConfChange(ConfChangeV2 change) {
        return proposeEntries(List.of(new Entry(0, 0, EntryType.CONF_CHANGE_V2, ConfChangeFormat.encode(change))));
    }

    private StepOutcome proposeEntries(List<Entry> entries) {
        if (entries.isEmpty()) {
            throw new IllegalArgumentException("empty proposal batch");
        }
        return machine.step(Message.builder(MessageType.PROP)
                .from(config.id())
                .entries(entries)
                .build());
    }

    /**
     * Applies a committed membership change. Must be called for each committed entry of these types, in the order of
     * the log. If the application refuses a change, it does not call this method, or calls it with node ids of zero.
     *
     * <p>In asynchronous mode, a snapshot may overtake entries that were handed out before it. This node has the
     * membership of the snapshot as soon as {@link #step} returns, so the changes among these entries must not be
     * applied again: take the {@link Ready} that a step produces before the next call, and skip changes up to the index
     * of its snapshot.
     *
     * @return the resulting membership, to be stored with snapshots
     */
    public ConfState applyConfChange(ConfChangeV2 change) {
        return machine.applyConfChange(change);
    }

    /**
     * Processes a message from another member, or from this node's log or state machine.
     *
     * @return the outcome; messages that are only outdated count as accepted
     */
    public StepOutcome step(Message message) {
        boolean fromLocalTarget = Message.isLocalTarget(message.from());
        if (message.type().isLocal() && !fromLocalTarget) {
            return StepOutcome.LOCAL_MESSAGE_REFUSED;
        }
        if (message.type().isResponse()
                && !fromLocalTarget
                && !machine.configuration().isMember(message.from())) {
            return StepOutcome.PEER_NOT_FOUND;
        }
        if (message.type() == MessageType.PROP && message.entries().isEmpty()) {
            return StepOutcome.PROPOSAL_DROPPED;
        }
        return machine.step(message);
    }

    /**
     * Requests an index at which a linearizable read may be served. The response is a {@link ReadState} with the same
     * context. There may be no response, because there is no leader or a message is lost. The caller must then retry
     * with another context.
     *
     * @param requestContext identifies the read; not empty, and unique among the members of the group
     */
    public void readIndex(ByteString requestContext) {
        if (requestContext.isEmpty()) {
            throw new IllegalArgumentException("empty request context");
        }
        // No sender is set: the node that forwards the request enters itself.
        accepted(machine.step(Message.builder(MessageType.READ_INDEX)
                .entries(List.of(Entry.proposal(requestContext)))
                .build()));
    }

    /**
     * Asks the leader to transfer leadership to another member. The transfer is aborted if it does not complete within
     * an election timeout.
     */
    public void transferLeader(long leader, long transferee) {
        accepted(machine.step(Message.builder(MessageType.TRANSFER_LEADER)
                .from(transferee)
                .to(leader)
                .build()));
    }

    /**
     * Forgets the leader but stays in its term, so that this follower may vote although it has recently received
     * messages from the leader. For callers that have better information than the election timeout. Does nothing with
     * lease-based reads.
     */
    public void forgetLeader() {
        accepted(machine.step(Message.builder(MessageType.FORGET_LEADER).build()));
    }

    /** Reports that the last message to a member could not be delivered. */
    public void reportUnreachable(long member) {
        if (machine.role() instanceof LeaderRole leading) {
            leading.unreachable(machine, member);
        }
    }

    /**
     * Reports that the process of a member has stopped, as far as the caller can see. If this node followed that
     * member, an election starts within a few ticks instead of after an election timeout. Has an effect only if
     * pre-vote is enabled and the leader numbers its heartbeats. A wrong report is therefore harmless: a leader that is
     * alive stays leader.
     */
    public void reportStopped(long member) {
        if (machine.role() instanceof FollowerRole following) {
            following.gone(machine, member);
        }
    }

    /**
     * Reports whether a snapshot was delivered. Must be called for each snapshot message: until then, the member gets
     * no entries.
     */
    public void reportSnapshot(long member, boolean delivered) {
        if (machine.role() instanceof LeaderRole leading) {
            leading.snapshotReported(machine, member, delivered);
        }
    }

    /** Reports that the read which {@link DroppedEntries#take} has begun for a member has ended, in any way. */
    public void droppedEntriesRead(long member) {
        if (machine.role() instanceof LeaderRole leading) {
            leading.droppedEntriesRead(member);
        }
    }

    private static void accepted(StepOutcome outcome) {
        if (outcome != StepOutcome.ACCEPTED) {
            throw new IllegalStateException("unexpected outcome " + outcome);
        }
    }

    // Output.

    /** Whether {@link #ready} has anything to return. */
    public boolean hasReady() {
        return !machine.isIn(previousSoftState)
                || !machine.isIn(previousHardState)
                || machine.log().nextUnstableSnapshot() != null
                || !machine.outbox().isEmpty()
                || machine.log().hasNextUnstableEntries()
                || machine.log().hasNextCommittedEntries(mayApplyUnstable())
                || !machine.readStates().isEmpty();
    }

    /**
     * Takes everything that has been collected since the last call. The caller must process all of it, because it is
     * not returned again.
     *
     * @throws IllegalStateException in synchronous mode, if the previous {@code Ready} has not been confirmed
     */
    public Ready ready() {
        if (advanceDue) {
            throw new IllegalStateException("ready called twice without advance");
        }
        RaftLog log = machine.log();
        SoftState soft = machine.softState();
        HardState hard = machine.hardState();
        List<Entry> entries = log.nextUnstableEntries();
        List<Entry> committed = log.nextCommittedEntries(mayApplyUnstable());
        Snapshot unstableSnapshot = log.nextUnstableSnapshot();
        HardState changedHard = machine.isIn(previousHardState) ? HardState.EMPTY : hard;
        Snapshot snapshot = unstableSnapshot == null ? Snapshot.EMPTY : unstableSnapshot;
        boolean mustSync = !entries.isEmpty()
                || hard.vote() != previousHardState.vote()
                || hard.term() != previousHardState.term();
        List<Message> afterAppend = machine.outbox().afterAppend();

        Message storageAppend = null;
        Message storageApply = null;
        List<Message> toOthersAfterAppend = List.of();
        if (config.asyncStorageWrites()) {
            storageAppend = storageAppend(entries, changedHard, snapshot, afterAppend);
            storageApply = committed.isEmpty() ? null : storageApply(committed);
        } else {
            toOthersAfterAppend = new ArrayList<>();
            List<Message> steps = new ArrayList<>();
            for (Message message : afterAppend) {
                (message.to() == config.id() ? steps : toOthersAfterAppend).add(message);
            }
            Message durable = appendDone(snapshot);
            if (durable != null) {
                steps.add(durable);
            }
            if (!committed.isEmpty()) {
                steps.add(applyDone(committed));
            }
            stepsOnAdvance = steps;
            advanceDue = true;
        }
        Ready ready = new Ready(
                machine.isIn(previousSoftState) ? null : soft,
                changedHard,
                List.copyOf(machine.readStates()),
                entries,
                snapshot,
                committed,
                List.copyOf(machine.outbox().immediate()),
                List.copyOf(toOthersAfterAppend),
                storageAppend,
                storageApply,
                mustSync);

        previousSoftState = soft;
        previousHardState = hard;
        machine.clearReadStates();
        machine.outbox().clear();
        log.acceptUnstable();
        if (!committed.isEmpty()) {
            log.acceptApplying(
                    committed.get(committed.size() - 1).index(), Entry.encodedBytes(committed), mayApplyUnstable());
        }
        return ready;
    }

    /**
     * Synchronous mode: confirms that the last {@link Ready} is persisted and its committed entries are applied.
     *
     * @throws IllegalStateException in asynchronous mode
     */
    public void advance() {
        if (config.asyncStorageWrites()) {
            throw new IllegalStateException("advance must not be called when using asyncStorageWrites");
        }
        List<Message> steps = stepsOnAdvance;
        stepsOnAdvance = List.of();
        advanceDue = false;
        for (Message message : steps) {
            accepted(machine.step(message));
        }
    }

    /**
     * In synchronous mode, a {@code Ready} is persisted before its committed entries are applied, so an entry may be in
     * both lists. In asynchronous mode, log and state machine work independently, so an entry is handed out for
     * applying only after the log has stored it.
     */
    private boolean mayApplyUnstable() {
        return !config.asyncStorageWrites();
    }

    private @Nullable Message storageAppend(
            List<Entry> entries, HardState changedHard, Snapshot snapshot, List<Message> afterAppend) {
        if (entries.isEmpty() && changedHard.isEmpty() && snapshot.isEmpty() && afterAppend.isEmpty()) {
            return null;
        }
        List<Message> responses = new ArrayList<>(afterAppend);
        // Must be last: the node's own append response is then processed while the entries are still unstable.
        Message done = appendDone(snapshot);
        if (done != null) {
            responses.add(done);
        }
        return Message.builder(MessageType.STORAGE_APPEND)
                .to(Message.LOCAL_APPEND_THREAD)
                .from(config.id())
                .term(changedHard.term())
                .vote(changedHard.vote())
                .commit(changedHard.commit())
                .entries(entries)
                .snapshot(snapshot.isEmpty() ? null : snapshot)
                .responses(responses)
                .build();
    }

    /**
     * The response that reports everything handed out so far as durable, or null if there is nothing to report.
     *
     * <p>It contains the term and index of the last entry of the whole log, even if this append has no entries. A
     * report of an older term is ignored (see {@link Unstable#stableTo}), so the first append of each term must repeat
     * it for entries that were handed out earlier.
     */
    private @Nullable Message appendDone(Snapshot snapshot) {
        boolean hasEntries = machine.log().hasUnstableEntries();
        if (!hasEntries && snapshot.isEmpty()) {
            return null;
        }
        Message.Builder done = Message.builder(MessageType.STORAGE_APPEND_RESP)
                .to(config.id())
                .from(Message.LOCAL_APPEND_THREAD)
                .term(machine.term());
        if (hasEntries) {
            LogPosition last = machine.log().last();
            done.log(last.term(), last.index());
        }
        return done.snapshot(snapshot.isEmpty() ? null : snapshot).build();
    }

    private Message storageApply(List<Entry> committed) {
        return Message.builder(MessageType.STORAGE_APPLY)
                .to(Message.LOCAL_APPLY_THREAD)
                .from(config.id())
                .entries(committed)
                .responses(List.of(applyDone(committed)))
                .build();
    }

    private Message applyDone(List<Entry> committed) {
        return Message.builder(MessageType.STORAGE_APPLY_RESP)
                .to(config.id())
                .from(Message.LOCAL_APPLY_THREAD)
                .entries(committed)
                .build();
    }

    // Inspection.

    /** The role and the leader, including a change that no {@link Ready} has reported yet. */
    public SoftState softState() {
        return machine.softState();
    }

    /**
     * Whether a well-formed proposal would be appended or forwarded now, unless it exceeds
     * {@link RaftConfig#maxUncommittedEntriesSize}.
     */
    public boolean acceptsProposals() {
        return machine.role() instanceof LeaderRole leading
                ? leading.acceptsProposals(machine)
                : machine.leader() != Message.NONE && !config.disableProposalForwarding();
    }

    /**
     * Whether this node leads, and may have committed a configuration change that it has not applied. It would ignore
     * another change now, although a follower may have applied the first one and told its client.
     */
    public boolean isApplyingConfChange() {
        return machine.role() instanceof LeaderRole leading && leading.isApplyingConfChange(machine);
    }

    /** The number that the next heartbeat of this node will have. The numbers increase from 1, across terms. */
    public long nextHeartbeat() {
        return machine.heartbeats().next();
    }

    /**
     * The number of the newest heartbeat to which a quorum has responded; 0 if there is none. When it was sent, no
     * leader of a later term than this node's had been elected.
     */
    public long confirmedHeartbeat() {
        return machine.heartbeats().confirmed();
    }

    /** The current status of the node. */
    public RaftStatus status() {
        SortedMap<Long, PeerProgress> progress = new TreeMap<>(Long::compareUnsigned);
        long transferee = Message.NONE;
        if (machine.role() instanceof LeaderRole leading) {
            for (var member : leading.tracker().members().entrySet()) {
                Progress known = member.getValue();
                progress.put(member.getKey(), PeerProgress.of(known));
            }
            transferee = leading.transferee();
        }
        return new RaftStatus(
                config.id(),
                machine.hardState(),
                machine.softState(),
                machine.log().applied(),
                machine.configuration().toConfState(),
                Collections.unmodifiableSortedMap(progress),
                transferee);
    }

    /**
     * Throws an {@link IllegalStateException} if the state is inconsistent. Takes time linear in the number of members.
     */
    public void checkInvariants() {
        machine.checkInvariants();
    }

    /** For the tests of this package. */
    RaftMachine machine() {
        return machine;
    }
}
