package dev.cairn.member.loop;

import com.google.protobuf.ByteString;
import dev.cairn.lease.ExpirySink;
import dev.cairn.lease.Lessor;
import dev.cairn.lease.LessorOptions;
import dev.cairn.loops.NanoClock;
import dev.cairn.member.apply.Applier;
import dev.cairn.member.apply.ApplyLoop;
import dev.cairn.member.apply.ClusterChanges;
import dev.cairn.member.apply.PlainApplier;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.EntrySettings;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberFormat;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.memory.MemoryPlan;
import dev.cairn.memory.MemoryUse;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.raft.MemoryRaftStorage;
import dev.cairn.raft.RaftConfig;
import dev.cairn.raft.RaftNode;
import dev.cairn.raft.message.ConfChange;
import dev.cairn.raft.message.ConfChangeFormat;
import dev.cairn.raft.message.ConfChangeType;
import dev.cairn.raft.message.ConfState;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.EntryType;
import dev.cairn.raft.message.HardState;
import dev.cairn.raft.message.Snapshot;
import dev.cairn.raft.message.SnapshotMetadata;
import dev.cairn.wal.SnapStore;
import dev.cairn.wal.WalListener;
import dev.cairn.wal.WalMetadata;
import dev.cairn.wal.WalOptions;
import dev.cairn.wal.WalWriter;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The real Raft, log and apply loops of one member, with a store in memory and without users. The test runs them, by
 * hand or on threads.
 */
public final class MemberLoops {
    public static final LoopLimits LIMITS = LoopLimits.forHeap(512L << 20);
    public static final long ID = 7;
    public static final long TICK_MILLIS = 100;

    /** What tests vary. By default the member bootstraps a cluster alone, and its loops wake nobody. */
    public static final class Setup {
        public WalOptions wal = WalOptions.of(Runnable::run, WalListener.NONE);
        public LoopLimits limits = LIMITS;
        public long timeoutMillis = 7000;
        public long retainedEntries = 500;
        public long nowNanos = System.nanoTime();
        public NanoClock clock = NanoClock.SYSTEM;
        public PeerSender peers = messages -> {};
        public Executor readExecutor = Runnable::run;
        public Runnable runRaft = () -> {};
        public Runnable wakeRaft = () -> {};
        public Runnable wakeLog = () -> {};
        public Runnable wakeReader = () -> {};
        public Runnable wakeApply = () -> {};

        /** If not 0, the member has voted for this second voter in {@link #term} and has applied entry 1. */
        public long leader;

        public long term = 1;
    }

    public final MvccStore store =
            MvccStore.open(StoreOptions.of(new MemoryBackend.Disk()).withoutCompression());
    public final Cluster cluster = new Cluster(new MemberIdentity(1, ID), store);
    public final MemoryRaftStorage storage = new MemoryRaftStorage();
    public final PendingRevocations revocations = new PendingRevocations();
    public final StatusBoard status;
    public final WalWriter wal;
    public final Proposals proposals;
    public final ReadIndexQueue reads;
    public final RaftControl control;
    public final RaftInbox inbox;
    public final LogLoop log;
    public final ApplyLoop apply;
    public final LogReader reader;
    public final LoggedEntries dropped;
    public final RaftLoop raft;

    /** @param directory receives the snapshots, and the log in {@code wal} */
    public MemberLoops(Path directory, Setup setup) throws IOException {
        RaftConfig.Builder config = RaftConfig.builder()
                .id(ID)
                .storage(storage)
                .asyncStorageWrites(true)
                .randomBelow(bound -> 0);
        AtomicLong appliedIndex = new AtomicLong();
        List<Entry> entries;
        if (setup.leader == 0) {
            ConfChange add = new ConfChange(0, ConfChangeType.ADD_NODE, ID, member(ID, false));
            entries = List.of(new Entry(1, 1, EntryType.CONF_CHANGE, ConfChangeFormat.encode(add)));
            storage.append(entries);
        } else {
            entries = List.of(new Entry(1, 1, EntryType.NORMAL, ByteString.EMPTY));
            SnapshotMetadata start = new SnapshotMetadata(ConfState.ofVoters(ID, setup.leader), 1, 1);
            storage.applySnapshot(new Snapshot(ByteString.EMPTY, start));
            appliedIndex.set(1);
            config.applied(1).maxSizePerMessage(1 << 20);
        }
        HardState hardState = new HardState(setup.term, setup.leader, 1);
        storage.setHardState(hardState);
        wal = WalWriter.create(directory.resolve("wal"), new WalMetadata(ID, 1), entries, hardState, setup.wal);

        Lessor lessor = new Lessor(store, LessorOptions.forElection(10, 100), ExpirySink.NONE, setup.nowNanos);
        store.setLeases(lessor);
        status = new StatusBoard(ID, appliedIndex::get, setup.clock);
        RequestIds ids = new RequestIds(ID, 0);
        EntrySettings settings = new EntrySettings(1, 2);
        proposals = new Proposals(
                ids,
                status,
                1 << 20,
                setup.timeoutMillis,
                false,
                new TimeoutCause(status, 0, since -> true),
                LIMITS,
                settings,
                setup.runRaft,
                setup.clock);
        reads = new ReadIndexQueue(
                LIMITS,
                status,
                ids,
                setup.timeoutMillis,
                () -> setup.readExecutor,
                ReadIndexListener.NONE,
                setup.runRaft,
                setup.clock);
        control = new RaftControl(
                LIMITS, settings, ids, status, setup.timeoutMillis, () -> {}, setup.wakeRaft, setup.clock);
        inbox = new RaftInbox(LIMITS, setup.wakeRaft, setup.runRaft, message -> message);
        log = new LogLoop(wal, hardState, new SnapStore(directory), inbox::durable, LIMITS, setup.wakeLog);
        Applier applier =
                PlainApplier.of(store, lessor, new ClusterChanges(cluster, 1, control, () -> {}), proposals::settle);
        apply = new ApplyLoop(
                applier,
                appliedIndex,
                entry -> {},
                (index, term) -> {},
                inbox::applied,
                snapshot -> {},
                setup.wakeApply);
        RaftLoop.Parts parts = new RaftLoop.Parts(
                status,
                inbox,
                proposals,
                control,
                reads,
                revocations,
                log,
                apply,
                setup.peers,
                (role, leader, term) -> {});
        reader = new LogReader(wal.entries(), setup.wakeReader, setup.wakeRaft);
        dropped = new LoggedEntries(storage, reader, setup.retainedEntries, setup.limits, setup.clock);
        raft = new RaftLoop(
                ID,
                new RaftNode(config.dropped(dropped).build()),
                storage,
                parts,
                TICK_MILLIS,
                setup.retainedEntries,
                setup.limits,
                MemoryPlan.ofHeap(512L << 20).account(MemoryUse.LOG),
                dropped,
                setup.nowNanos);
    }

    /** Runs the loops until none has work. */
    public void settle(long nowNanos) throws IOException {
        int work;
        do {
            work = raft.doWork(nowNanos) + log.doWork(nowNanos) + apply.doWork(nowNanos) + reader.doWork(nowNanos);
        } while (work > 0);
    }

    /** The context of a configuration change for this member. */
    public static ByteString member(long id, boolean learner) {
        return MemberFormat.encode(new Member(id, List.of("http://127.0.0.1:" + id), learner, "m" + id, List.of()));
    }
}
