package dev.cairn.raft;

import com.google.protobuf.ByteString;
import dev.cairn.raft.membership.Configuration;
import dev.cairn.raft.membership.ConfigurationChanger;
import dev.cairn.raft.membership.ConfigurationException;
import dev.cairn.raft.message.ConfChangeFormat;
import dev.cairn.raft.message.ConfChangeSingle;
import dev.cairn.raft.message.ConfChangeTransition;
import dev.cairn.raft.message.ConfChangeType;
import dev.cairn.raft.message.ConfChangeV2;
import dev.cairn.raft.message.ConfState;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.EntryType;
import dev.cairn.raft.message.HardState;
import dev.cairn.raft.message.Message;
import dev.cairn.raft.message.MessageType;
import dev.cairn.raft.message.Snapshot;
import dev.cairn.raft.message.SnapshotMetadata;
import dev.cairn.raft.quorum.Vote;
import dev.cairn.raft.quorum.VoteResult;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;

/**
 * Simulates a whole group in one thread. The network loses, repeats and reorders messages and can be partitioned. Disks
 * lose data that was not synced. One seed determines everything: the options of the group, the events and their order.
 *
 * <p>A run has two phases. In the first phase, any fault can occur, and only safety is checked, after each event. In
 * the second phase there are no faults, and the group must elect a leader, commit a proposal and bring every member to
 * the same state.
 */
final class ClusterSimulation {
    /** How the members, their disks and the network advance in the first phase. */
    enum Pace {
        /** Each event is one small step of a random part. Steps interleave finely, but no part falls far behind. */
        EVEN,
        /**
         * After each event, all parts do their work, except those that are stalled. So the group commits and changes
         * its voters many times, while one disk or link stays behind. Storage writes are asynchronous, as in the server.
         */
        STALLS
    }

    /** The events of {@link Pace#STALLS}. */
    private enum Action {
        READ,
        CAMPAIGN,
        REPORT_STOPPED,
        COMPACT,
        RECONFIGURE,
        STALL_DISK,
        STALL_APPLY,
        HOLD_LINKS,
        PARTITION,
        POWER_CUT
    }

    /** The term of an entry that has been compacted. */
    static final long COMPACTED = -1;

    private static final int ELECTION_TICKS = 10;
    private static final int TRACE_EVENTS_MAX = 150;
    private static final int STEPS_PER_ACTION = 10;
    private static final int FLOW_ROUNDS_MAX = 20;

    /** More messages than any group needs until it is idle. */
    private static final int RECOVERY_MESSAGES_MAX = 200_000;

    private final long seed;
    private final Pace pace;
    private final SplittableRandom random;
    private final ClusterInvariants invariants = new ClusterInvariants();
    private final List<Member> members = new ArrayList<>();
    private final List<Message> network = new ArrayList<>();

    /** The messages that wait on the links, which outlive the processes at both ends. */
    private final List<Message> held = new ArrayList<>();

    private final Deque<Event> trace = new ArrayDeque<>();
    private boolean digesting;
    private long traceDigest;
    private final Map<String, Long> committedAtRequest = new TreeMap<>();

    // Chosen by the seed: many different groups find more errors than one group with all options enabled.
    private final boolean async;
    private final boolean preVote;
    private final boolean checkQuorum;
    private final boolean stepDownOnRemoval;
    private final boolean reconfigures;
    private final boolean compacts;
    private final int lossPercent;
    private final int repeatPercent;
    private final int crashPerMille;
    private final int partitionPerMille;
    private final long maxSizePerMessage;
    private final int maxInflightMessages;
    private final long maxCommittedSize;

    private boolean faults = true;
    private boolean asksEarly;
    private boolean trustsCommitIndex;

    /** The number of actions so far, which is the clock of stalls. */
    private int now;

    private int stallMax;
    private int entryCutPerMille;
    private int campaignCutPerMille;
    private int partitionedUntil;
    private int proposals;
    private int reads;
    private int recoveryMessages;
    /** The side of the partition on which each member is, one bit per member. */
    private long sideMask;

    private record Event(String what, Object detail) {
        @Override
        public String toString() {
            if (detail instanceof Message message) {
                return what + " " + ScenarioText.describe(message);
            }
            return detail instanceof Ready ready ? what + " " + ScenarioText.describe(ready) : what + " " + detail;
        }
    }

