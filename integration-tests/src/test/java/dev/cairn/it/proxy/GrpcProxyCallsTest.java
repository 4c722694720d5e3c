package dev.cairn.it.proxy;

import static dev.cairn.it.kit.KvRequests.putOf;
import static dev.cairn.it.kit.KvRequests.rangeOf;
import static dev.cairn.it.kit.KvRequests.watchOf;
import static dev.cairn.testing.history.Messages.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import dev.cairn.it.kit.StubClient;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.proto.etcdserverpb.AuthGrpc;
import dev.cairn.proto.etcdserverpb.AuthRoleAddRequest;
import dev.cairn.proto.etcdserverpb.AuthRoleGetRequest;
import dev.cairn.proto.etcdserverpb.AuthUserAddRequest;
import dev.cairn.proto.etcdserverpb.AuthUserListRequest;
import dev.cairn.proto.etcdserverpb.AuthenticateRequest;
import dev.cairn.proto.etcdserverpb.ClusterGrpc;
import dev.cairn.proto.etcdserverpb.CompactionRequest;
import dev.cairn.proto.etcdserverpb.Compare;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.HashKVRequest;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.LeaseGrantRequest;
import dev.cairn.proto.etcdserverpb.LeaseGrpc;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.cairn.proto.etcdserverpb.LeaseLeasesRequest;
import dev.cairn.proto.etcdserverpb.LeaseRevokeRequest;
import dev.cairn.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cairn.proto.etcdserverpb.MaintenanceGrpc;
import dev.cairn.proto.etcdserverpb.MemberRemoveRequest;
import dev.cairn.proto.etcdserverpb.MoveLeaderRequest;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RequestOp;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.proto.etcdserverpb.WatchCancelRequest;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import dev.cairn.proto.etcdserverpb.WatchRequest;
import dev.cairn.proto.v3electionpb.ElectionGrpc;
import dev.cairn.proto.v3electionpb.LeaderRequest;
import dev.cairn.proto.v3lockpb.LockGrpc;
import dev.cairn.proto.v3lockpb.LockRequest;
import dev.cairn.testing.Ports;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Makes the same calls through our proxy and through etcd's, each in front of its own real etcd. The responses must be
 * equal, except for the IDs of cluster and members. For errors only the text is compared, because etcd's proxy replaces
 * most codes with Unknown.
 */
@Timeout(180)
class GrpcProxyCallsTest {
    private static final long LEASE = 77;

    /**
     * etcd's proxy starts to renew a lease before it counts the client's request, so it may discard the first response.
     * The next one follows after a third of the TTL, which must be within the deadline of the call.
     */
    private static final long TTL_SECONDS = 60;

    @TempDir
    Path directory;

    private record Step(MethodDescriptor<?, ?> method, Message request) {
        Step(MethodDescriptor<?, ?> method, Message.Builder request) {
            this(method, request.build());
        }
    }

    private static RangeRequest.Builder serializable(String key) {
        return rangeOf(key).setSerializable(true);
    }

    private static RequestOp range(RequestOp.Builder operation, String key) {
        return operation.setRequestRange(rangeOf(key)).build();
    }

