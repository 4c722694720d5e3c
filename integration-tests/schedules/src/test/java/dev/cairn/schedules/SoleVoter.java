package dev.cairn.schedules;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.auth.AuthStore;
import dev.cairn.auth.LeaseKeys;
import dev.cairn.auth.RequestAuthorizer;
import dev.cairn.auth.UserTokens;
import dev.cairn.lease.ExpirySink;
import dev.cairn.lease.Lessor;
import dev.cairn.lease.LessorOptions;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.PutResponse;
import dev.cairn.proto.raftpb.ConfChange;
import dev.cairn.raft.MemoryRaftStorage;
import dev.cairn.raft.RaftConfig;
import dev.cairn.raft.RaftNode;
import dev.cairn.raft.message.ConfChangeType;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.EntryType;
import dev.cairn.raft.message.HardState;
import dev.cairn.server.access.TokenProviders;
import dev.cairn.server.apply.Alarms;
import dev.cairn.server.apply.Applier;
import dev.cairn.server.apply.ApplyLoop;
import dev.cairn.server.apply.ApplyMeter;
import dev.cairn.server.apply.AuthApplier;
import dev.cairn.server.apply.BackendQuota;
import dev.cairn.server.apply.ClusterChanges;
import dev.cairn.server.loop.LogLoop;
import dev.cairn.server.loop.LogPins;
import dev.cairn.server.loop.LoopThreads;
import dev.cairn.server.loop.Proposals;
import dev.cairn.server.loop.RaftControl;
import dev.cairn.server.loop.RaftInbox;
import dev.cairn.server.loop.RaftLoop;
import dev.cairn.server.loop.ReadIndexListener;
import dev.cairn.server.loop.ReadIndexQueue;
import dev.cairn.server.loop.RequestIds;
import dev.cairn.server.loop.StatusBoard;
import dev.cairn.server.membership.Cluster;
import dev.cairn.server.membership.Member;
import dev.cairn.server.membership.MemberFormat;
import dev.cairn.server.membership.MemberIdentity;
import dev.cairn.server.metrics.Metrics;
import dev.cairn.server.metrics.ServerMetrics;
import dev.cairn.server.thread.NanoClock;
import dev.cairn.virtual.MemoryDisk;
import dev.cairn.wal.SnapStore;
import dev.cairn.wal.WalListener;
import dev.cairn.wal.WalMetadata;
import dev.cairn.wal.WalOptions;
import dev.cairn.wal.WalWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The Raft, log and apply loops of a member that is the only voter, on their threads, with a log and a store in memory.
 * Its clock stands still, so no request times out and no tick wakes a loop.
 */
final class SoleVoter {
    static final long ID = 7;

    private static final long TIMEOUT_MILLIS = 7000;

    /** A few entries fill a segment. */
    private static final long SEGMENT_BYTES = 4096;

    private static final ServerMetrics METRICS = new Metrics().server;
    private static final NanoClock STILL = () -> 0;

    final Answers answers = new Answers();
    private final AtomicLong appliedIndex = new AtomicLong();
    final StatusBoard status = new StatusBoard(appliedIndex::get, NanoClock.SYSTEM);
    final Path walDirectory;
    final RaftControl control;
    final LogLoop log;

    private final MvccStore store =
            MvccStore.open(StoreOptions.of(new MemoryBackend.Disk()).withoutCompression());
    private final LoopThreads loops;
    private final ExecutorService io;
    private final ExecutorService segments;
    private final WalWriter wal;
    private final Proposals proposals;
    private final ReadIndexQueue reads;

    /** The newest revision that a put has been answered with. */
    private volatile long acknowledged;

