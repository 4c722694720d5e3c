package dev.cairn.proxy.rpc;

import dev.cairn.serving.ConnectionMemory;
import dev.cairn.serving.Holding;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;

/**
 * Counts, with each call of a client, the call that the proxy makes to a member for it. The port counts only its own
 * stream, which is the smaller half. Thread-safe.
 */
final class MemberCallMemory implements ServerInterceptor {
    /** The heap that a call of grpc-java takes, with its state for retries. */
    static final int CALL_BYTES = 3 << 10;

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        ServerCall.Listener<Q> listener = next.startCall(call, headers);
        ConnectionMemory memory = call.getAttributes().get(ConnectionMemory.KEY);
        if (memory == null) {
            // The transport of grpc-java counts no memory.
            return listener;
        }
        Holding held = memory.longLived();
        held.resize(CALL_BYTES);
        return new SimpleForwardingServerCallListener<>(listener) {
            @Override
            public void onComplete() {
                held.release();
                super.onComplete();
            }

            @Override
            public void onCancel() {
                held.release();
                super.onCancel();
            }
        };
    }
}
