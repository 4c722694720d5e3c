package dev.cairn.rpc;

import com.google.protobuf.Message;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import io.grpc.ForwardingServerCall;
import io.grpc.ForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import org.jspecify.annotations.Nullable;

/**
 * Reports the inner writes of locks and elections to their {@link AuditedCall}. It refuses none, because a call that
 * ends must be able to delete its key. Thread-safe.
 */
final class InnerWrites implements ServerInterceptor {
    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata metadata, ServerCallHandler<Q, R> next) {
        AuditedCall<?, ?> outer = AuditInterceptor.OUTER.get();
        if (outer == null || call.getMethodDescriptor().getType() != MethodDescriptor.MethodType.UNARY) {
            return next.startCall(call, metadata);
        }
        Reported<Q, R> reported = new Reported<>(call, outer);
        return new ForwardingServerCallListener.SimpleForwardingServerCallListener<>(
                next.startCall(reported, metadata)) {
            @Override
            public void onMessage(Q request) {
                reported.write = request instanceof RangeRequest ? null : (Message) request;
                super.onMessage(request);
            }
        };
    }

    /** Holds the response back until the write is recorded. */
    private static final class Reported<Q, R> extends ForwardingServerCall.SimpleForwardingServerCall<Q, R> {
        private final AuditedCall<?, ?> outer;
        private @Nullable Message write;
        private @Nullable R response;

        Reported(ServerCall<Q, R> call, AuditedCall<?, ?> outer) {
            super(call);
            this.outer = outer;
        }

        @Override
        public void sendMessage(R message) {
            response = message;
        }

        @Override
        public void close(Status status, Metadata trailers) {
            Runnable respond = () -> {
                if (response != null) {
                    super.sendMessage(response);
                }
                super.close(status, trailers);
            };
            if (write == null) {
                respond.run();
            } else {
                outer.wrote(write, response, status, respond);
            }
        }
    }
}
