package dev.cairn.it.oracle;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.cairn.it.kit.ServerPair;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.proto.etcdserverpb.CompactionRequest;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.LeaseGrantRequest;
import dev.cairn.proto.etcdserverpb.LeaseRevokeRequest;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RangeResponse;
import dev.cairn.proto.etcdserverpb.RequestOp;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.proto.etcdserverpb.TxnResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Goal: a transaction that deletes a key and puts it again neither loses the key nor ends the server. Method: both
 * servers get the same calls. When etcd behaves as Cairn does, {@link RecreatedKeys} is no longer needed.
 */
@Timeout(120)
class RecreatedKeysTest {
    private static final ByteString KEY = ByteString.copyFromUtf8("k");
    private static final long LEASE = 7;

    @Test
    void shouldKeepTheKeyThatEtcdLoses(@TempDir Path directory) {
        try (ServerPair servers = ServerPair.start(Programs.ours(), directory)) {
            recreateAndCompact(servers.ours());
            recreateAndCompact(servers.real());
            // This read would crash etcd.
            assertThat(values(servers.ours())).containsExactly("new");

            for (ServerProcess server : List.of(servers.ours(), servers.real())) {
                server.terminate(Duration.ofSeconds(30));
                server.start();
            }

            assertThat(values(servers.ours())).containsExactly("new");
            assertThat(values(servers.real())).isEmpty();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldKeepNothingOfADeletedKeyWhereEtcdCrashes(boolean keepsValue, @TempDir Path directory) {
        String value = keepsValue ? "" : "new";
        TxnRequest txn = deleteAnd(put(value).toBuilder()
                .setIgnoreValue(keepsValue)
                .setIgnoreLease(!keepsValue)
                .build());
        try (ServerPair servers = ServerPair.start(Programs.ours(), directory)) {
            for (ServerProcess server : List.of(servers.ours(), servers.real())) {
                call(
                        server,
                        Rpc.LEASE_GRANT,
                        LeaseGrantRequest.newBuilder().setID(LEASE).setTTL(600).build());
                call(server, Rpc.PUT, put("old").toBuilder().setLease(LEASE).build());
            }

            call(servers.ours(), Rpc.TXN, txn);
            call(
                    servers.ours(),
                    Rpc.LEASE_REVOKE,
                    LeaseRevokeRequest.newBuilder().setID(LEASE).build());
            assertThat(values(servers.ours())).containsExactly(value);

            assertThat(outcomeOf(servers.real(), Rpc.TXN, txn).succeeded()).isFalse();
            assertThat(servers.real().awaitEnd(Duration.ofSeconds(30))).isNotNull();
            assertThat(servers.real().log()).contains("index out of range");
        }
    }

    private static TxnRequest deleteAnd(PutRequest put) {
        return TxnRequest.newBuilder()
                .addSuccess(RequestOp.newBuilder()
                        .setRequestDeleteRange(DeleteRangeRequest.newBuilder()
                                .setKey(ByteString.copyFromUtf8("a"))
                                .setRangeEnd(CallSource.OPEN_END)))
                .addSuccess(RequestOp.newBuilder().setRequestPut(put))
                .build();
    }

    private static void recreateAndCompact(ServerProcess server) {
        call(server, Rpc.PUT, put("old"));
        TxnRequest txn = deleteAnd(put("new"));
        long revision = ((TxnResponse) call(server, Rpc.TXN, txn)).getHeader().getRevision();
        call(
                server,
                Rpc.COMPACT,
                CompactionRequest.newBuilder()
                        .setRevision(revision)
                        .setPhysical(true)
                        .build());
    }

    private static PutRequest put(String value) {
        return PutRequest.newBuilder()
                .setKey(KEY)
                .setValue(ByteString.copyFromUtf8(value))
                .build();
    }

    private static List<String> values(ServerProcess server) {
        RangeRequest range = RangeRequest.newBuilder().setKey(KEY).build();
        RangeResponse response = (RangeResponse) call(server, Rpc.RANGE, range);
        return response.getKvsList().stream()
                .map(each -> each.getValue().toStringUtf8())
                .toList();
    }

    private static Message call(ServerProcess server, Rpc rpc, Message request) {
        Outcome outcome = outcomeOf(server, rpc, request);
        assertThat(outcome.status()).isEqualTo(Outcome.OK);
        return outcome.messages().get(0);
    }

    private static Outcome outcomeOf(ServerProcess server, Rpc rpc, Message request) {
        try (Peer peer = new Peer(server.program().toString(), server.target(), UnaryOperator.identity())) {
            return peer.call(new Call(rpc, request));
        }
    }
}
