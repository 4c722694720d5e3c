package dev.cairn.simulation;

import dev.cairn.lease.Lessor;
import dev.cairn.loops.QueueView;
import dev.cairn.member.MemberCore;
import dev.cairn.member.RecoveredState;
import dev.cairn.member.Replication;
import dev.cairn.member.loop.StatusBoard;
import dev.cairn.member.request.Completion;
import dev.cairn.memory.MemoryUse;
import dev.cairn.mvcc.Event;
import dev.cairn.mvcc.EventListener;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.raft.MemoryRaftStorage;
import dev.cairn.raft.message.IdSet;
import dev.cairn.raft.message.Message;
import dev.cairn.raft.message.MessageType;
import dev.cairn.watch.WatchHub;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Looks into one process. It reports what the process does to the checks of the cluster, and checks the conditions from
 * which the guarantees follow. These fail in many more runs than a client would see a wrong answer in.
 */
final class MemberChecks {
    private static final int READS_MAX = 20_000;

    /** The whole state is compared after one in this many entries, and counts and leased keys more often. */
    private static final int WHOLE_ONE_IN = 60;

    private static final int LEASES_ONE_IN = 4;

    private final World world;
    private final SplittableRandom random;
    private final SimScheduler scheduler;
    private final ClusterInvariants invariants;
    private final StateModel model;
    private final SimMember machine;
    private final long id;
    private final MemberCore core;
    private final MvccStore store;
    private final StatusBoard status;
    private final Lessor lessor;
    private final DurableState durable;
    private final MemoryRaftStorage log;
    private final List<QueueView> queues;

    /** For each member, when it sent the latest response that has reached this one in the term of the response. */
    private final Map<Long, Long> followedAt = new HashMap<>();

    /** As {@link #confirmedAt}, for the earlier sets of voters. */
    private long confirmedBefore;

    private IdSet voters;
    private Set<Long> leasesSeen;
    private int openReads;
    private int openResponses;
    private long digest;
    private int exchangesSeen;
    private int snapshots;
    private long ledTerm;
    private long termSeen;
    private long commitSeen;

    MemberChecks(World world, SimMember machine, MemberCore core, RecoveredState boot) {
        this.world = world;
        this.machine = machine;
        this.core = core;
        scheduler = world.scheduler();
        invariants = world.clusters().invariants(boot.identity().clusterId());
        model = world.clusters().model(boot.identity().clusterId());
        random = scheduler.random().split();
        id = machine.id();
        store = boot.store();
        log = boot.raftStorage();
        Replication replication = core.replication();
        status = replication.status();
        queues = List.of(
                replication.proposals().queue(),
                replication.proposals().largeQueue(),
                replication.control().queue(),
                replication.reads(),
                replication.inbox().queue());
        lessor = core.leases().lessor();
        leasesSeen = leases();
        voters = currentVoters();
        exchangesSeen = machine.disk().exchanges();
        commitSeen = status.appliedIndex();
        durable = invariants.diskOf(id);
        if (!world.checked()) {
            return;
        }
        digest = invariants.digestAt(commitSeen);
        durable.finds(boot.hardState(), boot.raftStorage());
        store.setListener(new Revisions());
        machine.storage().duringCommits(this::readDuringCommit);
        if (commitSeen > 0) {
            compareWhole(commitSeen);
        }
    }

    /** Passes the events of the store on to the watchers, and to the journal. */
    private final class Revisions implements EventListener {
        private final WatchHub watches = core.stateMachine().watches();
        private final List<Event> parts = new ArrayList<>();

        @Override
        public void onEvents(long revision, List<Event> events) {
            record(revision, events);
            watches.onEvents(revision, events);
        }

        @Override
        public void onPart(long revision, List<Event> events) {
            parts.addAll(events);
            watches.onPart(revision, events);
        }

        @Override
        public void onLongRevision(long revision) {
            record(revision, parts);
            parts.clear();
            watches.onLongRevision(revision);
        }

        private void record(long revision, List<Event> events) {
            digest = digest * 31 + revision * 7 + events.hashCode();
            world.journal().add(revision, events);
        }
    }

    private void compareWhole(long index) {
        if (machine.volume().isRestored()) {
            return;
        }
        model.compareRest(machine, core, index);
        model.compareKeys(machine, store, world.options().workload().keys(), random);
        model.compareLeases(machine, lessor, store.currentRevision());
        if (!lessor.whenAttached(attached -> scheduler.after(0, "attached", this::compareLeases))) {
            scheduler.note(machine + " has too many calls that wait for keys");
        }
    }