    /** Starts the loops on one thread, and returns when the member leads. */
    SoleVoter(Schedule schedule) throws IOException {
        io = schedule.newLoop("io");
        segments = schedule.newLoop("segment");
        loops = new LoopThreads(schedule.threads, status::isAlone, Explorer::report);
        ConfChange add = ConfChange.newBuilder()
                .setNodeId(ID)
                .setContext(member(ID, false))
                .build();
        List<Entry> founding = List.of(new Entry(1, 1, EntryType.CONF_CHANGE, add.toByteString()));
        HardState hardState = new HardState(1, 0, 1);
        Path root = Files.createDirectory(new MemoryDisk().fileSystem().getPath("/member"));
        walDirectory = root.resolve("wal");
        wal = WalWriter.create(
                walDirectory,
                new WalMetadata(ID, 1),
                founding,
                hardState,
                WalOptions.of(segments, WalListener.NONE).withSegmentBytes(SEGMENT_BYTES));
        MemoryRaftStorage storage = new MemoryRaftStorage();
        storage.append(founding);
        storage.setHardState(hardState);

        RequestIds ids = new RequestIds(ID, 0);
        proposals = new Proposals(ids, status, 1 << 20, TIMEOUT_MILLIS, loops::runRaft);
        reads = new ReadIndexQueue(
                status, ids, TIMEOUT_MILLIS, () -> io, ReadIndexListener.NONE, loops::runRaft, NanoClock.SYSTEM);
        control = new RaftControl(ids, status, TIMEOUT_MILLIS, () -> {}, loops::wakeRaft, NanoClock.SYSTEM);
        RaftInbox inbox = new RaftInbox(loops::wakeRaft, loops::runRaft);
        log = new LogLoop(wal, hardState, new SnapStore(root), inbox::durable, loops::wakeLog);
        ApplyLoop apply = new ApplyLoop(
                applier(), appliedIndex, (index, term) -> {}, inbox::applied, snapshot -> {}, loops::wakeApply);
        RaftNode core = new RaftNode(RaftConfig.builder()
                .id(ID)
                .storage(storage)
                .asyncStorageWrites(true)
                .randomBelow(bound -> 0)
                .build());
        RaftLoop.Parts parts = new RaftLoop.Parts(
                status, inbox, proposals, control, reads, log, apply, messages -> {}, (role, leader, term) -> {});
        RaftLoop raft = new RaftLoop(ID, core, storage, parts, 100, 100, new LogPins(), 0);
        loops.start(Schedule.untimed(raft, STILL), Schedule.untimed(log, STILL), Schedule.untimed(apply, STILL), true);
        schedule.awaitIdle();
        assertThat(status.leader()).isEqualTo(ID);
    }

    private static ByteString member(long id, boolean learner) {
        return MemberFormat.encode(new Member(id, List.of("http://127.0.0.1:" + id), learner, "m" + id, List.of()));
    }

    private Applier applier() {
        Lessor lessor = new Lessor(store, new LessorOptions(1, 0), ExpirySink.NONE, 0);
        store.setLeases(lessor);
        LeaseKeys leaseKeys = new LeaseKeys() {
            @Override
            public List<ByteString> attachedKeys(long lease) {
                return lessor.attachedKeys(lease);
            }

            @Override
            public long[] leases() {
                return lessor.leases();
            }
        };
        return new Applier(
                store,
                lessor,
                new ClusterChanges(new Cluster(new MemberIdentity(1, ID), store), 1, control, () -> {}),
                new Alarms(store),
                new BackendQuota(-1, () -> 0),
                new AuthApplier(
                        new AuthStore(store, ByteString::copyFromUtf8, UserTokens.STATELESS),
                        new RequestAuthorizer(leaseKeys),
                        TokenProviders.none(),
                        store::currentRevision),
                proposals::settle,
                () -> {},
                new ApplyMeter(METRICS, Duration.ofDays(1)),
                NanoClock.SYSTEM);
    }

    /** Moves the loops to separate threads. */
    void addLearner() {
        control.change(
                ConfChangeType.ADD_LEARNER_NODE, ID + 1, member(ID + 1, true), answers.expect("learner", view -> {}));
    }

    void put(String key, int valueBytes) {
        PutRequest.Builder put =
                PutRequest.newBuilder().setKey(Writes.bytes(key)).setValue(ByteString.copyFrom(new byte[valueBytes]));
        proposals.propose(
                InternalRaftRequest.newBuilder().setPut(put),
                answers.expect(
                        "put " + key,
                        response -> acknowledged =
                                ((PutResponse) response).getHeader().getRevision()));
    }

    /** A linearizable read, which must see all puts that were answered before. */
    void read(String name) {
        long least = acknowledged;
        reads.awaitRound(answers.expect(
                "read " + name,
                index -> assertThat(store.currentRevision()).as("no stale read").isGreaterThanOrEqualTo(least)));
    }

    /** Stops in the order of the server. */
    void stop() throws IOException {
        loops.stop();
        proposals.stop();
        control.stop();
        reads.stop();
        wal.close();
    }

    /** Call when all requests have been made. */
    void endThreads() {
        io.shutdown();
        segments.shutdown();
    }
}
