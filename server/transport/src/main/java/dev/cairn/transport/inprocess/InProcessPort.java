package dev.cairn.transport.inprocess;

import dev.cairn.transport.calls.MethodTable;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import java.net.SocketAddress;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/** Starts calls to the services of one run of a member. Thread-safe. */
public final class InProcessPort {
    /** The client's address in the audit, in logs and in the table of clients. */
    public static final SocketAddress ADDRESS = new SocketAddress() {
        private static final long serialVersionUID = 1;

        @Override
        public String toString() {
            return "in-process";
        }
    };

    private static final ServerStreamTracer.Factory UNTRACED = new ServerStreamTracer.Factory() {
        @Override
        public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
            return new ServerStreamTracer() {};
        }
    };

    private final MethodTable methods;
    private final Context context;
    private final ServerStreamTracer.Factory tracers;
    private final Executor eventLoop;
    private final Set<InProcessCall<?, ?, ?>> open = ConcurrentHashMap.newKeySet();
    private volatile boolean closed;

    public InProcessPort(
            List<ServerServiceDefinition> services, ServerStreamTracer.Factory tracers, Executor eventLoop) {
        this(new MethodTable(services), tracers, eventLoop, Context.ROOT);
    }

    /**
     * A port for the inner calls of another call. They inherit its context, and no metric counts them.
     *
     * @param eventLoop runs tasks one at a time, in order
     */
    public InProcessPort(MethodTable methods, Executor eventLoop, Context context) {
        this(methods, UNTRACED, eventLoop, context);
    }

    private InProcessPort(
            MethodTable methods, ServerStreamTracer.Factory tracers, Executor eventLoop, Context context) {
        this.methods = methods;
        this.tracers = tracers;
        this.eventLoop = eventLoop;
        this.context = context;
    }

    /** Starts a call with its first request. The service sees it on the event loop. */
    public <Q, R> ClientStream<Q> start(
            MethodDescriptor<Q, R> method, Metadata headers, Q request, ClientStream.Listener<R> listener) {
        var call = new InProcessCall<>(methods.require(method), method, this::post, tracers, listener, open, context);
        // Added before the check, so that either this call or close() ends it.
        open.add(call);
        if (closed) {
            call.abort(Status.UNAVAILABLE.withDescription(ClientStream.NOT_SERVING));
            return call;
        }
        call.begin(headers, request);
        return call;
    }

    private void post(Runnable event) {
        try {
            eventLoop.execute(event);
        } catch (RejectedExecutionException e) {
            // The member has stopped. Closing the port has ended the call.
        }
    }

    /** Ends the open calls, as the loss of a connection does, and refuses new ones. */
    public void close() {
        closed = true;
        open.forEach(call -> call.abort(Status.UNAVAILABLE.withDescription("the connection to the member has ended")));
    }
}