    private void compareLeases() {
        if (isRunning()) {
            model.compareLeases(machine, lessor, store.currentRevision());
        }
    }

    /** The changes of a flush are then in the frozen overlay, in the backend, or in both. */
    private void readDuringCommit() {
        if (isRunning() && !machine.volume().isRestored() && random.nextInt(WHOLE_ONE_IN) == 0) {
            model.compareCounts(machine, store, world.options().workload().keys(), random);
            model.compareKeys(machine, store, world.options().workload().keys(), random);
        }
    }

    private boolean isRunning() {
        SimProcess process = machine.process();
        return process != null && process.checks == this;
    }

    /** No request is open, and no lease is left. */
    void atRest() {
        compareWhole(status.appliedIndex());
        model.compareRecords(machine, store);
        StateModel.inspect(machine, machine.storage().copyOfStore());
        if (lessor.heapBytes() != 0
                || lessor.revocationBytes() != 0
                || store.responseMemory().used() != 0) {
            throw new AssertionError("bounds: " + machine + " counts memory for leases or responses that have ended");
        }
    }

    /** Describes work that the member has yet to do; null if there is none. */
    @Nullable
    String unfinished() {
        WatchHub watches = core.stateMachine().watches();
        if (watches.slowWatchers() != 0 || watches.bytesPending() != 0) {
            return "watch: " + machine + " has watchers that lag, or events that it does not send";
        }
        // The response to a client that pauses may delay a compaction.
        if (openResponses > 0) {
            return "read: a client of " + machine + " has not finished reading its response";
        }
        long quota = core.stateMachine().quota().limitBytes();
        long slack = Math.max(quota / 8, machine.limits().fileSlackBytes());
        long fileBytes = store.fileBytesWithoutOverhead();
        boolean tooLarge = quota > 0 && fileBytes > quota + slack && store.freeBytes() >= slack;
        return tooLarge ? "bounds: the file of " + machine + " has outgrown the quota" : null;
    }

    void responseOpened() {
        openResponses++;
    }

    void responseClosed() {
        openResponses--;
    }

    /** Grows whenever the process may cut off responses: it installs a snapshot, or its quota needs the room. */
    long cutOffs() {
        return snapshots + store.droppedReaders();
    }

    /** A digest of all changes of the keys. */
    long digest() {
        return digest;
    }

    void durable(Message append) {
        if (!world.checked()) {
            return;
        }
        durable.add(append);
    }

    void sends(Message message) {
        if (!world.checked()) {
            return;
        }
        durable.sends(message);
        if (message.type() == MessageType.VOTE || message.type() == MessageType.PRE_VOTE) {
            durable.campaigns(message, core.raft().status().applied());
        }
        if (isReadBack(message)) {
            long inMemory = log.firstIndex();
            invariants.readsBack(
                    id,
                    message.logTerm(),
                    message.entries().stream()
                            .filter(entry -> entry.index() < inMemory)
                            .toList());
        }
        if (message.type() == MessageType.READ_INDEX_RESP) {
            invariants.grantsRead(message.to(), confirmedAt());
        }
    }

    /** Whether the message has entries that only the files of the log still have. */
    boolean isReadBack(Message message) {
        return message.type() == MessageType.APP && message.index() + 1 < log.firstIndex();
    }

    void receives(Message message, long sentAt) {
        boolean follows = message.type() == MessageType.HEARTBEAT_RESP || message.type() == MessageType.APP_RESP;
        // A request for a read names the term that its sender had.
        boolean asks = message.type() == MessageType.READ_INDEX && message.logTerm() == status.term();
        if (asks || (follows && message.term() == status.term())) {
            followedAt.merge(message.from(), sentAt, Math::max);
        }
    }

    /** The latest time at which, as far as this member can know, a quorum still followed it. */
    long confirmedAt() {
        return Math.max(confirmedBefore, Math.max(confirmedBy(voters), confirmedBy(currentVoters())));
    }

    private long confirmedBy(IdSet members) {
        long[] times = new long[members.size()];
        Arrays.setAll(times, i -> members.get(i) == id ? scheduler.now() : followedAt.getOrDefault(members.get(i), 0L));
        Arrays.sort(times);
        return times.length == 0 ? 0 : times[(times.length - 1) / 2];
    }

