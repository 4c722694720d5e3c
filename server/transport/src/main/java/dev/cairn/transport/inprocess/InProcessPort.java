package dev.cairn.transport.inprocess;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import java.net.SocketAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;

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

    private final Map<String, ServerMethodDefinition<?, ?>> methods = new HashMap<>();
    private final ServerStreamTracer.Factory tracers;
    private final Executor eventLoop;
    private final BooleanSupplier paused;
    private final Set<InProcessCall<?, ?, ?>> open = ConcurrentHashMap.newKeySet();
    private volatile boolean closed;

    /** @param paused whether calls have to wait for the event loop, because the member is frozen */
    public InProcessPort(
            List<ServerServiceDefinition> services,
            ServerStreamTracer.Factory tracers,
            Executor eventLoop,
            BooleanSupplier paused) {
        this.tracers = tracers;
        this.eventLoop = eventLoop;
        this.paused = paused;
        for (ServerServiceDefinition service : services) {
            for (ServerMethodDefinition<?, ?> method : service.getMethods()) {
                methods.put(method.getMethodDescriptor().getFullMethodName(), method);
            }
        }
    }

    /** Starts a call with its first request. The listener may be called before this returns. */
    @SuppressWarnings("unchecked") // The name of the method determines the type of its request.
    public <Q, R> ClientStream<Q> start(
            MethodDescriptor<Q, R> method, Metadata headers, Q request, ClientStream.Listener<R> listener) {
        String name = method.getFullMethodName();
        var served = (ServerMethodDefinition<Q, ?>) Objects.requireNonNull(methods.get(name), name);
        var lane = new CallLane(eventLoop);
        var call =
                new InProcessCall<>(served, method, lane, tracers.newServerStreamTracer(name, headers), listener, open);
        // Added before the check, so that either this call or close() ends it.
        open.add(call);
        if (closed) {
            call.abort(Status.UNAVAILABLE.withDescription(ClientStream.NOT_SERVING));
            return call;
        }
        Runnable begin = () -> call.begin(headers, request);
        lane.open(begin, method.getType() == MethodDescriptor.MethodType.UNARY && !paused.getAsBoolean());
        return call;
    }

    /** Ends the open calls, as the loss of a connection does, and refuses new ones. */
    public void close() {
        closed = true;
        open.forEach(call -> call.abort(Status.UNAVAILABLE.withDescription("the connection to the member has ended")));
    }
}