    private record AppendWork(Message message, boolean mustSync) {}

    private final class Member {
        private final long id;
        private final SimulatedDisk disk = new SimulatedDisk();
        private final Deque<AppendWork> appendWork = new ArrayDeque<>();
        private final Deque<Message> applyWork = new ArrayDeque<>();
        private RaftNode raft;
        private boolean running;
        private long appliedIndex;
        private long appliedTerm;
        private long digest;
        private ConfState confState = ConfState.EMPTY;
        private long commitSeen;
        private long termSeen;
        private int diskStalledUntil;
        private int applyStalledUntil;
        private int heldUntil;
        /** The members whose messages to this one are held, one bit per member. */
        private long heldMask;

        Member(long id, Snapshot start) {
            this.id = id;
            disk.write(start, List.of(), HardState.EMPTY);
            disk.sync();
            raft = start();
        }

        void restart() {
            raft = start();
        }

        private RaftNode start() {
            Snapshot snapshot = disk.visible().snapshot();
            loadStateMachine(snapshot);
            commitSeen = Math.max(snapshot.metadata().index(), 0);
            termSeen = disk.visible().initialState().hardState().term();
            running = true;
            return new RaftNode(RaftConfig.builder()
                    .id(id)
                    .electionTicks(ELECTION_TICKS)
                    .heartbeatTicks(2)
                    .storage(new SnapshotOnDemand(this))
                    .applied(snapshot.metadata().index())
                    .asyncStorageWrites(async)
                    .maxSizePerMessage(maxSizePerMessage)
                    .maxCommittedSizePerReady(maxCommittedSize)
                    .maxUncommittedEntriesSize(4096)
                    .maxInflightMessages(maxInflightMessages)
                    .checkQuorum(checkQuorum || protectsFromRemovedMembers())
                    .preVote(preVote || protectsFromRemovedMembers())
                    .stepDownOnRemoval(stepDownOnRemoval)
                    .randomBelow(random::nextInt)
                    .build());
        }

        void crash() {
            running = false;
            appendWork.clear();
            applyWork.clear();
            diskStalledUntil = 0;
            applyStalledUntil = 0;
            disk.crash(random.nextInt(disk.unsyncedWrites() + 1));
        }

        boolean canAppend() {
            return now >= diskStalledUntil && !appendWork.isEmpty();
        }

        boolean canApply() {
            return now >= applyStalledUntil && !applyWork.isEmpty();
        }

        private void loadStateMachine(Snapshot snapshot) {
            appliedIndex = snapshot.metadata().index();
            appliedTerm = snapshot.metadata().term();
            confState = snapshot.metadata().confState();
            digest = snapshot.data().isEmpty()
                    ? 0
                    : snapshot.data().asReadOnlyByteBuffer().getLong();
        }

        private Snapshot ownSnapshot() {
            byte[] data = ByteBuffer.allocate(Long.BYTES).putLong(digest).array();
            return new Snapshot(ByteString.copyFrom(data), new SnapshotMetadata(confState, appliedIndex, appliedTerm));
        }
    }

    /**
     * The storage of a node: its disk, and a snapshot of the state machine that is created when a follower needs it.
     */
    private record SnapshotOnDemand(Member member) implements RaftStorage {
        private MemoryRaftStorage log() {
            return member.disk.visible();
        }

        @Override
        public InitialState initialState() {
            return log().initialState();
        }

        @Override
        public List<Entry> entries(long low, long high, long bytesMax) throws StorageException {
            return log().entries(low, high, bytesMax);
        }

        @Override
        public long term(long index) throws StorageException {
            return log().term(index);
        }

        @Override
        public long firstIndex() {
            return log().firstIndex();
        }

        @Override
        public long lastIndex() {
            return log().lastIndex();
        }

        @Override
        public Snapshot snapshot() {
            // The snapshot on disk may be too old: a member that was added later would refuse it.
            return member.ownSnapshot();
        }
    }

