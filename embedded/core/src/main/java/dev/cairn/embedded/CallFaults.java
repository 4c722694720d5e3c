package dev.cairn.embedded;

import dev.cairn.proto.EtcdError;
import dev.cairn.serving.WireMessage;
import dev.cairn.transport.calls.CallAttributes;
import dev.cairn.transport.calls.CuttableStreams;
import io.grpc.Context;
import io.grpc.ForwardingServerCall;
import io.grpc.ForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.time.Duration;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/** The faults for single calls that a test has planned, for all members of its cluster. Thread-safe. */
final class CallFaults implements ServerInterceptor {
    private record Plan(String method, ServerInterceptor fault) {}

    private final Queue<Plan> plans = new ConcurrentLinkedQueue<>();
    private final CuttableStreams watches = new CuttableStreams();

    void plan(String method, ServerInterceptor fault) {
        plans.add(new Plan(method, fault));
    }

    void clear() {
        plans.clear();
    }

    /** A stream ends before anything that its member does later. */
    void dropWatches() {
        watches.cutAll(Status.UNAVAILABLE.withDescription("the watch stream was dropped"));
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
        return "Watch".equals(method) ? watches.start(call, headers, next) : next.startCall(call, headers);
    }

    private static Executor eventLoopOf(ServerCall<?, ?> call) {
        return Objects.requireNonNull(call.getAttributes().get(CallAttributes.EVENT_LOOP));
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
                    WireMessage.discard(response);
                }

                @Override
                public void close(Status status, Metadata trailers) {
                    super.close(EtcdError.TIMEOUT.status(), trailers);
                }
            };
            return next.startCall(losing, headers);
        }
    }
}
