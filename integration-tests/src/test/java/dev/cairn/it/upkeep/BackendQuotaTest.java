package dev.cairn.it.upkeep;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.cairn.it.kit.StubClient;
import dev.cairn.it.parallel.MostlyWaits;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.proto.etcdserverpb.AlarmRequest;
import dev.cairn.proto.etcdserverpb.AlarmType;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.LeaseGrantRequest;
import dev.cairn.proto.etcdserverpb.LeaseRevokeRequest;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RequestOp;
import dev.cairn.proto.etcdserverpb.StatusRequest;
import dev.cairn.proto.etcdserverpb.StatusResponse;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import io.grpc.StatusRuntimeException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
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
            client.leases()
                    .leaseGrant(LeaseGrantRequest.newBuilder()
                            .setID(LEASE)
                            .setTTL(1000)
                            .build());
            String value = "x".repeat(64 << 10);
            StatusRuntimeException full = null;
            for (int i = 0; full == null; i++) {
                assertThat(i).as("values of 64 KiB in a quota of 16 MiB").isLessThan(300);
                int key = i % 10;
                full = catchThrowableOfType(StatusRuntimeException.class, () -> client.put("key" + key, value));
            }
            assertThat(full).hasMessage(NO_SPACE);
            assertThat(status(client).getErrorsList()).anyMatch(error -> error.contains("alarm:NOSPACE"));
            assertThat(page(server, "/metrics")).contains("alarm_type=\"NOSPACE\"} 1");

            refused(() -> client.put("small", "x"));
            refused(() -> client.leases()
                    .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(1000).build()));
            // Requests that free space and reads are accepted.
            client.kv().range(RangeRequest.newBuilder().setKey(bytes("key0")).build());
            client.kv()
                    .txn(TxnRequest.newBuilder()
                            .addSuccess(RequestOp.newBuilder()
                                    .setRequestDeleteRange(
                                            DeleteRangeRequest.newBuilder().setKey(bytes("key1"))))
                            .build());
            client.kv()
                    .deleteRange(DeleteRangeRequest.newBuilder()
                            .setKey(bytes("key0"))
                            .build());
            client.leases()
                    .leaseRevoke(LeaseRevokeRequest.newBuilder().setID(LEASE).build());
            refused(() -> client.put("small", "x"));
            client.compact(status(client).getHeader().getRevision());

            await().atMost(Duration.ofSeconds(60))
                    .untilAsserted(
                            () -> assertThat(status(client).getErrorsList()).isEmpty());
            client.put("small", "x");
            StatusResponse status = status(client);
            assertThat(status.getDbSizeInUse()).isLessThan(QUOTA - QUOTA / 10);
            assertThat(status.getDbSizeQuota()).isEqualTo(QUOTA);
            assertThat(page(server, "/metrics"))
                    .contains("alarm_type=\"NOSPACE\"} 0")
                    .contains("etcd_server_quota_backend_bytes 1.6777216e+07");
        }
    }

    @Test
    void shouldHaveTheAlarmOnWhenItRefusesAsEtcdDoes() {
        RequestOp.Builder put =
                RequestOp.newBuilder().setRequestPut(PutRequest.newBuilder().setKey(bytes("key")));
        for (Path program : List.of(Programs.real("etcd"), Programs.ours())) {
            Path home = directory.resolve(program.equals(Programs.ours()) ? "ours" : "etcd");
            try (ServerProcess server = ServerProcess.start(program, home, "--quota-backend-bytes=1");
                    StubClient client = StubClient.of(server)) {
                long member = status(client).getHeader().getMemberId();
                List<Runnable> writes = List.of(
                        () -> client.put("key", "x"),
                        () -> client.kv()
                                .txn(TxnRequest.newBuilder().addSuccess(put).build()),
                        () -> client.leases()
                                .leaseGrant(LeaseGrantRequest.newBuilder()
                                        .setTTL(1000)
                                        .build()));
                for (int i = 0; i < 60; i++) {
                    refused(writes.get(i % writes.size())::run);
                    assertThat(status(client).getErrorsList())
                            .as("%s", program)
                            .anyMatch(error -> error.contains("alarm:NOSPACE"));
                    alarm(client, AlarmRequest.AlarmAction.DEACTIVATE, member);
                }

                alarm(client, AlarmRequest.AlarmAction.ACTIVATE, member + 1);
                refused(writes.get(0)::run);
                assertThat(status(client).getErrorsList())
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
            long member = status(client).getHeader().getMemberId();
            alarm(client, AlarmRequest.AlarmAction.ACTIVATE, member);
            refused(() -> client.put("small", "x"));
            // An alarm raised by the server would be cleared after five seconds below the limit.
            await().during(Duration.ofSeconds(7))
                    .atMost(Duration.ofSeconds(10))
                    .untilAsserted(
                            () -> assertThat(status(client).getErrorsList()).hasSize(1));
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

    private static StatusResponse status(StubClient client) {
        return client.maintenance().status(StatusRequest.getDefaultInstance());
    }

    private static String page(ServerProcess server, String path) throws Exception {
        return HttpClient.newHttpClient()
                .send(
                        HttpRequest.newBuilder(URI.create(server.clientUrl() + path))
                                .build(),
                        HttpResponse.BodyHandlers.ofString())
                .body();
    }

    private static ByteString bytes(String text) {
        return ByteString.copyFromUtf8(text);
    }
}
