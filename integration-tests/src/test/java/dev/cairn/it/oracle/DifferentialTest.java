package dev.cairn.it.oracle;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;
import dev.cairn.it.kit.ServerPair;
import dev.cairn.it.process.Programs;
import dev.cairn.proto.etcdserverpb.Compare;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RequestOp;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import dev.cairn.testing.Seed;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Goal: clients cannot distinguish our server from etcd by its responses. Method: thousands of generated calls to both
 * servers, with every response compared. {@link PlantedFaultsTest} shows that it finds differences.
 *
 * <p>{@code -Dcairn.seed=N} runs only that seed, {@code -Dcairn.calls=N} changes the number of calls of a run.
 */
@Timeout(300)
class DifferentialTest {
    static final int CALLS = Integer.getInteger("cairn.calls", 1_000);
    private static final int LARGE_KEYS = 40;
    private static final List<Long> FIXED_SEEDS = List.of(1L, 2L, 3L, 25L, 1307252237L, 1685401415L, 1730216897L);

    private static final Set<String> EXERCISED = new TreeSet<>();

    @TempDir
    Path directory;

    /** Verifies the entries for this test in the coverage table. */
    @AfterAll
    static void shouldExerciseWhatTheTableSays() throws IOException {
        if (Long.getLong("cairn.seed") == null) {
            ApiCoverage.read().verify(DifferentialTest.class, EXERCISED);
        }
    }

    /** The fixed seeds, which include those that have found differences; {@code -Dcairn.fresh=N} adds new ones. */
    static LongStream seeds() {
        return Seed.of(FIXED_SEEDS, 0);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void shouldAnswerAsEtcdDoes(long seed) {
        compare(Programs.ours(), directory, seed, false, CALLS, UnaryOperator.identity())
                .addTo(EXERCISED);
    }

    @Test
    void shouldAnswerAsEtcdDoesWhenServersChooseTheLeases() {
        long seed = Long.getLong("cairn.seed", 4L);
        compare(Programs.ours(), directory, seed, true, CALLS, UnaryOperator.identity())
                .addTo(EXERCISED);
    }

    /**
     * All events of a revision must be in one response, regardless of its size, unless the watcher has requested
     * fragments. The boundaries of the fragments are then determined too.
     *
     * <p>etcd's watcher exists before the revision. Events from the history can overtake its confirmation, and etcd
     * then sends them without fragments.
     */
    @Test
    void shouldCutALargeRevisionWhereEtcdDoes() {
        try (ServerPair servers = ServerPair.start(Programs.ours(), directory);
                Peer ours = new Peer("ours", servers.ours().target(), UnaryOperator.identity());
                Peer real = new Peer("real", servers.real().target(), UnaryOperator.identity())) {
            for (boolean fragment : List.of(true, false)) {
                WatchCreateRequest watch = WatchCreateRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8("k"))
                        .setRangeEnd(ByteString.copyFromUtf8("l"))
                        .setStartRevision(1 + (fragment ? 1 : 2) * (LARGE_KEYS + 1L))
                        .setPrevKv(true)
                        .setFragment(fragment)
                        .build();
                List<String> expected = packets(real, watch, () -> writeLargeRevision(real));

                assertThat(expected).as("packets of etcd").hasSize(fragment ? 2 : 1);
                assertThat(packets(ours, watch, () -> writeLargeRevision(ours))).isEqualTo(expected);
                assertThat(packets(ours, watch, () -> {}))
                        .as("from the history")
                        .isEqualTo(expected);
            }
        }
    }