    private static List<Step> calls() {
        List<Step> steps = new ArrayList<>();
        steps.add(new Step(KVGrpc.getPutMethod(), putOf("a", "1")));
        steps.add(new Step(KVGrpc.getPutMethod(), putOf("b", "2")));
        steps.add(new Step(KVGrpc.getRangeMethod(), rangeOf("a")));
        steps.add(new Step(KVGrpc.getRangeMethod(), serializable("a")));
        steps.add(new Step(KVGrpc.getRangeMethod(), serializable("a")));
        steps.add(new Step(KVGrpc.getPutMethod(), putOf("a", "3").setPrevKv(true)));
        steps.add(new Step(KVGrpc.getRangeMethod(), serializable("a")));
        steps.add(new Step(KVGrpc.getRangeMethod(), serializable("a").setRangeEnd(bytes("z"))));
        steps.add(new Step(KVGrpc.getPutMethod(), putOf("c", "4")));
        steps.add(new Step(KVGrpc.getRangeMethod(), serializable("a").setRangeEnd(bytes("z"))));
        steps.add(new Step(KVGrpc.getRangeMethod(), rangeOf("a").setRevision(2)));
        steps.add(new Step(KVGrpc.getRangeMethod(), rangeOf("a").setRevision(99)));
        steps.add(new Step(KVGrpc.getRangeMethod(), rangeOf("")));
        steps.add(new Step(KVGrpc.getPutMethod(), putOf("", "x")));
        steps.add(new Step(
                KVGrpc.getPutMethod(),
                PutRequest.newBuilder().setKey(bytes("z")).setIgnoreValue(true)));
        steps.add(new Step(
                KVGrpc.getPutMethod(),
                PutRequest.newBuilder().setKey(bytes("z")).setLease(5)));
        steps.add(new Step(
                KVGrpc.getTxnMethod(),
                TxnRequest.newBuilder()
                        .addCompare(Compare.newBuilder()
                                .setKey(bytes("a"))
                                .setTarget(Compare.CompareTarget.VALUE)
                                .setValue(bytes("3")))
                        .addSuccess(RequestOp.newBuilder().setRequestPut(putOf("a", "5")))
                        .addSuccess(range(RequestOp.newBuilder(), "a"))
                        .addSuccess(RequestOp.newBuilder()
                                .setRequestTxn(TxnRequest.newBuilder().addSuccess(range(RequestOp.newBuilder(), "b"))))
                        .addFailure(range(RequestOp.newBuilder(), "c"))));
        steps.add(new Step(
                KVGrpc.getTxnMethod(),
                TxnRequest.newBuilder()
                        .addSuccess(RequestOp.newBuilder().setRequestPut(putOf("a", "5")))
                        .addSuccess(RequestOp.newBuilder().setRequestPut(putOf("a", "6")))));
        steps.add(new Step(KVGrpc.getRangeMethod(), serializable("a")));
        steps.add(new Step(
                KVGrpc.getDeleteRangeMethod(),
                DeleteRangeRequest.newBuilder()
                        .setKey(bytes("b"))
                        .setRangeEnd(bytes("\0"))
                        .setPrevKv(true)));
        steps.add(new Step(KVGrpc.getRangeMethod(), serializable("b")));
        steps.add(new Step(
                KVGrpc.getCompactMethod(), CompactionRequest.newBuilder().setRevision(4)));
        steps.add(new Step(
                KVGrpc.getCompactMethod(), CompactionRequest.newBuilder().setRevision(4)));
        steps.add(new Step(KVGrpc.getRangeMethod(), serializable("a").setRevision(2)));
        steps.add(new Step(KVGrpc.getRangeStreamMethod(), rangeOf("a")));
        steps.add(new Step(
                LeaseGrpc.getLeaseGrantMethod(),
                LeaseGrantRequest.newBuilder().setID(LEASE).setTTL(TTL_SECONDS)));
        steps.add(new Step(
                LeaseGrpc.getLeaseGrantMethod(),
                LeaseGrantRequest.newBuilder().setID(LEASE).setTTL(TTL_SECONDS)));
        steps.add(new Step(KVGrpc.getPutMethod(), putOf("leased", "1").setLease(LEASE)));
        steps.add(new Step(
                LeaseGrpc.getLeaseTimeToLiveMethod(),
                LeaseTimeToLiveRequest.newBuilder().setID(LEASE).setKeys(true)));
        steps.add(new Step(
                LeaseGrpc.getLeaseTimeToLiveMethod(),
                LeaseTimeToLiveRequest.newBuilder().setID(78)));
        steps.add(new Step(LeaseGrpc.getLeaseLeasesMethod(), LeaseLeasesRequest.getDefaultInstance()));
        steps.add(new Step(
                LeaseGrpc.getLeaseKeepAliveMethod(),
                LeaseKeepAliveRequest.newBuilder().setID(LEASE)));
        steps.add(new Step(
                LeaseGrpc.getLeaseRevokeMethod(),
                LeaseRevokeRequest.newBuilder().setID(LEASE)));
        steps.add(new Step(
                LeaseGrpc.getLeaseRevokeMethod(),
                LeaseRevokeRequest.newBuilder().setID(LEASE)));
        steps.add(new Step(KVGrpc.getRangeMethod(), rangeOf("leased")));
        steps.add(new Step(
                ClusterGrpc.getMemberListMethod(),
                dev.cairn.proto.etcdserverpb.MemberListRequest.getDefaultInstance()));
        steps.add(new Step(
                ClusterGrpc.getMemberRemoveMethod(),
                MemberRemoveRequest.newBuilder().setID(1)));
        steps.add(new Step(MaintenanceGrpc.getHashKVMethod(), HashKVRequest.getDefaultInstance()));
        steps.add(new Step(
                MaintenanceGrpc.getMoveLeaderMethod(),
                MoveLeaderRequest.newBuilder().setTargetID(1)));
        steps.add(new Step(
                AuthGrpc.getUserAddMethod(),
                AuthUserAddRequest.newBuilder().setName("u").setPassword("p")));
        steps.add(new Step(
                AuthGrpc.getUserAddMethod(),
                AuthUserAddRequest.newBuilder().setName("u").setPassword("p")));
        steps.add(new Step(AuthGrpc.getUserListMethod(), AuthUserListRequest.getDefaultInstance()));
        steps.add(new Step(
                AuthGrpc.getRoleAddMethod(), AuthRoleAddRequest.newBuilder().setName("r")));
        steps.add(new Step(
                AuthGrpc.getRoleGetMethod(), AuthRoleGetRequest.newBuilder().setRole("none")));
        steps.add(new Step(
                AuthGrpc.getAuthenticateMethod(),
                AuthenticateRequest.newBuilder().setName("u").setPassword("p")));
        steps.add(new Step(
                LockGrpc.getLockMethod(),
                LockRequest.newBuilder().setName(bytes("l")).setLease(12345)));
        steps.add(new Step(
                ElectionGrpc.getLeaderMethod(), LeaderRequest.newBuilder().setName(bytes("e"))));
        return steps;
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "--namespace=some/where/", "--experimental-serializable-ordering"})
    void shouldAnswerAsEtcdsProxyDoes(String flag) {
        List<String> real = responses(Programs.real("etcd"), "real", flag);
        List<String> ours = responses(Programs.ours(), "ours", flag);

        assertThat(ours).isEqualTo(real);
    }

    private List<String> responses(Path proxyProgram, String name, String flag) {
        Path home = directory.resolve(name);
        try (ServerProcess server = ServerProcess.start(Programs.real("etcd"), home)) {
            int port = Ports.next();
            List<String> flags = new ArrayList<>(
                    List.of("--endpoints=" + server.target(), "--advertise-client-url=proxy.example:23790"));
            if (!flag.isEmpty()) {
                flags.add(flag);
            }
            try (ProxyProcess proxy =
                    ProxyProcess.start(proxyProgram, "grpc-proxy", home, port, flags.toArray(String[]::new))) {
                try (StubClient client = StubClient.of(proxy.target())) {
                    List<String> lines = new ArrayList<>();
                    for (Step step : calls()) {
                        lines.add(step.method().getFullMethodName() + " {" + CallTranscript.text(step.request()) + "} "
                                + call(client, step));
                    }
                    lines.addAll(watches(client));
                    return lines;
                }
            }
        }
    }

    @SuppressWarnings("unchecked")
    private static String call(StubClient client, Step step) {
        try {
            return shown(client.open((MethodDescriptor<Message, Message>) step.method(), step.request())
                    .next());
        } catch (StatusRuntimeException e) {
            return "error: "
                    + (e.getStatus().isOk() ? "no answer" : e.getStatus().getDescription());
        }
    }

    private static String shown(Message message) {
        return CallTranscript.text(message)
                .replaceAll("cluster_id: -?[0-9]+ ?", "")
                .replaceAll("(member|leader)_id: -?[0-9]+ ?", "")
                // The proxies generate some headers themselves, without all values.
                .replaceAll("raft_term: [0-9]+ ?", "")
                .replaceAll("TTL: 5[0-9]\\b", "TTL: " + TTL_SECONDS)
                .replaceAll("hash: -?[0-9]+", "hash");
    }

    private static List<String> watches(StubClient client) {
        List<String> seen = new ArrayList<>();

        try (var watching = client.watch(
                watchOf(WatchCreateRequest.newBuilder().setKey(bytes("w")).setPrevKv(true)))) {
            seen.add(shown(watching.next()));
            client.put("w", "1");
            seen.add(shown(watching.next()));
            client.put("w", "2");
            seen.add(shown(watching.next()));
            client.delete("w");
            seen.add(shown(watching.next()));
            // An invalid range, and a compacted revision.
            watching.send(
                    watchOf(WatchCreateRequest.newBuilder().setKey(bytes("b")).setRangeEnd(bytes("a"))));
            seen.add(shown(watching.next()));
            watching.send(
                    watchOf(WatchCreateRequest.newBuilder().setKey(bytes("w")).setStartRevision(-1)));
            seen.add(shown(watching.next()));
            watching.send(
                    watchOf(WatchCreateRequest.newBuilder().setKey(bytes("old")).setStartRevision(1)));
            seen.add(shown(watching.next()));
            seen.add(shown(watching.next()));
            watching.send(WatchRequest.newBuilder()
                    .setCancelRequest(WatchCancelRequest.newBuilder().setWatchId(0))
                    .build());
            seen.add(shown(watching.next()));
        }
        try (var filtered = client.watch(watchOf(WatchCreateRequest.newBuilder()
                .setKey(bytes("f"))
                .setRangeEnd(bytes("g"))
                .addFilters(WatchCreateRequest.FilterType.NOPUT)))) {
            seen.add(shown(filtered.next()));
            client.put("f1", "1");
            client.delete("f1");
            seen.add(shown(filtered.next()));
        }
        return seen;
    }
}