    ClusterSimulation(long seed, Pace pace) {
        this.seed = seed;
        this.pace = pace;
        this.random = new SplittableRandom(seed);
        int size = random.nextBoolean() ? 3 : 5;
        async = random.nextBoolean() || pace == Pace.STALLS;
        preVote = random.nextBoolean();
        checkQuorum = random.nextBoolean();
        stepDownOnRemoval = random.nextBoolean();
        reconfigures = random.nextInt(3) == 0 || pace == Pace.STALLS && size > 3;
        compacts = random.nextBoolean();
        lossPercent = random.nextBoolean() ? 0 : random.nextInt(30);
        repeatPercent = random.nextBoolean() ? 0 : random.nextInt(20);
        crashPerMille = random.nextBoolean() ? 0 : random.nextInt(15);
        partitionPerMille = random.nextBoolean() ? 0 : random.nextInt(15);
        maxSizePerMessage = random.nextBoolean() ? RaftConfig.NO_LIMIT : random.nextInt(100);
        maxInflightMessages = random.nextBoolean() ? 256 : 1 + random.nextInt(3);
        maxCommittedSize = random.nextBoolean() ? RaftConfig.NO_LIMIT : 1 + random.nextInt(100);

        int initial = reconfigures ? 3 : size;
        long[] voters = new long[initial];
        for (int i = 0; i < initial; i++) {
            voters[i] = i + 1;
        }
        Snapshot start = new Snapshot(ByteString.EMPTY, new SnapshotMetadata(ConfState.ofVoters(voters), 1, 1));
        for (int i = 0; i < size; i++) {
            members.add(new Member(i + 1, i < initial ? start : Snapshot.EMPTY));
        }
    }

    /** Plants a bug: vote requests do not wait for the disk. */
    ClusterSimulation askingEarly() {
        asksEarly = true;
        return this;
    }

    /** Plants a bug: a member that is told to campaign looks for membership changes only up to its commit index. */
    ClusterSimulation trustingCommitIndex() {
        trustsCommitIndex = true;
        return this;
    }

    /** The last events. */
    String trace() {
        StringBuilder text = new StringBuilder();
        trace.forEach(event -> text.append(event).append('\n'));
        return text.toString();
    }

    /** Enables {@link #traceDigest}, which takes time. */
    ClusterSimulation digesting() {
        digesting = true;
        return this;
    }

    /** A digest of all events. */
    long traceDigest() {
        return traceDigest;
    }

    int proposals() {
        return proposals;
    }

    long committedIndex() {
        return invariants.committedIndex();
    }

    void run(int events) {
        if (pace == Pace.EVEN) {
            for (int i = 0; i < events; i++) {
                step();
            }
        } else {
            runWithStalls(events / STEPS_PER_ACTION);
        }
        recover();
    }

    private void note(String what) {
        note(what, "");
    }

    /** Records an event. It is converted to text only if that is needed. */
    private void note(String what, Object detail) {
        Event event = new Event(what, detail);
        if (digesting) {
            traceDigest = traceDigest * 31 + event.toString().hashCode();
        }
        trace.add(event);
        if (trace.size() > TRACE_EVENTS_MAX) {
            trace.remove();
        }
    }

    // The first phase.

    private void step() {
        Member member = members.get(random.nextInt(members.size()));
        int dice = random.nextInt(1000);
        if (dice < crashPerMille) {
            if (member.running) {
                note("crash " + member.id);
                member.crash();
            }
            return;
        }
        dice = random.nextInt(1000);
        if (dice < partitionPerMille) {
            sideMask = random.nextInt(3) == 0 ? 0 : random.nextLong();
            note("partition " + Long.toHexString(sideMask));
            return;
        }
        if (!member.running) {
            if (random.nextInt(20) == 0) {
                note("start " + member.id);
                member.restart();
            }
            return;
        }
        dice = random.nextInt(100);
        if (dice < 45) {
            deliverOne();
        } else if (dice < 65) {
            note("tick " + member.id);
            member.raft.tick();
        } else if (dice < 72) {
            propose(member);
        } else if (dice < 92) {
            work(member);
        } else if (dice < 94) {
            requestRead(member);
        } else if (dice < 95) {
            campaignOrTransfer(member);
        } else if (dice < 97) {
            if (compacts) {
                compact(member);
            }
        } else if (dice < 98) {
            if (reconfigures) {
                reconfigure(member);
            }
        } else if (dice < 99) {
            long other = 1 + random.nextInt(members.size());
            if (random.nextBoolean()) {
                note("unreachable for " + member.id);
                member.raft.reportUnreachable(other);
            } else {
                note("gone for " + member.id);
                member.raft.reportStopped(other);
            }
        } else {
            member.raft.forgetLeader();
        }
        observe(member);
    }