    /** Most encoders omit an empty field. If it is on the wire, it still means one key, not all keys from there on. */
    @Test
    void shouldTakeAnEmptyRangeEndOnTheWireForOneKey() {
        ByteString key = ByteString.copyFromUtf8("a");
        RangeRequest range = RangeRequest.newBuilder()
                .setKey(key)
                .setUnknownFields(empty(RangeRequest.RANGE_END_FIELD_NUMBER))
                .build();
        DeleteRangeRequest delete = DeleteRangeRequest.newBuilder()
                .setKey(key)
                .setUnknownFields(empty(DeleteRangeRequest.RANGE_END_FIELD_NUMBER))
                .build();
        TxnRequest txn = TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder()
                        .setKey(key)
                        .setTarget(Compare.CompareTarget.VALUE)
                        .setValue(key)
                        .setUnknownFields(empty(Compare.RANGE_END_FIELD_NUMBER)))
                .addSuccess(RequestOp.newBuilder().setRequestRange(range))
                .build();
        try (ServerPair servers = ServerPair.start(Programs.ours(), directory);
                Duel duel = new Duel(servers.ours(), servers.real(), UnaryOperator.identity())) {
            for (ByteString each : List.of(key, ByteString.copyFromUtf8("b"))) {
                duel.compare(new Call(
                        Rpc.PUT,
                        PutRequest.newBuilder().setKey(each).setValue(each).build()));
            }
            assertThat(duel.compare(new Call(Rpc.RANGE, range)).toString()).contains("count: 1");
            assertThat(duel.compare(new Call(Rpc.RANGE_STREAM, range)).toString())
                    .contains("count: 1");
            assertThat(duel.compare(new Call(Rpc.TXN, txn)).toString()).contains("succeeded: true", "count: 1");
            assertThat(duel.compare(new Call(Rpc.DELETE_RANGE, delete)).toString())
                    .contains("deleted: 1");
        }
    }

    private static UnknownFieldSet empty(int field) {
        return UnknownFieldSet.newBuilder()
                .addField(
                        field,
                        UnknownFieldSet.Field.newBuilder()
                                .addLengthDelimited(ByteString.EMPTY)
                                .build())
                .build();
    }

    private static void writeLargeRevision(Peer peer) {
        for (int i = 0; i < LARGE_KEYS; i++) {
            Call put = new Call(
                    Rpc.PUT,
                    PutRequest.newBuilder()
                            .setKey(ByteString.copyFromUtf8("k" + i))
                            .setValue(ByteString.copyFrom(new byte[100_000 + i]))
                            .build());
            assertThat(peer.call(put).status()).isEqualTo(Outcome.OK);
        }
        Call delete = new Call(
                Rpc.DELETE_RANGE,
                DeleteRangeRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8("k"))
                        .setRangeEnd(ByteString.copyFromUtf8("l"))
                        .build());
        assertThat(peer.call(delete).status()).isEqualTo(Outcome.OK);
    }

    private static List<String> packets(Peer peer, WatchCreateRequest watch, Runnable afterCreation) {
        try (WatchLane lane = peer.openWatch()) {
            lane.create(watch);
            afterCreation.run();
            lane.barrier(watch.getStartRevision());
            return lane.packets().stream()
                    .map(packet -> packet.getEventsCount() + " events, fragment " + packet.getFragment() + ", revision "
                            + packet.getHeader().getRevision() + ", first "
                            + packet.getEvents(0).getKv().getKey().toStringUtf8())
                    .toList();
        }
    }

    /** Compares the responses of a program with those of etcd; returns the fields and errors that they contained. */
    static FieldCensus compare(
            Path ours, Path directory, long seed, boolean attach, int calls, UnaryOperator<Message> fault) {
        String replay = "-Dtest=DifferentialTest -Dcairn.seed=" + seed + " -Dcairn.calls=" + calls;
        try (ServerPair servers = ServerPair.start(ours, directory);
                DifferentialRun run =
                        new DifferentialRun(seed, attach, replay, servers.ours(), servers.real(), fault)) {
            try (AccountingCheck accounting = new AccountingCheck(servers.ours(), servers.real())) {
                if (ours.equals(Programs.real("etcd")) || seed % 2 == 0) {
                    run.run(calls);
                } else {
                    accounting.around(() -> run.run(calls));
                }
            } catch (AssertionError e) {
                throw new AssertionError(e.getMessage() + "\n" + servers.logTails(), e.getCause());
            }
            assertThat(run.eventCount()).as("compared watch messages").isPositive();
            return run.census();
        }
    }
}
