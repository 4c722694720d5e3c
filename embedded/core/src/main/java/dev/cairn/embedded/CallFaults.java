package dev.cairn.embedded;

import dev.cairn.member.api.EtcdError;
import dev.cairn.transport.net.EventLoops;
import io.grpc.Context;
import io.grpc.ForwardingServerCall;
import io.grpc.ForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;

/** The faults for single calls that a test has planned, for all members of its cluster. Thread-safe. */
final class CallFaults implements ServerInterceptor {
    /** Without {@code equals}, so that each of two equal plans hits one call. */
    private static final class Plan {
        final String method;
        final ServerInterceptor fault;

        Plan(String method, ServerInterceptor fault) {
            this.method = method;
            this.fault = fault;
        }
    }

    private final Queue<Plan> plans = new ConcurrentLinkedQueue<>();
    private final Set<WatchCall<?, ?>> watches = ConcurrentHashMap.newKeySet();

    void plan(String method, ServerInterceptor fault) {
        plans.add(new Plan(method, fault));
    }

    void clear() {
        plans.clear();
    }

    /** A stream ends before anything that its member does later. */
    void dropWatches() {
        watches.forEach(WatchCall::drop);
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        String method = call.getMethodDescriptor().getBareMethodName();
        for (Plan plan : plans) {
            if (plan.method.equals(method) && plans.remove(plan)) {
                return plan.fault.interceptCall(call, headers, next);
            }
        }
        return "Watch".equals(method) ? new WatchCall<>(call).start(headers, next) : next.startCall(call, headers);
    }

    private static Executor eventLoopOf(ServerCall<?, ?> call) {
        return Objects.requireNonNull(call.getAttributes().get(EventLoops.OF_CONNECTION));
    }

    record Refusal(CallError error) implements ServerInterceptor {
        @Override
        public <Q, R> ServerCall.Listener<Q> interceptCall(
                ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
            call.close(EtcdError.valueOf(error.name()).status(), new Metadata());
            return new ServerCall.Listener<>() {};
        }
    }

    /** A service begins a unary call when its client has closed its side. */
    record Delay(Duration delay) implements ServerInterceptor {
        @Override
        public <Q, R> ServerCall.Listener<Q> interceptCall(
                ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
            return new ForwardingServerCallListener.SimpleForwardingServerCallListener<>(
                    next.startCall(call, headers)) {
                @Override
                public void onHalfClose() {
                    CompletableFuture.delayedExecutor(
                                    TimeUnit.NANOSECONDS.convert(delay), TimeUnit.NANOSECONDS, eventLoopOf(call))
                            .execute(Context.current().wrap(() -> {
                                if (!call.isCancelled()) {
                                    delegate().onHalfClose();
                                }
                            }));
                }
            };
        }
    }

    record LostResponse() implements ServerInterceptor {
        @Override
        public <Q, R> ServerCall.Listener<Q> interceptCall(
                ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
            var losing = new ForwardingServerCall.SimpleForwardingServerCall<>(call) {
                @Override
                public void sendMessage(R response) {
                    try {
                        // A long response holds back compaction until it is closed.
                        call.getMethodDescriptor().streamResponse(response).close();
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                }

                @Override
                public void close(Status status, Metadata trailers) {
                    super.close(EtcdError.TIMEOUT.status(), trailers);
                }
            };
            return next.startCall(losing, headers);
        }
    }

    /** A stream of watches that can be dropped. Confined to its event loop, except for {@link #drop}. */
    private final class WatchCall<Q, R> extends ForwardingServerCall.SimpleForwardingServerCall<Q, R> {
        private ServerCall.Listener<Q> service = new ServerCall.Listener<>() {};
        private boolean closed;

        WatchCall(ServerCall<Q, R> call) {
            super(call);
        }

        ServerCall.Listener<Q> start(Metadata headers, ServerCallHandler<Q, R> next) {
            service = next.startCall(this, headers);
            watches.add(this);
            Context.current().addListener(ended -> watches.remove(this), Runnable::run);
            return new ForwardingServerCallListener<>() {
                @Override
                protected ServerCall.Listener<Q> delegate() {
                    return service;
                }
            };
        }

        void drop() {
            watches.remove(this);
            try {
                eventLoopOf(this).execute(() -> {
                    if (!closed && !isCancelled()) {
                        close(Status.UNAVAILABLE.withDescription("the watch stream was dropped"), new Metadata());
                        service.onCancel();
                        service = new ServerCall.Listener<>() {};
                    }
                });
            } catch (RejectedExecutionException e) {
                // The stream has ended with its member.
            }
        }

        @Override
        public void close(Status status, Metadata trailers) {
            closed = true;
            super.close(status, trailers);
        }
    }
}