    private void runWithStalls(int count) {
        // Actions suppress each other, so each run prefers a few.
        List<Action> actions = new ArrayList<>();
        for (Action action : Action.values()) {
            boolean off = action == Action.COMPACT && !compacts || action == Action.RECONFIGURE && !reconfigures;
            actions.addAll(Collections.nCopies(off ? 0 : 1 << 2 * random.nextInt(3), action));
        }
        stallMax = 4 << random.nextInt(4);
        entryCutPerMille = 1 << 2 * random.nextInt(4);
        campaignCutPerMille = 100 * random.nextInt(6);
        int writePercent = 10 << random.nextInt(4);
        int ticksMax = 1 << random.nextInt(4);
        Member member = members.get(0);
        for (now = 0; now < count; now++) {
            member = random.nextBoolean() ? member : members.get(random.nextInt(members.size()));
            act(actions.get(random.nextInt(actions.size())), member);
            if (random.nextInt(100) < writePercent) {
                propose(anyLeaderOr(member));
            }
            for (int i = random.nextInt(ticksMax + 1); i > 0; i--) {
                members.forEach(each -> each.raft.tick());
            }
            members.forEach(this::observe);
            sideMask = now < partitionedUntil ? sideMask : 0;
            network.addAll(0, held.stream().filter(message -> !isHeld(message)).toList());
            held.removeIf(message -> !isHeld(message));
            flow(random.nextInt(4) == 0 ? random.nextInt(4) : FLOW_ROUNDS_MAX);
        }
    }

    private void act(Action action, Member member) {
        note(action.name(), member.id);
        switch (action) {
            case READ -> requestRead(member);
            case CAMPAIGN -> campaignOrTransfer(member);
            case REPORT_STOPPED -> members.forEach(each -> each.raft.reportStopped(member.id));
            case COMPACT -> compact(member);
            case RECONFIGURE -> {
                if (random.nextInt(4) == 0) {
                    reconfigure(anyLeaderOr(member));
                } else {
                    changeVoter(anyLeaderOr(member));
                }
            }
            case STALL_DISK -> member.diskStalledUntil = endOfStall();
            case STALL_APPLY -> member.applyStalledUntil = endOfStall();
            case HOLD_LINKS -> holdLinks(member);
            case PARTITION -> {
                sideMask = random.nextLong();
                partitionedUntil = endOfStall();
            }
            case POWER_CUT -> cutPower(member);
        }
    }

    private int endOfStall() {
        return now + 1 + random.nextInt(stallMax);
    }

    private void holdLinks(Member member) {
        member.heldMask = random.nextBoolean() ? -1 : random.nextLong();
        member.heldUntil = endOfStall();
    }

    private Member anyLeaderOr(Member other) {
        List<Member> leaders = members.stream()
                .filter(member -> member.raft.softState().role() == RaftRole.LEADER)
                .toList();
        return leaders.isEmpty() ? other : leaders.get(random.nextInt(leaders.size()));
    }

    /** Adds a voter, or removes one. */
    private void changeVoter(Member member) {
        long other = 1 + random.nextInt(members.size());
        ConfChangeType type =
                member.confState.voters().contains(other) ? ConfChangeType.REMOVE_NODE : ConfChangeType.ADD_NODE;
        note(type.name(), other);
        member.raft.proposeConfChange(new ConfChangeV2(
                ConfChangeTransition.of(0), List.of(new ConfChangeSingle(type, other)), ByteString.EMPTY));
    }

    /**
     * The power fails while the member writes all its pending appends, and it starts again. As in the server's log, one
     * hard state follows all entries, so a torn write can keep many entries without their term and commit index.
     */
    private void cutPower(Member member) {
        HardState last = HardState.EMPTY;
        for (AppendWork work : member.appendWork) {
            Message append = work.message();
            if (append.snapshot() != null) {
                break;
            }
            append.entries().forEach(entry -> member.disk.write(Snapshot.EMPTY, List.of(entry), HardState.EMPTY));
            last = append.term() == 0 ? last : new HardState(append.term(), append.vote(), append.commit());
        }
        member.disk.write(Snapshot.EMPTY, List.of(), last);
        note("power cut", member.id);
        member.crash();
        member.restart();
        // What is on its way to the old process reaches the new one, which may campaign before that.
        holdLinks(member);
        if (random.nextBoolean()) {
            campaign(member);
        }
    }

