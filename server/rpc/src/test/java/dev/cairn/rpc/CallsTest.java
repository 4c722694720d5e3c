package dev.cairn.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RangeResponse;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.stub.ServerCalls;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Goal: work that waits for a thread is released when its own call is cancelled, and only then. */
class CallsTest {
    private final RecordedCall<RangeRequest, RangeResponse> call = new RecordedCall<>(KVGrpc.getRangeMethod());
    private final Context.CancellableContext context = Context.ROOT.withCancellation();
    private final List<Runnable> queue = new ArrayList<>();
    private final List<RangeRequest> served = new ArrayList<>();

    @Test
    void shouldReleaseTheRequestOfACancelledCallThatIsStillQueued() {
        WeakReference<RangeRequest> request = enqueue();

        call.cancelled = true;
        context.cancel(null);

        // The first collection may have started while the request was still referenced.
        for (int i = 0; i < 10 && !request.refersTo(null); i++) {
            System.gc();
        }
        assertThat(request.get()).isNull();
        assertThat(queue).hasSize(1);
    }

    @Test
    void shouldRunTheWorkOfAnOpenCallWhoseContextHasEnded() {
        WeakReference<RangeRequest> request = enqueue();

        context.cancel(null);
        queue.forEach(Runnable::run);

        assertThat(served).containsExactly(request.get());
    }

    private WeakReference<RangeRequest> enqueue() {
        ServerCallHandler<RangeRequest, RangeResponse> handler = ServerCalls.asyncUnaryCall(
                (request, observer) -> Calls.runOn(queue::add, observer, context, () -> served.add(request)));
        RangeRequest request = RangeRequest.newBuilder().setLimit(1).build();
        ServerCall.Listener<RangeRequest> listener = handler.startCall(call, new Metadata());
        listener.onMessage(request);
        listener.onHalfClose();
        return new WeakReference<>(request);
    }
}
