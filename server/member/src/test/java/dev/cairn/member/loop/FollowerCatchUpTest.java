package dev.cairn.member.loop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import com.google.protobuf.ByteString;
import dev.cairn.member.request.Completion;
import dev.cairn.member.snapshot.SnapshotDuty;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.raft.message.ConfChangeType;
import dev.cairn.raft.message.Message;
import dev.cairn.raft.message.MessageType;
import dev.cairn.wal.SnapStore;
import dev.cairn.wal.WalListener;
import dev.cairn.wal.WalOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Goal: a follower that lacks more entries than the leader has in memory catches up with at most one snapshot.
 *
 * <p>Method: the real loops of a leader with a small heap and small segments, run by hand, and a scripted learner.
 */
@SuppressWarnings("NullAway.Init") // Each test begins with start().
class FollowerCatchUpTest {
    private static final long LEARNER = 9;
    private static final LoopLimits LIMITS = LoopLimits.forHeap(4 << 20);
    private static final int SEGMENT_BYTES = 256 << 10;
    private static final int SEGMENTS_KEPT = 5;
    private static final int VALUE_BYTES = 20_000;
    private static final int PUTS_PER_SEGMENT = SEGMENT_BYTES / VALUE_BYTES;

    @TempDir
    Path directory;

    private final Queue<Message> toLearner = new ArrayDeque<>();
    private long now;
    private MemberLoops leader;
    private SnapshotDuty housekeeping;

    // The learner.
    private long last;
    private int snapshots;
    private long snapshotIndex;
    private boolean stopped;

    private void start(long retainedEntries, long keptBytesMax) throws IOException {
        MemberLoops.Setup setup = new MemberLoops.Setup();
        setup.wal = WalOptions.of(task -> {}, WalListener.NONE)
                .withSegmentBytes(SEGMENT_BYTES)
                .withoutSync();
        setup.limits = LIMITS;
        setup.retainedEntries = retainedEntries;
        setup.nowNanos = now;
        setup.clock = () -> now;
        setup.peers = toLearner::addAll;
        leader = new MemberLoops(directory, setup);
        housekeeping = new SnapshotDuty(
                leader.cluster,
                leader.store.flusher(),
                new SnapStore(directory),
                leader.log,
                10,
                1,
                directory.resolve("wal"),
                leader.wal,
                SEGMENTS_KEPT,
                leader.dropped::firstNeeded,
                keptBytesMax,
                0,
                now);
        leader.settle(now);
        write(2 * PUTS_PER_SEGMENT * SEGMENTS_KEPT);
        leader.control.change(
                ConfChangeType.ADD_LEARNER_NODE,
                LEARNER,
                MemberLoops.member(LEARNER, true),
                Completion.of(members -> {}, error -> {}));
        write(3);
        assertThat(snapshots).isOne();
    }

    @AfterEach
    void close() throws IOException {
        leader.wal.close();
        leader.store.close();
    }

    @ParameterizedTest
    @ValueSource(longs = {3, 5000})
    void shouldSendOneSnapshotWhileFarMoreThanTheHeapIsWritten(long retainedEntries) throws IOException {
        start(retainedEntries, Long.MAX_VALUE);

        write(30 * PUTS_PER_SEGMENT);
        assertThat(leader.storage.bytes()).isLessThan(LIMITS.queueBytesMax());
        deliverSnapshot();

        assertThat(last).isEqualTo(leader.storage.lastIndex());
        assertThat(snapshots).isOne();
        write(2 * PUTS_PER_SEGMENT);
        assertFewSegments();
    }

    @Test
    void shouldSendAnotherSnapshotRatherThanFillTheDisk() throws IOException {
        start(5000, 10 * SEGMENT_BYTES);

        write(30 * PUTS_PER_SEGMENT);
        assertFewSegments();
        deliverSnapshot();
        deliverSnapshot();

        assertThat(snapshots).isEqualTo(2);
        assertThat(last).isEqualTo(leader.storage.lastIndex());
    }

    @Test
    void shouldNotKeepSegmentsForAReceiverThatHasEnded() throws IOException {
        start(5000, Long.MAX_VALUE);
        stopped = true;
        leader.inbox.snapshotDelivered(LEARNER);

        write(30 * PUTS_PER_SEGMENT);

        assertFewSegments();
    }

    @ParameterizedTest
    @CsvSource({"5000, 3, 1", "5000, 8, 2", "3, 3, 2"})
    void shouldServeARestartedFollowerFromTheNewestSegments(long retainedEntries, int segmentsMissed, int snapshotsSent)
            throws IOException {
        start(retainedEntries, Long.MAX_VALUE);
        deliverSnapshot();

        stopped = true;
        write(segmentsMissed * PUTS_PER_SEGMENT);
        assertThat(leader.storage.firstIndex()).isGreaterThan(last + 1);
        stopped = false;
        write(3);
        deliverSnapshot();

        assertThat(snapshots).isEqualTo(snapshotsSent);
        assertThat(last).isEqualTo(leader.storage.lastIndex());
    }

    private void deliverSnapshot() throws IOException {
        last = Math.max(last, snapshotIndex);
        leader.inbox.snapshotDelivered(LEARNER);
        write(3);
    }

    /** Each put takes a tick. */
    private void write(int puts) throws IOException {
        for (int i = 0; i < puts; i++) {
            PutRequest.Builder put = PutRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8("k"))
                    .setValue(ByteString.copyFrom(new byte[VALUE_BYTES]));
            leader.proposals.propose(
                    InternalRaftRequest.newBuilder().setPut(put),
                    Completion.of(done -> {}, error -> fail(error.message())));
            now += TimeUnit.MILLISECONDS.toNanos(MemberLoops.TICK_MILLIS);
            leader.settle(now);
            housekeeping.onApplied(leader.apply.appliedIndex(), leader.status.term());
            leader.store.flusher().flush();
            housekeeping.doWork(now);
            do {
                respond();
                leader.settle(now);
            } while (!toLearner.isEmpty());
        }
    }

    private void respond() {
        for (Message message; (message = toLearner.poll()) != null; ) {
            if (stopped) {
                leader.inbox.unreachable(LEARNER);
            } else if (message.type() == MessageType.SNAP) {
                snapshots++;
                snapshotIndex =
                        Objects.requireNonNull(message.snapshot()).metadata().index();
            } else if (message.type() == MessageType.HEARTBEAT) {
                respond(message, Message.builder(MessageType.HEARTBEAT_RESP).context(message.context()));
            } else if (message.index() > last) {
                respond(
                        message,
                        Message.builder(MessageType.APP_RESP)
                                .index(message.index())
                                .reject(true)
                                .rejectHint(last));
            } else {
                last = Math.max(last, message.index() + message.entries().size());
                respond(message, Message.builder(MessageType.APP_RESP).index(last));
            }
        }
    }

    private void respond(Message request, Message.Builder response) {
        leader.inbox.deliver(
                response.from(LEARNER).to(MemberLoops.ID).term(request.term()).build());
    }

    /** A segment may have begun since the last purge. */
    private void assertFewSegments() throws IOException {
        try (Stream<Path> files = Files.list(directory.resolve("wal"))) {
            assertThat(files.filter(file -> file.toString().endsWith(".wal")))
                    .hasSizeBetween(SEGMENTS_KEPT, SEGMENTS_KEPT + 1);
        }
    }
}
