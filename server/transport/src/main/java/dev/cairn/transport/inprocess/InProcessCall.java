package dev.cairn.transport.inprocess;

import dev.cairn.serving.ServedCall;
import dev.cairn.transport.calls.CallAttributes;
import dev.cairn.transport.calls.SentResponse;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import java.util.Set;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * One call, as both its service and its caller see it. The service gets its events on the event loop. The
 * caller's listener runs on the thread that responds. Thread-safe.
 *
 * @param <Q> the request
 * @param <S> the response as the service sends it, which may be encoded already
 * @param <R> the response as the caller reads it
 */
final class InProcessCall<Q, S, R> extends ServedCall<Q, S> implements ClientStream<Q> {
    /** The metrics count the bytes of the network, and these messages never cross it. */
    private static final long NO_BYTES = 0;

    private final MethodDescriptor<Q, R> expected;
    private final Executor eventLoop;
    private final ServerStreamTracer.Factory tracers;
    private final ClientStream.Listener<R> caller;
    private final Set<InProcessCall<?, ?, ?>> open;

    /** Whether the caller has asked for the next response. */
    private volatile boolean ready = true;

    /** The request that waits for the service's demand. Confined to the event loop. */
    private @Nullable Q offered;

    /** @param open the call removes itself at its end */
    InProcessCall(
            ServerMethodDefinition<Q, S> served,
            MethodDescriptor<Q, R> expected,
            Executor eventLoop,
            ServerStreamTracer.Factory tracers,
            ClientStream.Listener<R> caller,
            Set<InProcessCall<?, ?, ?>> open,
            Context parent) {
        super(served, attributesOf(eventLoop), parent.withCancellation());
        this.expected = expected;
        this.eventLoop = eventLoop;
        this.tracers = tracers;
        this.caller = caller;
        this.open = open;
    }

    private static Attributes attributesOf(Executor eventLoop) {
        return Attributes.newBuilder()
                .set(CallAttributes.EVENT_LOOP, eventLoop)
                .set(Grpc.TRANSPORT_ATTR_REMOTE_ADDR, InProcessPort.ADDRESS)
                .build();
    }

    void begin(Metadata headers, Q request) {
        onLoop(() -> {
            offered = request;
            traceWith(tracers.newServerStreamTracer(expected.getFullMethodName(), headers));
            startService(headers);
        });
    }

    @Override
    public void offer(Q request) {
        onLoop(() -> {
            offered = offered == null ? request : offered;
            deliver();
        });
    }

    @Override
    public void request(int count) {
        onLoop(() -> {
            addDemand(count);
            deliver();
        });
    }

    private void deliver() {
        Q request = offered;
        if (request != null && hasDemand()) {
            offered = null;
            countRequest(NO_BYTES);
            listener().onMessage(request);
            if (expected.getType().clientSendsOneMessage() && isOpen()) {
                listener().onHalfClose();
            }
        }
    }

    @Override
    public void next() {
        onLoop(() -> {
            ready = true;
            listener().onReady();
        });
    }

    @Override
    public void sendHeaders(Metadata headers) {
        // The services send none.
    }

    @Override
    public void sendMessage(S message) {
        ready = false;
        if (!expected.getType().serverSendsOneMessage()) {
            eventLoop.execute(() -> countResponse(NO_BYTES));
        }
        caller.onResponse(new SentResponse<>(getMethodDescriptor(), message, expected));
    }

    @Override
    public void close(Status status, Metadata trailers) {
        if (markCompleted()) {
            end(status);
        }
    }

    @Override
    public void cancel() {
        abort(Status.CANCELLED);
    }

    /** Ends the call against the will of its service. */
    void abort(Status status) {
        if (markCancelled()) {
            end(status);
        }
    }

    private void end(Status status) {
        open.remove(this);
        caller.onClose(status);
        eventLoop.execute(() -> {
            // The only response of a call is counted here, which saves a task.
            if (status.isOk() && expected.getType().serverSendsOneMessage()) {
                countResponse(NO_BYTES);
            }
            reportEnd(status);
        });
    }

    private void onLoop(Runnable event) {
        eventLoop.execute(() -> whileOpen(event));
    }

    /** The caller is in the same process, so it may see the exception. */
    @Override
    protected void onFailure(Throwable failure) {
        logFailure(failure);
        abort(Status.INTERNAL.withDescription(failure.toString()).withCause(failure));
    }

    @Override
    public boolean isReady() {
        return ready && isOpen();
    }
}