    private boolean isHeld(Message message) {
        Member to = members.get((int) message.to() - 1);
        return now < to.heldUntil && (to.heldMask >>> message.from() & 1) != 0;
    }

    /** The power fails mostly where it matters: in long writes, and in elections. */
    private boolean losesPower(Member member, Ready ready) {
        boolean campaigns = member.raft.softState().role() == RaftRole.CANDIDATE;
        int perMille = campaigns
                ? campaignCutPerMille
                : entryCutPerMille * ready.entries().size();
        return ready.mustSync() && random.nextInt(1000) < perMille;
    }

    /** Lets all parts work that are not stalled. In a round, each message makes one hop. */
    private void flow(int rounds) {
        for (int round = 0; round < rounds; round++) {
            for (int i = network.size(); i > 0; i--) {
                deliverOne();
            }
            for (Member member : members) {
                if (member.raft.hasReady() && losesPower(member, takeReady(member))) {
                    cutPower(member);
                }
                finish(member);
                observe(member);
            }
            if (network.isEmpty()) {
                return;
            }
        }
    }

    private void deliverOne() {
        if (network.isEmpty()) {
            return;
        }
        // Mostly in order, because no leader is elected in a network that never delivers in order.
        int at = random.nextInt(4) == 0 ? random.nextInt(network.size()) : 0;
        Message message = network.remove(at);
        Member to = members.get((int) message.to() - 1);
        if (isHeld(message)) {
            held.add(message);
            return;
        }
        if (faults && random.nextInt(100) < lossPercent || isCut(message) || !to.running) {
            note("lose", message);
            reportLostSnapshot(message);
            return;
        }
        if (faults && random.nextInt(100) < repeatPercent) {
            network.add(message);
        }
        note("deliver", message);
        to.raft.step(message);
        if (message.type() == MessageType.SNAP) {
            reportSnapshot(message, true);
        }
        observe(to);
    }

    private boolean isCut(Message message) {
        return faults && (sideMask >>> message.from() & 1) != (sideMask >>> message.to() & 1);
    }

    private void reportLostSnapshot(Message message) {
        if (message.type() == MessageType.SNAP) {
            reportSnapshot(message, false);
        }
    }

    private void reportSnapshot(Message message, boolean delivered) {
        Member from = members.get((int) message.from() - 1);
        if (from.running) {
            from.raft.reportSnapshot(message.to(), delivered);
        }
    }

