package dev.cairn.it.upkeep;

import static dev.cairn.it.kit.KvRequests.putOf;
import static dev.cairn.it.kit.KvRequests.txnOf;
import static dev.cairn.testing.history.Messages.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import dev.cairn.it.kit.StubClient;
import dev.cairn.it.parallel.MostlyWaits;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.proto.etcdserverpb.AlarmRequest;
import dev.cairn.proto.etcdserverpb.AlarmType;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.RequestOp;
import dev.cairn.proto.etcdserverpb.StatusResponse;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import io.grpc.StatusRuntimeException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: a full store rejects only requests that need more space, and accepts them again automatically once there is
 * room.
 */
@Timeout(180)
class BackendQuotaTest {
    private static final long QUOTA = 16 << 20;
    private static final int LEASE = 77;
    private static final String NO_SPACE = "RESOURCE_EXHAUSTED: etcdserver: mvcc: database space exceeded";

    @TempDir
    Path directory;

    @Test
    void shouldRefuseWritesUntilThereIsRoomAgain() throws Exception {
        try (ServerProcess server = ServerProcess.start(Programs.ours(), directory, "--quota-backend-bytes=" + QUOTA);
                StubClient client = StubClient.of(server)) {
            client.grant(LEASE, 1000);
            String value = "x".repeat(64 << 10);
            StatusRuntimeException full = null;
            for (int i = 0; full == null; i++) {
                assertThat(i).as("values of 64 KiB in a quota of 16 MiB").isLessThan(300);
                int key = i % 10;
                full = catchThrowableOfType(StatusRuntimeException.class, () -> client.put("key" + key, value));
            }
            assertThat(full).hasMessage(NO_SPACE);
            assertThat(client.status().getErrorsList()).anyMatch(error -> error.contains("alarm:NOSPACE"));
            assertThat(server.page("/metrics")).contains("alarm_type=\"NOSPACE\"} 1");

            refused(() -> client.put("small", "x"));
            refused(() -> client.grant(1000));
            // Requests that free space and reads are accepted.
            client.get("key0");
            client.kv()
                    .txn(TxnRequest.newBuilder()
                            .addSuccess(RequestOp.newBuilder()
                                    .setRequestDeleteRange(
                                            DeleteRangeRequest.newBuilder().setKey(bytes("key1"))))
                            .build());
            client.delete("key0");
            client.revoke(LEASE);
            refused(() -> client.put("small", "x"));
            client.compact(client.revision());

            await().atMost(Duration.ofSeconds(60))
                    .untilAsserted(
                            () -> assertThat(client.status().getErrorsList()).isEmpty());
            client.put("small", "x");
            StatusResponse status = client.status();
            assertThat(status.getDbSizeInUse()).isLessThan(QUOTA - QUOTA / 10);
            assertThat(status.getDbSizeQuota()).isEqualTo(QUOTA);
            assertThat(server.page("/metrics"))
                    .contains("alarm_type=\"NOSPACE\"} 0")
                    .contains("etcd_server_quota_backend_bytes 1.6777216e+07");
        }
    }

    @Test
    void shouldHaveTheAlarmOnWhenItRefusesAsEtcdDoes() {

        for (Path program : List.of(Programs.real("etcd"), Programs.ours())) {
            Path home = directory.resolve(program.equals(Programs.ours()) ? "ours" : "etcd");
            try (ServerProcess server = ServerProcess.start(program, home, "--quota-backend-bytes=1");
                    StubClient client = StubClient.of(server)) {
                long member = client.status().getHeader().getMemberId();
                List<Runnable> writes = List.of(
                        () -> client.put("key", "x"),
                        () -> client.txn(txnOf(Stream.of(putOf("key", "")))),
                        () -> client.grant(1000));
                for (int i = 0; i < 60; i++) {
                    refused(writes.get(i % writes.size())::run);
                    assertThat(client.status().getErrorsList())
                            .as("%s", program)
                            .anyMatch(error -> error.contains("alarm:NOSPACE"));
                    alarm(client, AlarmRequest.AlarmAction.DEACTIVATE, member);
                }

                alarm(client, AlarmRequest.AlarmAction.ACTIVATE, member + 1);
                refused(writes.get(0)::run);
                assertThat(client.status().getErrorsList())
                        .as("%s beside the alarm of another member", program)
                        .hasSize(2);
            }
        }
    }

    @Test
    @MostlyWaits
    void shouldLeaveAnAlarmThatWasRaisedByHand() {
        try (ServerProcess server = ServerProcess.start(Programs.ours(), directory);
                StubClient client = StubClient.of(server)) {
            long member = client.status().getHeader().getMemberId();
            alarm(client, AlarmRequest.AlarmAction.ACTIVATE, member);
            refused(() -> client.put("small", "x"));
            // An alarm raised by the server would be cleared after five seconds below the limit.
            await().during(Duration.ofSeconds(7))
                    .atMost(Duration.ofSeconds(10))
                    .untilAsserted(
                            () -> assertThat(client.status().getErrorsList()).hasSize(1));
            alarm(client, AlarmRequest.AlarmAction.DEACTIVATE, member);
            client.put("small", "x");
        }
    }

    private static void alarm(StubClient client, AlarmRequest.AlarmAction action, long member) {
        client.maintenance()
                .alarm(AlarmRequest.newBuilder()
                        .setAction(action)
                        .setMemberID(member)
                        .setAlarm(AlarmType.NOSPACE)
                        .build());
    }

    private static void refused(org.assertj.core.api.ThrowableAssert.ThrowingCallable call) {
        assertThat(catchThrowableOfType(StatusRuntimeException.class, call)).hasMessage(NO_SPACE);
    }
}