    private IdSet currentVoters() {
        return core.raft().status().configuration().voters();
    }

    /** Checks a linearizable read that begins now. */
    Completion<Long> read(Completion<Long> completion) {
        long begunAt = scheduler.now();
        // The only member acknowledges nothing that it has not applied.
        long needed = status.isAlone() ? invariants.appliedIndex() : invariants.committedIndex();
        // As many as the member holds may have been answered, and wait for their executor.
        if (++openReads > 2 * READS_MAX) {
            throw new AssertionError("bounds: " + machine + " holds " + openReads + " reads");
        }
        Consumer<Long> answer = index -> {
            openReads--;
            if (index < needed || status.appliedIndex() < index) {
                throw new AssertionError("stale read: " + machine + " reads at index " + index + " and has applied "
                        + status.appliedIndex() + ", but " + needed + " was committed before");
            }
            if (Math.max(confirmedAt(), invariants.readConfirmedAt(id)) < begunAt) {
                throw new AssertionError(
                        "unconfirmed read: no quorum has followed the leader since a read at " + machine + " began");
            }
            completion.complete(index);
        };
        return Completion.of(answer, error -> {
            openReads--;
            completion.fail(error);
        });
    }

    /** Called after each applied entry, and after a snapshot. */
    void applied(long index, long term) {
        if (!world.checked()) {
            return;
        }
        boolean installed = machine.disk().exchanges() != exchangesSeen;
        if (installed) {
            snapshots++;
            exchangesSeen = machine.disk().exchanges();
            digest = invariants.digestAt(index);
            scheduler.note(machine + " has the store of entry " + index);
        }
        invariants.commits(id, status.term(), index, term);
        invariants.applies(id, index, digest);
        if (installed || random.nextInt(WHOLE_ONE_IN) == 0) {
            compareWhole(index);
        } else if (!machine.volume().isRestored()) {
            model.compareRest(machine, core, index);
            if (random.nextInt(LEASES_ONE_IN) == 0) {
                model.compareCounts(machine, store, world.options().workload().keys(), random);
                model.compareLeases(machine, lessor, store.currentRevision());
            }
        }
        if (installed || lessor.size() != leasesSeen.size()) {
            Set<Long> now = leases();
            now.forEach(lease -> world.leases().exists(lease, term));
            leasesSeen.stream()
                    .filter(lease -> !now.contains(lease))
                    .forEach(lease -> world.leases().ends(lease, term));
            leasesSeen = now;
        }
    }

    private Set<Long> leases() {
        return Arrays.stream(lessor.unsortedLeases()).boxed().collect(Collectors.toCollection(TreeSet::new));
    }

    /** Called after each round of the Raft loop. */
    void afterRound() {
        if (!world.checked()) {
            return;
        }
        core.raft().checkInvariants();
        for (MemoryUse use : List.of(MemoryUse.LOG, MemoryUse.STORE)) {
            if (store.memory().account(use).isOverdrawn()) {
                invariants.noteOverdrawn(use);
            }
        }
        long term = status.term();
        long commit = status.committedIndex();
        if (term < termSeen || commit < commitSeen) {
            throw new AssertionError(machine + " goes back from term " + termSeen + " to " + term + " or from commit "
                    + commitSeen + " to " + commit);
        }
        IdSet now = currentVoters();
        boolean leads = status.leader() == id;
        // A disk that is lost takes its entries with it.
        if (leads && term == ledTerm && commit > commitSeen && world.losses() == null) {
            if (!invariants.isOnQuorum(now, commit, term) && !invariants.isOnQuorum(voters, commit, term)) {
                throw new AssertionError("commitment: " + machine + " commits index " + commit
                        + ", but no quorum has an entry of term " + term + " there");
            }
        }
        if (!now.equals(voters)) {
            confirmedBefore = Math.max(confirmedBefore, confirmedBy(voters));
            voters = now;
        }
        termSeen = term;
        commitSeen = commit;
        invariants.knowsCommitted(commit);
        if (leads && term != ledTerm) {
            ledTerm = term;
            scheduler.note(machine + " leads term " + term);
            invariants.leads(id, term);
        }
        for (QueueView queue : queues) {
            if (queue.size() > queue.sizeMax()) {
                throw new AssertionError("bounds: " + machine + " queues " + queue.size() + " of " + queue.sizeMax());
            }
        }
    }
}
