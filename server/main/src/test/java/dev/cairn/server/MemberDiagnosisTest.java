package dev.cairn.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.cairn.proto.cairnpb.AdminGrpc;
import dev.cairn.proto.cairnpb.NoArguments;
import dev.cairn.proto.cairnpb.PrefixQuota;
import dev.cairn.proto.etcdserverpb.CompactionRequest;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.LeaseGrpc;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RequestOp;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import dev.cairn.proto.etcdserverpb.WatchGrpc;
import dev.cairn.proto.etcdserverpb.WatchRequest;
import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.grpc.StatusException;
import io.grpc.stub.ClientCalls;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What real calls and incidents leave in the diagnosis of a member that runs in the test's process. */
@Tag("slow")
@Timeout(180)
class MemberDiagnosisTest {
    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final ByteString KEY = ByteString.copyFromUtf8("k");

    @TempDir
    Path directory;

    private static String evidence(RunningMember member, String kind) {
        return AdminGrpc.newBlockingStub(member.anonymous())
                .diagnose(NoArguments.getDefaultInstance())
                .getFindingsList()
                .stream()
                .filter(finding -> finding.getKind().equals(kind))
                .flatMap(finding -> finding.getEvidenceList().stream())
                .collect(Collectors.joining("\n"));
    }

    private static long put(RunningMember member, int bytes) {
        PutRequest put = PutRequest.newBuilder()
                .setKey(KEY)
                .setValue(ByteString.copyFrom(new byte[bytes]))
                .build();
        return KVGrpc.newBlockingStub(member.anonymous()).put(put).getHeader().getRevision();
    }

    /** Opens a stream, sends one request, and waits for the first response. */
    private static <Q, R> void exchange(RunningMember member, MethodDescriptor<Q, R> method, Q request)
            throws InterruptedException, StatusException {
        var call = ClientCalls.blockingBidiStreamingCall(member.anonymous(), method, CallOptions.DEFAULT);
        call.write(request);
        assertThat(call.read()).isNotNull();
        call.cancel("done", null);
    }

    @Test
    void shouldKeepTheIncidentsOfTwoMembersInOneJvmApart() throws Exception {
        try (RunningMember troubled = new RunningMember(directory.resolve("a"));
                RunningMember healthy = new RunningMember(directory.resolve("b"))) {
            var ignored = AdminGrpc.newBlockingStub(troubled.anonymous())
                    .quotaSet(PrefixQuota.newBuilder()
                            .setPrefix(KEY)
                            .setSoftBytes(10)
                            .build());
            put(troubled, 100);
            await().atMost(LIMIT).until(() -> evidence(troubled, "low-space").contains("soft quota"));
            assertThat(evidence(healthy, "low-space")).isEmpty();
        }
    }

    @Test
    void shouldFindCallsAndStreamsThatKeepFailing() throws Exception {
        try (RunningMember member = new RunningMember(directory, "--max-txn-ops=1", "--max-request-bytes=1000")) {
            KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(member.anonymous());
            var ignored = kv.compact(
                    CompactionRequest.newBuilder().setRevision(put(member, 1)).build());
            RequestOp read = RequestOp.newBuilder()
                    .setRequestRange(RangeRequest.newBuilder().setKey(KEY))
                    .build();
            TxnRequest txn =
                    TxnRequest.newBuilder().addSuccess(read).addSuccess(read).build();
            for (int call = 0; call < 12; call++) {
                assertThatThrownBy(() -> kv.txn(txn)).hasMessageContaining("too many operations");
                assertThatThrownBy(() -> put(member, 600_000)).hasMessageContaining("RESOURCE_EXHAUSTED");
            }
            WatchRequest watch = WatchRequest.newBuilder()
                    .setCreateRequest(
                            WatchCreateRequest.newBuilder().setKey(KEY).setStartRevision(1))
                    .build();
            LeaseKeepAliveRequest renewal =
                    LeaseKeepAliveRequest.newBuilder().setID(7).build();
            await().atMost(LIMIT).untilAsserted(() -> {
                exchange(member, WatchGrpc.getWatchMethod(), watch);
                exchange(member, LeaseGrpc.getLeaseKeepAliveMethod(), renewal);
                assertThat(evidence(member, "failing-clients"))
                        .containsPattern("12 x .*too many operations.* in 12 calls of etcdserverpb.KV/Txn")
                        .containsPattern("compacted.*revision 1 again.*Watch/Watch")
                        .containsPattern("lease not found.*Lease/LeaseKeepAlive")
                        .containsPattern("12 x .*RESOURCE_EXHAUSTED.*KV/Put");
            });
        }
    }
}
