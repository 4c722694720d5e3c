package dev.cairn.it.oracle;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;
import dev.cairn.it.process.Programs;
import dev.cairn.proto.etcdserverpb.AuthRoleGetResponse;
import dev.cairn.proto.etcdserverpb.AuthStatusResponse;
import dev.cairn.proto.etcdserverpb.RangeResponse;
import dev.cairn.proto.etcdserverpb.TxnResponse;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.function.UnaryOperator;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Goal: the comparisons of {@link DifferentialTest} and {@link MultiUserTest} find differences. Method: they compare
 * two real servers, and the responses of one are modified.
 */
@Tag("long")
@Tag("harnesses")
@Timeout(300)
class PlantedFaultsTest {
    private static final int CALLS = 800;
    private static final int CALLS_OF_USERS = 2_000;

    @TempDir
    Path directory;

    /**
     * A modification of the responses of one of two real servers, and the text that the reported failure must contain.
     */
    record Fault(String report, UnaryOperator<Message> change) {
        @Override
        public String toString() {
            return report;
        }
    }

    static List<Fault> faults() {
        return List.of(
                new Fault(
                        "kvs\\[\\d+]\\.version",
                        message -> message instanceof RangeResponse range && range.getKvsCount() > 0
                                ? range.toBuilder()
                                        .setKvs(
                                                0,
                                                range.getKvs(0).toBuilder()
                                                        .setVersion(
                                                                range.getKvs(0).getVersion() + 1))
                                        .build()
                                : message),
                new Fault(
                        "kvs\\[\\d+]\\.key",
                        message -> message instanceof RangeResponse range && range.getKvsCount() > 1
                                ? range.toBuilder()
                                        .setKvs(0, range.getKvs(1))
                                        .setKvs(1, range.getKvs(0))
                                        .build()
                                : message),
                new Fault(
                        "header: absent",
                        message -> message instanceof RangeResponse range
                                ? range.toBuilder().clearHeader().build()
                                : message),
                new Fault(
                        "unknown fields",
                        message -> message instanceof RangeResponse range
                                ? range.toBuilder()
                                        .setUnknownFields(UnknownFieldSet.newBuilder()
                                                .addField(
                                                        77,
                                                        UnknownFieldSet.Field.newBuilder()
                                                                .addVarint(1)
                                                                .build())
                                                .build())
                                        .build()
                                : message),
                new Fault(
                        "succeeded: ",
                        message -> message instanceof TxnResponse txn
                                ? txn.toBuilder()
                                        .setSucceeded(!txn.getSucceeded())
                                        .build()
                                : message),
                new Fault(
                        "messages instead of|another type",
                        message -> message instanceof WatchResponse watch
                                        && watch.getEventsCount() > 0
                                        && watch.getEvents(0).getKv().getModRevision() % 5 == 0
                                ? watch.toBuilder().removeEvents(0).build()
                                : message),
                new Fault(
                        "mod_revision|messages instead of",
                        message -> message instanceof WatchResponse watch && watch.getEventsCount() > 1
                                ? watch.toBuilder()
                                        .setEvents(0, watch.getEvents(1))
                                        .setEvents(1, watch.getEvents(0))
                                        .build()
                                : message));
    }

    static List<Fault> authFaults() {
        return List.of(
                new Fault(
                        "authRevision",
                        message -> message instanceof AuthStatusResponse status
                                ? status.toBuilder()
                                        .setAuthRevision(status.getAuthRevision() + 1)
                                        .build()
                                : message),
                new Fault(
                        "perm",
                        message -> message instanceof AuthRoleGetResponse role && role.getPermCount() > 0
                                ? role.toBuilder().removePerm(0).build()
                                : message));
    }

    @ParameterizedTest
    @MethodSource("faults")
    void shouldReportAWrongResponse(Fault fault) {
        Path etcd = Programs.real("etcd");
        assertReported(fault, () -> DifferentialTest.compare(etcd, directory, 1, false, CALLS, fault.change()));
    }

    @ParameterizedTest
    @MethodSource("authFaults")
    void shouldReportAWrongAuthResponse(Fault fault) {
        Path etcd = Programs.real("etcd");
        assertReported(
                fault,
                () -> MultiUserTest.compare(etcd, directory, 1, CALLS_OF_USERS, fault.change(), "--auth-token=simple"));
    }

    private static void assertReported(Fault fault, ThrowingCallable comparison) {
        assertThatThrownBy(comparison)
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("seed 1")
                .hasMessageContaining("-Dcairn.seed=1")
                .hasMessageFindingMatch(fault.report());
    }
}
