package dev.cairn.rpc;

import dev.cairn.failpoint.FailPoint;
import dev.cairn.member.request.MemberStatus;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.cairnpb.AdminGrpc;
import dev.cairn.proto.etcdserverpb.MaintenanceGrpc;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.StatusRequest;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import java.util.function.Predicate;

/**
 * Refuses requests that a learner does not serve: all except its status, serializable ranges and snapshots of its
 * store. As in etcd, the same rule applies to all services. The member's role is checked when the request arrives, so a
 * learner that was promoted in the meantime serves it. A replica serves everything. Thread-safe.
 */
public final class LearnerInterceptor implements ServerInterceptor {
    private final MemberStatus status;
    private final boolean replica;

    public LearnerInterceptor(MemberStatus status, boolean replica) {
        this.status = status;
        this.replica = replica;
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata metadata, ServerCallHandler<Q, R> next) {
        boolean learner = !replica && status.isLearner();
        FailPoint.AFTER_IS_MEMBER_EXIST.hit();
        // The console shows a learner too.
        if (!learner || AdminGrpc.SERVICE_NAME.equals(call.getMethodDescriptor().getServiceName())) {
            return next.startCall(call, metadata);
        }
        MethodDescriptor<Q, R> method = call.getMethodDescriptor();
        if (method.getType() != MethodDescriptor.MethodType.UNARY) {
            return method.getFullMethodName()
                            .equals(MaintenanceGrpc.getSnapshotMethod().getFullMethodName())
                    ? next.startCall(call, metadata)
                    : ClientMetadata.refuse(call, EtcdError.NOT_SUPPORTED_FOR_LEARNER);
        }
        return servingOnly(request -> !status.isLearner() || isServed(request), call, next.startCall(call, metadata));
    }

    /** Refuses the call at a request that is not served. */
    static <Q> ServerCall.Listener<Q> servingOnly(
            Predicate<Object> served, ServerCall<Q, ?> call, ServerCall.Listener<Q> service) {
        return new SimpleForwardingServerCallListener<>(service) {
            private boolean refused;

            @Override
            public void onMessage(Q request) {
                if (!served.test(request)) {
                    refused = true;
                    ClientMetadata.refuse(call, EtcdError.NOT_SUPPORTED_FOR_LEARNER);
                    return;
                }
                super.onMessage(request);
            }

            @Override
            public void onHalfClose() {
                if (!refused) {
                    super.onHalfClose();
                }
            }
        };
    }

    private static boolean isServed(Object request) {
        return request instanceof StatusRequest || (request instanceof RangeRequest range && range.getSerializable());
    }
}
