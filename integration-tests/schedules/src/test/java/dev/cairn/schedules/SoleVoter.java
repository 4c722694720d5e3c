package dev.cairn.schedules;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.loops.NanoClock;
import dev.cairn.member.loop.LogLoop;
import dev.cairn.member.loop.LoopThreads;
import dev.cairn.member.loop.MemberLoops;
import dev.cairn.member.loop.Proposals;
import dev.cairn.member.loop.RaftControl;
import dev.cairn.member.loop.ReadIndexQueue;
import dev.cairn.member.loop.StatusBoard;
import dev.cairn.member.request.Completion;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.PutResponse;
import dev.cairn.raft.message.ConfChangeType;
import dev.cairn.virtual.MemoryDisk;
import dev.cairn.wal.WalListener;
import dev.cairn.wal.WalOptions;
import dev.cairn.wal.WalWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.ExecutorService;

/**
 * The Raft, log and apply loops of a member that is the only voter, on their threads, with a log and a store in memory.
 * Its clock stands still, so no request times out and no tick wakes a loop.
 */
final class SoleVoter {
    static final long ID = MemberLoops.ID;

    /** A few entries fill a segment. */
    private static final long SEGMENT_BYTES = 4096;

    private static final NanoClock STILL = () -> 0;

    final Answers answers = new Answers();
    final StatusBoard status;
    final Path walDirectory;
    final RaftControl control;
    final LogLoop log;

    private final MvccStore store;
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
        loops = new LoopThreads(schedule.threads, this::isAlone, Explorer::report);
        Path root = Files.createDirectory(new MemoryDisk().fileSystem().getPath("/member"));
        walDirectory = root.resolve("wal");
        MemberLoops.Setup setup = new MemberLoops.Setup();
        setup.wal = WalOptions.of(segments, WalListener.NONE).withSegmentBytes(SEGMENT_BYTES);
        setup.retainedEntries = 100;
        setup.nowNanos = 0;
        setup.readExecutor = io;
        setup.runRaft = loops::runRaft;
        setup.wakeRaft = loops::wakeRaft;
        setup.wakeLog = loops::wakeLog;
        setup.wakeApply = loops::wakeApply;
        MemberLoops member = new MemberLoops(root, setup);
        status = member.status;
        control = member.control;
        log = member.log;
        store = member.store;
        wal = member.wal;
        proposals = member.proposals;
        reads = member.reads;
        loops.start(
                Schedule.untimed(member.raft, STILL),
                Schedule.untimed(log, STILL),
                Schedule.untimed(member.apply, STILL),
                true);
        schedule.awaitIdle();
        assertThat(status.leader()).isEqualTo(ID);
    }

    private boolean isAlone() {
        return status.isAlone();
    }

    /** Moves the loops to separate threads. */
    void addLearner() {
        control.change(
                ConfChangeType.ADD_LEARNER_NODE,
                ID + 1,
                MemberLoops.member(ID + 1, true),
                answers.expect("learner", view -> {}));
    }

    void put(String key, int valueBytes) {
        PutRequest.Builder put =
                PutRequest.newBuilder().setKey(Writes.bytes(key)).setValue(ByteString.copyFrom(new byte[valueBytes]));
        proposals.propose(
                InternalRaftRequest.newBuilder().setPut(put),
                answers.expect(
                        "put " + key,
                        response -> acknowledged =
                                ((PutResponse) response.message()).getHeader().getRevision()));
    }

    /** A linearizable read, which must see all puts that were answered before. */
    void read(String name) {
        reads.awaitRound(expectCurrent("read " + name));
    }

    /** Adds the read of a cancelled call, and releases it from this thread, as the watchdog does during a stall. */
    void abandonRead() {
        reads.awaitRound(answers.expectAbandoned("abandoned read"));
        reads.failOverdue(STILL.nanos());
    }

    /** The wait of a renewal at a leader that no quorum has confirmed lately. */
    void awaitConfirmation(String name) {
        reads.awaitConfirmedWithin(0, answers.expect("renewal " + name, index -> {}));
    }

    private Completion<Long> expectCurrent(String request) {
        long least = acknowledged;
        return answers.expect(
                request,
                index -> assertThat(store.currentRevision()).as("no stale read").isGreaterThanOrEqualTo(least));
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
