package dev.cairn.rpc;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.member.entry.RequestText;
import dev.cairn.member.request.FakeStatus;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.AuthUserAddRequest;
import dev.cairn.proto.etcdserverpb.Compare;
import dev.cairn.proto.etcdserverpb.InternalAuthenticateRequest;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.proto.etcdserverpb.LeaseGrpc;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RequestOp;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.telemetry.metrics.Metrics;
import io.grpc.InternalMetadata;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests the metadata of clients, and which parts of a request appear in the log. */
class LimitsTest {
    private final FakeStatus status = new FakeStatus();
    private final Metrics metrics = new Metrics();
    private boolean stalled;
    private int refusedRenewals;
    private final LeaderWatch watch = new LeaderWatch(status, () -> stalled, () -> refusedRenewals++);
    private final ClientMetadata interceptor = new ClientMetadata(watch, metrics.server.clientRequestsTotal);

    private static final MethodDescriptor.Marshaller<String> TEXT = new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(String value) {
            return new ByteArrayInputStream(new byte[0]);
        }

        @Override
        public String parse(InputStream stream) {
            return "";
        }
    };

    private static RecordedCall<String, String> call(MethodDescriptor.MethodType type) {
        return new RecordedCall<>(MethodDescriptor.newBuilder(TEXT, TEXT)
                .setType(type)
                .setFullMethodName("a/b")
                .build());
    }

    /** The handler of a call: the call that it was given, and whether it was cancelled. */
    private static final class Handler extends ServerCall.Listener<String> {
        private @Nullable ServerCall<String, String> call;
        private boolean released;

        @Override
        public void onCancel() {
            released = true;
        }
    }

    private Handler start(RecordedCall<String, String> call, String... metadata) {
        Metadata headers = new Metadata();
        for (int i = 0; i < metadata.length; i += 2) {
            headers.put(Metadata.Key.of(metadata[i], Metadata.ASCII_STRING_MARSHALLER), metadata[i + 1]);
        }
        Handler handler = new Handler();
        interceptor.interceptCall(call, headers, (seen, ignored) -> {
            handler.call = seen;
            return handler;
        });
        return handler;
    }

    @Test
    void shouldRefuseCallsThatRequireAMissingLeader() {
        status.leader = 0;
        for (MethodDescriptor.MethodType type :
                List.of(MethodDescriptor.MethodType.UNARY, MethodDescriptor.MethodType.BIDI_STREAMING)) {
            RecordedCall<String, String> refused = call(type);
            assertThat(start(refused, "hasleader", "true").call).isNull();
            assertThat(refused.status)
                    .hasToString("Status{code=UNAVAILABLE, description=etcdserver: no leader, cause=null}");
            assertThat(start(call(type)).call).as("who does not ask").isNotNull();
            assertThat(start(call(type), "hasleader", "false").call).isNotNull();
        }
    }

    @Test
    void shouldEndStreamsAfterThreeChecksWithoutLeader() {
        RecordedCall<String, String> bound = call(MethodDescriptor.MethodType.BIDI_STREAMING);
        RecordedCall<String, String> free = call(MethodDescriptor.MethodType.BIDI_STREAMING);
        Handler handler = start(bound, "hasleader", "true");
        start(free);
        status.leader = 0;
        watch.check();
        watch.check();
        status.leader = 2;
        watch.check();
        status.leader = 0;
        watch.check();
        watch.check();
        assertThat(bound.status).as("not three in a row yet").isNull();
        watch.check();
        assertThat(String.valueOf(bound.status)).contains("etcdserver: no leader");
        assertThat(handler.released).isTrue();
        assertThat(free.status).isNull();
        assertThat(watch.streams()).isZero();
        ServerCall<String, String> seen = java.util.Objects.requireNonNull(handler.call);
        assertThat(seen.isCancelled()).isTrue();
        seen.sendMessage("late");
        seen.close(Status.OK, new Metadata());
        assertThat(bound.responses).isEmpty();
    }

    @Test
    void shouldEndAndRefuseStreamsWhileTheMemberIsStalled() {
        RecordedCall<String, String> bound = call(MethodDescriptor.MethodType.BIDI_STREAMING);
        start(bound, "hasleader", "true");
        stalled = true;
        watch.check();
        assertThat(String.valueOf(bound.status)).contains("etcdserver: no leader");
        assertThat(start(call(MethodDescriptor.MethodType.BIDI_STREAMING), "hasleader", "true").call)
                .isNull();
        assertThat(start(call(MethodDescriptor.MethodType.BIDI_STREAMING)).call).isNotNull();
        stalled = false;
        assertThat(start(call(MethodDescriptor.MethodType.BIDI_STREAMING), "hasleader", "true").call)
                .isNotNull();
    }

    @Test
    void shouldKeepAndAdmitRenewalsWhileTheMemberIsStalled() {
        MethodDescriptor<String, String> method =
                LeaseGrpc.getLeaseKeepAliveMethod().toBuilder(TEXT, TEXT).build();
        RecordedCall<String, String> open = new RecordedCall<>(method);
        start(open, "hasleader", "true");
        stalled = true;
        watch.check();

        assertThat(open.status).isNull();
        assertThat(start(new RecordedCall<>(method), "hasleader", "true").call).isNotNull();
        assertThat(refusedRenewals).isZero();
    }

    @Test
    void shouldReportTheRenewalsThatItCutsOrRefuses() {
        MethodDescriptor<String, String> method =
                LeaseGrpc.getLeaseKeepAliveMethod().toBuilder(TEXT, TEXT).build();
        start(new RecordedCall<>(method), "hasleader", "true");
        status.leader = 0;
        for (int i = 0; i < 10; i++) {
            watch.check();
        }
        start(call(MethodDescriptor.MethodType.BIDI_STREAMING), "hasleader", "true");
        assertThat(refusedRenewals).isOne();

        start(new RecordedCall<>(method), "hasleader", "true");
        assertThat(refusedRenewals).isEqualTo(2);
    }

    @Test
    void shouldRemoveEndedStreams() {
        RecordedCall<String, String> call = call(MethodDescriptor.MethodType.BIDI_STREAMING);
        Handler handler = start(call, "hasleader", "true");
        assertThat(watch.streams()).isOne();
        java.util.Objects.requireNonNull(handler.call).close(Status.OK, new Metadata());
        assertThat(watch.streams()).isZero();
    }

    @Test
    void shouldCountABoundedNumberOfVersions() {
        start(call(MethodDescriptor.MethodType.UNARY), "client-api-version", "3.7");
        start(call(MethodDescriptor.MethodType.BIDI_STREAMING), "client-api-version", "3.7");
        start(call(MethodDescriptor.MethodType.UNARY));
        for (int i = 0; i < 1000; i++) {
            start(call(MethodDescriptor.MethodType.UNARY), "client-api-version", "v" + i);
        }
        List<String> series = metrics.render()
                .lines()
                .filter(line -> line.startsWith("etcd_server_client_requests_total{"))
                .toList();
        assertThat(series)
                .contains(
                        "etcd_server_client_requests_total{client_api_version=\"3.7\",type=\"unary\"} 1",
                        "etcd_server_client_requests_total{client_api_version=\"3.7\",type=\"stream\"} 1")
                .hasSizeLessThan(200);
    }

    @Test
    void shouldRefuseAVersionThatIsNotAscii() {
        for (MethodDescriptor.MethodType type :
                List.of(MethodDescriptor.MethodType.UNARY, MethodDescriptor.MethodType.BIDI_STREAMING)) {
            Metadata headers = InternalMetadata.newMetadata(
                    "client-api-version".getBytes(US_ASCII), new byte[] {'3', (byte) 0xff});
            RecordedCall<String, String> call = call(type);
            interceptor.interceptCall(call, headers, (seen, ignored) -> new ServerCall.Listener<>() {});
            assertThat(call.status).isEqualTo(EtcdError.INVALID_CLIENT_API_VERSION.status());
        }
    }

    @Test
    void shouldNotShowValuesOrPasswordsInText() {
        PutRequest put = PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("k\u0001"))
                .setValue(ByteString.copyFromUtf8("secret"))
                .setLease(7)
                .build();
        assertThat(RequestText.of(put)).isEqualTo("key:\"k\\001\" value_size:6 lease:7");
        TxnRequest inner = TxnRequest.newBuilder()
                .addSuccess(RequestOp.newBuilder().setRequestPut(put))
                .build();
        TxnRequest txn = TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder()
                        .setKey(ByteString.copyFromUtf8("c"))
                        .setTarget(Compare.CompareTarget.VALUE)
                        .setValue(ByteString.copyFromUtf8("secret")))
                .addFailure(RequestOp.newBuilder().setRequestTxn(inner))
                .build();
        assertThat(RequestText.of(txn)).contains("value_size:6").doesNotContain("secret");
        assertThat(RequestText.of(InternalRaftRequest.newBuilder().setTxn(txn).build()))
                .doesNotContain("secret");
        assertThat(RequestText.of(InternalRaftRequest.newBuilder()
                        .setAuthUserAdd(AuthUserAddRequest.newBuilder()
                                .setName("alice")
                                .setPassword("secret")
                                .setHashedPassword("secret"))
                        .build()))
                .contains("alice")
                .doesNotContain("secret");
        assertThat(RequestText.of(InternalRaftRequest.newBuilder()
                        .setAuthenticate(InternalAuthenticateRequest.newBuilder()
                                .setName("alice")
                                .setPassword("secret")
                                .setSimpleToken("secret"))
                        .build()))
                .contains("alice")
                .doesNotContain("secret");
    }
}
