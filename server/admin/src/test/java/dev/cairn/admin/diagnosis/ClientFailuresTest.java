package dev.cairn.admin.diagnosis;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.admin.diagnosis.ClientTable.Client;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.AuthGrpc;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.LeaseGrpc;
import dev.cairn.proto.etcdserverpb.WatchGrpc;
import io.grpc.Status;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** All connections are those of one program on one host. */
class ClientFailuresTest {
    private static final ByteString KEY = ByteString.copyFromUtf8("/registry/pods/");

    private final ClientTable table = new ClientTable(0);
    private long nanos;

    private Client connection(int port, String token) {
        return table.of(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), token);
    }

    /** Runs the calls once in each of 40 ticks, which is more than a minute. */
    private void repeat(IntConsumer calls) {
        for (int round = 0; round < 40; round++) {
            calls.accept(round);
            nanos += ClientTable.TICK.toNanos();
            table.tick(nanos);
        }
    }

    private List<String> failing() {
        return table.failingClients().stream()
                .map(client -> client.getMethod() + " " + client.getFailures().getCount())
                .toList();
    }

    @Test
    void shouldFindAJobWithAConnectionForEachCallBesideAHealthyOneAndThenForgetIt() {
        for (int port = 1; port <= 71; port++) {
            connection(port, "").ended(KVGrpc.getTxnMethod(), EtcdError.TOO_MANY_OPERATIONS.status());
            connection(port, "").ended(KVGrpc.getRangeMethod(), Status.OK);
            connection(5000, "").ended(KVGrpc.getTxnMethod(), Status.OK);
        }
        assertThat(failing()).containsExactly("etcdserverpb.KV/Txn 71");
        repeat(round -> {});
        assertThat(failing()).isEmpty();
    }

    @Test
    void shouldTellTokensThatExpireFromOneThatIsNeverRenewed() {
        Status expired = EtcdError.INVALID_AUTH_TOKEN.status();
        repeat(round -> IntStream.range(0, 50)
                .forEach(call -> connection(1, "token " + round).ended(KVGrpc.getPutMethod(), expired)));
        assertThat(failing()).isEmpty();
        repeat(round -> connection(1, "old").ended(WatchGrpc.getWatchMethod(), expired));
        assertThat(failing()).containsExactly("etcdserverpb.Watch/Watch 40");
        connection(1, "old").ended(WatchGrpc.getWatchMethod(), Status.OK);
        assertThat(failing()).isEmpty();
    }

    @Test
    void shouldAcceptTheOrdinaryFailuresOfKubernetesAndOfSessions() {
        repeat(round -> {
            Client client = connection(1, "");
            client.ended(KVGrpc.getCompactMethod(), EtcdError.COMPACTED.status());
            client.ended(LeaseGrpc.getLeaseRevokeMethod(), EtcdError.LEASE_NOT_FOUND.status());
            client.ended(AuthGrpc.getAuthenticateMethod(), EtcdError.AUTH_NOT_ENABLED.status());
            client.ended(KVGrpc.getRangeMethod(), Status.OK);
            client.ended(KVGrpc.getRangeMethod(), EtcdError.COMPACTED.status());
            client.ended(KVGrpc.getTxnMethod(), Status.OK);
            client.ended(KVGrpc.getTxnMethod(), EtcdError.REQUEST_TOO_LARGE.status());
            // After each compaction, many watchers of one key are refused at once.
            for (int watcher = 0; watcher < 20; watcher++) {
                client.watchesCompacted(KEY, round);
            }
            assertThat(failing()).isEmpty();
        });
    }

    @Test
    void shouldFindAWatcherThatRetriesACompactedRevisionBesideHealthyOnes() {
        repeat(round -> {
            connection(1, "").watchesCompacted(KEY, 5);
            connection(1, "").ended(WatchGrpc.getWatchMethod(), Status.OK);
        });
        assertThat(failing()).containsExactly("etcdserverpb.Watch/Watch 37");
    }

    @Test
    void shouldFollowATokenThatIsNeverRenewedAcrossConnections() {
        Status expired = EtcdError.INVALID_AUTH_TOKEN.status();
        repeat(round -> connection(100 + round, "token " + round).ended(KVGrpc.getPutMethod(), expired));
        assertThat(failing()).isEmpty();

        repeat(round -> connection(200 + round, "old").ended(KVGrpc.getPutMethod(), expired));
        assertThat(failing()).containsExactly("etcdserverpb.KV/Put 29");
    }
}