    private void propose(Member member) {
        int count = 1 + random.nextInt(3);
        List<ByteString> batch = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            batch.add(ByteString.copyFromUtf8("p" + proposals++));
        }
        note("propose at " + member.id + ": " + member.raft.propose(batch));
    }

    private void requestRead(Member member) {
        String context = "r" + reads++;
        committedAtRequest.put(context, invariants.committedIndex());
        note("read " + context + " at " + member.id);
        member.raft.readIndex(ByteString.copyFromUtf8(context));
    }

    private void campaignOrTransfer(Member member) {
        long other = 1 + random.nextInt(members.size());
        if (random.nextBoolean()) {
            campaign(member);
        } else {
            note("transfer at " + member.id + " to " + other);
            member.raft.transferLeader(member.id, other);
        }
    }

    private void campaign(Member member) {
        note("campaign " + member.id);
        RaftMachine machine = member.raft.machine();
        if (!trustsCommitIndex) {
            member.raft.campaign();
        } else if (machine.role().kind() != RaftRole.LEADER
                && machine.isPromotable()
                && !machine.log().hasUnappliedConfChange()) {
            machine.campaign(preVote ? CampaignKind.PRE_ELECTION : CampaignKind.ELECTION);
        }
    }

    private void compact(Member member) {
        // Not beyond the end of the log in storage, nor beyond the applied index.
        MemoryRaftStorage log = member.disk.visible();
        if (member.appliedIndex > log.snapshot().metadata().index() && member.appliedIndex <= log.lastIndex()) {
            note("compact " + member.id + " to " + member.appliedIndex);
            member.disk.createSnapshot(member.ownSnapshot(), member.appliedIndex - random.nextInt(3));
        }
    }

    private void reconfigure(Member member) {
        List<ConfChangeSingle> changes = new ArrayList<>();
        int count = random.nextInt(3);
        for (int i = 0; i < count; i++) {
            ConfChangeType type = switch (random.nextInt(4)) {
                case 0 -> ConfChangeType.ADD_LEARNER_NODE;
                case 1 -> ConfChangeType.REMOVE_NODE;
                default -> ConfChangeType.ADD_NODE;
            };
            changes.add(new ConfChangeSingle(type, 1 + random.nextInt(members.size())));
        }
        ConfChangeTransition transition = ConfChangeTransition.of(random.nextInt(3));
        note("reconfigure at " + member.id + ": " + transition + " " + changes);
        member.raft.proposeConfChange(new ConfChangeV2(transition, changes, ByteString.EMPTY));
    }

    // Ready, disk and state machine.

    private void work(Member member) {
        if (!async) {
            if (member.raft.hasReady()) {
                workSynchronously(member);
            }
            return;
        }
        switch (random.nextInt(3)) {
            case 0 -> {
                if (member.raft.hasReady()) {
                    takeReady(member);
                }
            }
            case 1 -> append(member);
            default -> apply(member);
        }
    }

    private boolean crashesHere(Member member) {
        if (faults && pace == Pace.EVEN && crashPerMille > 0 && random.nextInt(50) == 0) {
            note("crash " + member.id + " during work");
            member.crash();
            return true;
        }
        return false;
    }

    private void workSynchronously(Member member) {
        Ready ready = member.raft.ready();
        note("ready " + member.id, ready);
        observeEntries(member, ready);
        observeReads(ready);
        network.addAll(ready.messages());
        if (crashesHere(member)) {
            return;
        }
        member.disk.write(ready.snapshot(), ready.entries(), ready.hardState());
        if (crashesHere(member)) {
            return;
        }
        if (ready.mustSync() || !ready.snapshot().isEmpty()) {
            member.disk.sync();
        }
        network.addAll(ready.messagesAfterAppend());
        if (crashesHere(member)) {
            return;
        }
        if (!ready.snapshot().isEmpty()) {
            member.loadStateMachine(ready.snapshot());
            invariants.applies(member.id, member.appliedIndex, member.digest);
        }
        applyEntries(member, ready.committedEntries());
        member.raft.advance();
    }

    private Ready takeReady(Member member) {
        Ready ready = asksEarly ? EarlyVoteRequests.in(member.raft.ready()) : member.raft.ready();
        note("ready " + member.id, ready);
        observeEntries(member, ready);
        observeReads(ready);
        network.addAll(ready.messages());
        Message append = ready.storageAppend();
        if (append != null) {
            member.appendWork.add(new AppendWork(append, ready.mustSync()));
        }
        Message apply = ready.storageApply();
        if (apply != null) {
            member.applyWork.add(apply);
        }
        return ready;
    }

    /** Writes several appends, and syncs once for all of them. */
    private void append(Member member) {
        int count = 1 + random.nextInt(3);
        boolean mustSync = false;
        List<Message> responses = new ArrayList<>();
        for (int i = 0; i < count && !member.appendWork.isEmpty(); i++) {
            AppendWork work = member.appendWork.remove();
            Message message = work.message();
            Snapshot snapshot = message.snapshot();
            member.disk.write(
                    snapshot == null ? Snapshot.EMPTY : snapshot,
                    message.entries(),
                    new HardState(message.term(), message.vote(), message.commit()));
            if (snapshot != null) {
                member.loadStateMachine(snapshot);
                invariants.applies(member.id, member.appliedIndex, member.digest);
            }
            mustSync |= work.mustSync() || snapshot != null;
            responses.addAll(message.responses());
        }
        if (crashesHere(member)) {
            return;
        }
        if (mustSync) {
            member.disk.sync();
        }
        respond(member, responses);
    }

    private void apply(Member member) {
        Message work = member.applyWork.poll();
        if (work != null) {
            applyEntries(member, work.entries());
            respond(member, work.responses());
        }
    }

    private void respond(Member member, List<Message> responses) {
        for (Message response : responses) {
            if (response.to() == member.id) {
                member.raft.step(response);
            } else {
                network.add(response);
            }
        }
    }

    private void applyEntries(Member member, List<Entry> entries) {
        for (Entry entry : entries) {
            if (entry.index() <= member.appliedIndex) {
                continue;
            }
            if (entry.index() != member.appliedIndex + 1) {
                throw new AssertionError(member.id + " applies " + entry.index() + " after " + member.appliedIndex);
            }
            member.appliedIndex = entry.index();
            member.appliedTerm = entry.term();
            member.digest = member.digest * 31 + entry.hashCode();
            if (entry.type() != EntryType.NORMAL) {
                reconfigured(member, ConfChangeFormat.decode(entry));
            }
            invariants.applies(member.id, member.appliedIndex, member.digest);
        }
    }

    /**
     * Applies a committed membership change like the server does. An impossible change is ignored, for example one that
     * would remove all voters; all members decide alike. If a snapshot has overtaken the change, the change is not
     * passed to the core, which already has the membership of the snapshot.
     */
    private static void reconfigured(Member member, ConfChangeV2 change) {
        Configuration next;
        try {
            next = ConfigurationChanger.apply(Configuration.of(member.confState), change)
                    .configuration();
        } catch (ConfigurationException e) {
            return;
        }
        boolean overtaken = member.raft.machine().log().hasSnapshot();
        member.confState = overtaken ? next.toConfState() : member.raft.applyConfChange(change);
    }

    // Checks.

    private void observeEntries(Member member, Ready ready) {
        if (!ready.entries().isEmpty()) {
            long before = ready.entries().get(0).index() - 1;
            invariants.appends(member.id, termInLog(member, before), ready.entries());
        }
    }

    /** The term at an index of the whole log of a node: zero beyond its end, {@link #COMPACTED} before its start. */
    private static long termInLog(Member member, long index) {
        try {
            return member.raft.machine().log().term(index);
        } catch (StorageException e) {
            return e.reason() == StorageException.Reason.COMPACTED ? COMPACTED : 0;
        }
    }

    private void observeReads(Ready ready) {
        for (ReadState read : ready.readStates()) {
            long askedAt = committedAtRequest.getOrDefault(read.requestContext().toStringUtf8(), 0L);
            if (read.index() < askedAt) {
                throw new AssertionError("read " + read + " was asked for when " + askedAt + " was committed");
            }
        }
    }

    private void observe(Member member) {
        if (!member.running) {
            return;
        }
        member.raft.checkInvariants();
        RaftStatus status = member.raft.status();
        HardState hard = status.hardState();
        if (hard.term() < member.termSeen || hard.commit() < member.commitSeen) {
            throw new AssertionError(member.id + " goes back to " + hard + " from term " + member.termSeen + ", commit "
                    + member.commitSeen);
        }
        member.termSeen = hard.term();
        while (member.commitSeen < hard.commit()) {
            member.commitSeen++;
            long entryTerm = termInLog(member, member.commitSeen);
            if (entryTerm != COMPACTED) {
                invariants.commits(member.id, hard.term(), member.commitSeen, entryTerm);
            }
        }
        if (status.softState().role() == RaftRole.LEADER) {
            invariants.leads(member.id, hard.term(), index -> termInLog(member, index));
        }
    }

    // The second phase.

    private void recover() {
        note("recover");
        faults = false;
        sideMask = 0;
        now = Integer.MAX_VALUE;
        network.addAll(0, held);
        for (Member member : members) {
            if (member.running && protectsFromRemovedMembers()) {
                member.crash();
            }
            if (!member.running) {
                member.restart();
            }
        }
        settle(30 * ELECTION_TICKS);
        if (reconfigures && !canElect()) {
            note("nobody can be elected");
            return;
        }
        Member leader = leader();
        while (!Configuration.of(leader.confState).isVoter(leader.id)) {
            // This leader is no longer a member of its group. An application would stop it.
            note("stop " + leader.id);
            leader.crash();
            settle(30 * ELECTION_TICKS);
            leader = leader();
        }
        // A stopped member may have been added again in the meantime.
        for (Member member : members) {
            if (!member.running) {
                member.restart();
            }
        }
        settle(5 * ELECTION_TICKS);
        leader = leader();
        long before = invariants.committedIndex();
        if (leader.raft.propose(List.of(ByteString.copyFromUtf8("last"))) != StepOutcome.ACCEPTED) {
            throw new AssertionError("the leader does not take proposals: " + leader.raft.status());
        }
        settle(5 * ELECTION_TICKS);
        if (invariants.committedIndex() <= before) {
            throw new AssertionError("nothing is committed after all faults have ended");
        }
        leader = leader();
        for (long id : leader.raft.status().progress().keySet()) {
            Member member = members.get((int) id - 1);
            if (member.appliedIndex != leader.appliedIndex || member.digest != leader.digest) {
                throw new AssertionError(id + " has applied " + member.appliedIndex + ", the leader "
                        + leader.appliedIndex + " " + leader.raft.status());
            }
        }
    }

    /**
     * Whether members must be protected from removed members that do not know of their removal. Those campaign forever,
     * and without pre-vote and check-quorum no leader stays in office for long.
     */
    private boolean protectsFromRemovedMembers() {
        return reconfigures && !faults;
    }

    /**
     * Whether any member can win an election: in the configuration that it knows, there must be a quorum of members
     * whose logs are not more up to date. If not, the group is lost because of a limit of the design, which etcd
     * documents: a change takes effect when it is applied. If a leader removes members and stops before the remaining
     * ones know that the change is committed, these still have the old configuration. In it they need the vote of that
     * leader, whose log is longer.
     */
    private boolean canElect() {
        for (Member candidate : members) {
            RaftMachine machine = candidate.raft.machine();
            VoteResult result = machine.configuration().quorum().voteResult(id -> {
                RaftMachine voter = members.get((int) id - 1).raft.machine();
                boolean agrees = machine.log().last().isUpToDateWith(voter.log().last());
                return agrees ? Vote.GRANTED : Vote.REJECTED;
            });
            if (result == VoteResult.WON && machine.isPromotable()) {
                return true;
            }
        }
        return false;
    }

    private Member leader() {
        Member leader = null;
        for (Member member : members) {
            RaftStatus status = member.raft.status();
            if (member.running
                    && status.softState().role() == RaftRole.LEADER
                    && (leader == null
                            || status.hardState().term()
                                    > leader.raft.status().hardState().term())) {
                leader = member;
            }
        }
        if (leader == null) {
            throw new AssertionError("nobody leads after all faults have ended");
        }
        return leader;
    }

    /** Lets time pass without faults. */
    private void settle(int ticks) {
        for (int i = 0; i < ticks; i++) {
            for (Member member : members) {
                if (member.running) {
                    member.raft.tick();
                }
            }
            boolean busy = true;
            while (busy) {
                busy = !network.isEmpty();
                while (!network.isEmpty()) {
                    deliverOne();
                    if (++recoveryMessages > RECOVERY_MESSAGES_MAX) {
                        throw new AssertionError("the group does not come to rest");
                    }
                }
                for (Member member : members) {
                    if (member.running) {
                        busy |= finish(member);
                        observe(member);
                    }
                }
            }
        }
    }

    private boolean finish(Member member) {
        boolean busy = false;
        while (member.raft.hasReady() || member.canAppend() || member.canApply()) {
            busy = true;
            if (member.raft.hasReady()) {
                if (async) {
                    takeReady(member);
                } else {
                    workSynchronously(member);
                }
            }
            if (member.canAppend()) {
                append(member);
            }
            if (member.canApply()) {
                apply(member);
            }
        }
        return busy;
    }

    @Override
    public String toString() {
        return "seed " + seed + ", pace " + pace + ", " + members.size() + " members, async " + async + ", preVote "
                + preVote
                + ", checkQuorum " + checkQuorum + ", stepDownOnRemoval " + stepDownOnRemoval + ", reconfigures "
                + reconfigures + ", compacts " + compacts + ", loss " + lossPercent + "%, repeat " + repeatPercent
                + "%, crash " + crashPerMille + "/1000, partition " + partitionPerMille + "/1000, maxSizePerMessage "
                + maxSizePerMessage + ", maxInflightMessages " + maxInflightMessages + ", maxCommittedSize "
                + maxCommittedSize;
    }
}
