package dev.cairn.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.member.request.FakeStatus;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.LeaseGrpc;
import dev.cairn.proto.etcdserverpb.MaintenanceGrpc;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.StatusRequest;
import dev.cairn.proto.etcdserverpb.WatchGrpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Goal: a learner serves the same requests as etcd's learners, and no others. Method: calls whose handler only records
 * that it was reached.
 */
class LearnerInterceptorTest {
    private final List<String> reached = new ArrayList<>();
    private final FakeStatus status = new FakeStatus();
    private boolean replica;

    @BeforeEach
    void becomeLearner() {
        status.learner = true;
    }

    @Test
    void shouldServeStatusAndSerializableRanges() {
        assertThat(call(MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance()))
                .isEqualTo(Status.OK);
        assertThat(call(
                        KVGrpc.getRangeMethod(),
                        RangeRequest.newBuilder().setSerializable(true).build()))
                .isEqualTo(Status.OK);
        assertThat(reached).hasSize(2);
    }

    @Test
    void shouldRefuseOtherUnaryCalls() {
        assertThat(call(KVGrpc.getRangeMethod(), RangeRequest.getDefaultInstance()))
                .isEqualTo(EtcdError.NOT_SUPPORTED_FOR_LEARNER.status());
        assertThat(call(
                        KVGrpc.getPutMethod(),
                        PutRequest.newBuilder()
                                .setKey(ByteString.copyFromUtf8("k"))
                                .build()))
                .isEqualTo(EtcdError.NOT_SUPPORTED_FOR_LEARNER.status());
        assertThat(reached).isEmpty();
    }

    @Test
    void shouldRefuseAllStreamsButTheSnapshot() {
        assertThat(open(WatchGrpc.getWatchMethod())).isEqualTo(EtcdError.NOT_SUPPORTED_FOR_LEARNER.status());
        assertThat(open(LeaseGrpc.getLeaseKeepAliveMethod())).isEqualTo(EtcdError.NOT_SUPPORTED_FOR_LEARNER.status());
        assertThat(open(KVGrpc.getRangeStreamMethod())).isEqualTo(EtcdError.NOT_SUPPORTED_FOR_LEARNER.status());
        assertThat(open(MaintenanceGrpc.getSnapshotMethod())).isEqualTo(Status.OK);
    }

    @Test
    void shouldServeEverythingAsAVoter() {
        status.learner = false;
        assertThat(call(KVGrpc.getRangeMethod(), RangeRequest.getDefaultInstance()))
                .isEqualTo(Status.OK);
        assertThat(open(WatchGrpc.getWatchMethod())).isEqualTo(Status.OK);
    }

    @Test
    void shouldServeEverythingAsAReplica() {
        replica = true;
        assertThat(call(KVGrpc.getPutMethod(), PutRequest.getDefaultInstance())).isEqualTo(Status.OK);
        assertThat(open(WatchGrpc.getWatchMethod())).isEqualTo(Status.OK);
    }

    private <Q, R> Status open(MethodDescriptor<Q, R> method) {
        return run(method, null);
    }

    private <Q, R> Status call(MethodDescriptor<Q, R> method, Q request) {
        return run(method, request);
    }

    /** The status with which the interceptor ended the call; OK if it let the call through. */
    private <Q, R> Status run(MethodDescriptor<Q, R> method, @org.jspecify.annotations.Nullable Q request) {
        RecordedCall<Q, R> call = new RecordedCall<>(method);
        ServerCall.Listener<Q> listener = new LearnerInterceptor(status, replica)
                .interceptCall(call, new Metadata(), (started, metadata) -> new ServerCall.Listener<Q>() {
                    @Override
                    public void onHalfClose() {
                        reached.add(method.getFullMethodName());
                    }
                });
        if (request != null) {
            listener.onMessage(request);
        }
        listener.onHalfClose();
        return Objects.requireNonNullElse(call.status, Status.OK);
    }
}
