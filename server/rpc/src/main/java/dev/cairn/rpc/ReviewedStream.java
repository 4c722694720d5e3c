package dev.cairn.rpc;

import com.google.protobuf.Message;
import dev.cairn.auth.Operation;
import dev.cairn.member.access.Access;
import dev.cairn.member.access.Grant;
import dev.cairn.proto.EtcdError;
import dev.cairn.transport.calls.CuttableStreams;
import io.grpc.ForwardingServerCall;
import io.grpc.ForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import org.jspecify.annotations.Nullable;

/**
 * A stream of responses that is cut off when its caller loses the permission for its request. Reviews begin with the
 * first response: until then the service's own check may be waiting for this member to catch up. Confined to the event
 * loop of the call, except that any thread may send.
 */
final class ReviewedStream<Q, R> extends ForwardingServerCall.SimpleForwardingServerCall<Q, R> {
    private final CuttableStreams self = new CuttableStreams();
    private final Operation operation;
    private final Grant grant;
    private @Nullable Message request;
    private volatile boolean responding;

    private ReviewedStream(ServerCall<Q, R> call, Access access, Operation operation) {
        super(call);
        this.operation = operation;
        this.grant = access.follow(Caller.current().credentials(), this::review);
    }

    static <Q, R> ServerCallHandler<Q, R> around(ServerCallHandler<Q, R> service, Access access, Operation operation) {
        return (call, metadata) -> new ReviewedStream<>(call, access, operation).start(metadata, service);
    }

    private ServerCall.Listener<Q> start(Metadata metadata, ServerCallHandler<Q, R> service) {
        return new ForwardingServerCallListener.SimpleForwardingServerCallListener<>(
                self.start(this, metadata, service)) {
            @Override
            public void onMessage(Q message) {
                request = (Message) message;
                super.onMessage(message);
            }

            @Override
            public void onCancel() {
                grant.close();
                super.onCancel();
            }

            @Override
            public void onComplete() {
                grant.close();
                super.onComplete();
            }
        };
    }

    @Override
    public void sendMessage(R message) {
        if (!responding) {
            responding = true;
            grant.reviewLater();
        }
        super.sendMessage(message);
    }

    private void review(Grant.Review review) {
        EtcdError refusal = responding && request != null ? review.refusal(operation, request) : null;
        if (refusal != null) {
            self.cutAll(refusal.status());
        }
    }
}
