package dev.cairn.serving;

import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.InternalStatus;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import java.util.concurrent.atomic.AtomicReferenceFieldUpdater;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The life cycle of a call, which is the same for gRPC, the JSON gateway and calls in the process. A subclass moves the
 * messages. This class has the state, the service's demand for requests, and the reports to service and tracer.
 *
 * <pre>
 * from            transition      to
 * OPEN            markDraining    DRAINING
 * OPEN, DRAINING  markCompleted   COMPLETED
 * OPEN, DRAINING  markCancelled   CANCELLED
 * </pre>
 *
 * <p>Only one transition to a final state succeeds, and its caller has {@link #reportEnd} run. So the service learns of
 * the end once, and gets no event after it.
 *
 * <p>Services see only the {@link ServerCall}. The methods that this class adds are for transports: any thread may
 * read and change the state, and the rest is confined to the call's event loop.
 *
 * @param <Q> the request
 * @param <S> the response as the service sends it, which may be encoded already
 */
public abstract class ServedCall<Q, S> extends ServerCall<Q, S> {
    /** The status of a call whose service has thrown an exception that is not meant for the client. */
    protected static final Status APPLICATION_ERROR =
            Status.UNKNOWN.withDescription("Application error processing RPC");

    private static final Logger LOG = LoggerFactory.getLogger(ServedCall.class);
    private static final Context.Key<ServedCall<?, ?>> CURRENT = Context.key("dev.cairn.served-call");
    private static final Listener<Object> NO_LISTENER = new Listener<>() {};
    private static final ServerStreamTracer NO_TRACER = new ServerStreamTracer() {};

    /** An {@code AtomicReference} would be another object for each call. */
    @SuppressWarnings("rawtypes") // A class literal has no type arguments.
    private static final AtomicReferenceFieldUpdater<ServedCall, State> STATE =
            AtomicReferenceFieldUpdater.newUpdater(ServedCall.class, State.class, "state");

    private enum State {
        /** The service gets requests and may respond. */
        OPEN,
        /** The status is decided, but waits behind responses that the client has not taken. */
        DRAINING,
        /** The status has been passed on for the client. */
        COMPLETED,
        /** The client or the transport has ended the call. */
        CANCELLED
    }

    private final ServerMethodDefinition<Q, S> method;
    private final Attributes attributes;
    private final Context.CancellableContext context;

    private volatile State state = State.OPEN;
    private volatile @Nullable RequestHolders requestHolders;

    private Listener<Q> listener;
    private @Nullable Context eventContext;
    private ServerStreamTracer tracer = NO_TRACER;

    /** The number of requests that the service has asked for and has not received. */
    private int demand;

    private int requestCount;
    private int responseCount;

    /** @param context is current during each event, and is cancelled at the end of the call */
    @SuppressWarnings("unchecked") // The empty listener ignores requests of any type.
    protected ServedCall(
            ServerMethodDefinition<Q, S> method, Attributes attributes, Context.CancellableContext context) {
        this.method = method;
        this.attributes = attributes;
        this.context = context;
        this.listener = (Listener<Q>) NO_LISTENER;
    }

    /** The holders of the request that this thread works for; null if it is short, or no port counts it. */
    public static @Nullable RequestHolders holdersOfCurrentRequest() {
        ServedCall<?, ?> call = CURRENT.get();
        return call == null ? null : call.requestHolders;
    }

    // The state

    public final boolean isOpen() {
        return state == State.OPEN;
    }

    public final boolean hasEnded() {
        return isFinal(state);
    }

    @Override
    public final boolean isCancelled() {
        return state == State.CANCELLED;
    }

    /** Returns false if the call is no longer open. */
    public final boolean markDraining() {
        return STATE.compareAndSet(this, State.OPEN, State.DRAINING);
    }

    /** Returns false if the call has ended before. */
    public final boolean markCompleted() {
        return markEnded(State.COMPLETED);
    }

    /** Returns false if the call has ended before. */
    public final boolean markCancelled() {
        return markEnded(State.CANCELLED);
    }

    private boolean markEnded(State last) {
        for (State seen = state; !isFinal(seen); seen = state) {
            if (STATE.compareAndSet(this, seen, last)) {
                return true;
            }
        }
        return false;
    }

    private static boolean isFinal(State state) {
        return state == State.COMPLETED || state == State.CANCELLED;
    }

    // Events for the service

    /** Runs an event in the call's context, unless the call is no longer open. An exception ends only this call. */
    public final void whileOpen(Runnable event) {
        if (isOpen()) {
            runInContext(event);
        }
    }

    /** Passes the call to its service. This must be a part of the first event. */
    public final void startService(Metadata headers) {
        listener = method.getServerCallHandler().startCall(this, headers);
    }

    /** Returns the service's listener, or one that ignores all events while the service has not started. */
    public final Listener<Q> listener() {
        return listener;
    }

    /** Tells the tracer, the context and the service that the call has reached its final state. */
    public final void reportEnd(Status status) {
        RequestHolders holders = requestHolders;
        if (holders != null) {
            holders.onCallEnded();
        }
        tracer.streamClosed(status);
        // Only the cause tells interceptors of a refusal that did not come from the service.
        context.cancel(status.isOk() ? null : InternalStatus.asRuntimeExceptionWithoutStacktrace(status, null));
        runInContext(isCancelled() ? listener::onCancel : listener::onComplete);
    }

    private void runInContext(Runnable event) {
        if (eventContext == null) {
            // A call in the process keeps the outer call, whose request it passes on.
            eventContext = attributes.get(ConnectionMemory.KEY) == null ? context : context.withValue(CURRENT, this);
        }
        Context current = eventContext;
        Context previous = current.attach();
        try {
            event.run();
        } catch (Throwable t) {
            onFailure(t);
            if (t instanceof Error error) {
                throw error;
            }
        } finally {
            current.detach(previous);
        }
    }

    /** An event has thrown this exception. The subclass must end the call, unless it is no longer open. */
    protected abstract void onFailure(Throwable failure);

    protected final void logFailure(Throwable failure) {
        LOG.atError()
                .setMessage("unexpected exception in gRPC service")
                .addKeyValue("method", getMethodDescriptor().getFullMethodName())
                .setCause(failure)
                .log();
    }

    // Demand and tracing

    /** Sets the tracer, which is told of each message and of the end. A call without one is not counted. */
    public final void traceWith(ServerStreamTracer ofCall) {
        tracer = ofCall;
    }

    /** The service accepts this many more requests. */
    public final void addDemand(int count) {
        demand = (int) Math.min(Integer.MAX_VALUE, (long) demand + count);
    }

    public final boolean hasDemand() {
        return demand > 0;
    }

    /** Counts a request that the service is about to get, and subtracts it from the demand. */
    public final void countRequest(long uncompressedBytes) {
        demand--;
        if (uncompressedBytes > PortMemory.STREAM_BYTES
                && getMethodDescriptor().getType().clientSendsOneMessage()) {
            ConnectionMemory memory = attributes.get(ConnectionMemory.KEY);
            requestHolders = memory == null ? null : new RequestHolders(memory, uncompressedBytes);
        }
        tracer.inboundMessage(requestCount++);
        tracer.inboundUncompressedSize(uncompressedBytes);
    }

    public final void countResponse(long bytes) {
        tracer.outboundMessage(responseCount++);
        tracer.outboundUncompressedSize(bytes);
    }

    @Override
    public final MethodDescriptor<Q, S> getMethodDescriptor() {
        return method.getMethodDescriptor();
    }

    @Override
    public final Attributes getAttributes() {
        return attributes;
    }
}
