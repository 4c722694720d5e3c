package dev.cairn.telemetry.tracing;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.ForwardingServerCall;
import io.grpc.ForwardingServerCallListener;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanBuilder;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.api.trace.TracerProvider;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import org.jspecify.annotations.Nullable;

/**
 * Creates a span for each call, as a child of the span in the client's {@code traceparent} metadata. For a call that is
 * not sampled it only reads the metadata. Thread-safe.
 */
final class TraceInterceptor implements ServerInterceptor {
    /** The instrumentation scopes of etcd's spans, so that existing filters match. */
    private static final String CALLS_SCOPE =
            "go.opentelemetry.io/contrib/instrumentation/google.golang.org/grpc/otelgrpc";

    private static final String MEMBER_SCOPE = "go.etcd.io/etcd";

    private final Tracer calls;
    private final Tracer member;
    private final Tracing.WatchNotices notices;

    TraceInterceptor(TracerProvider provider, Tracing.WatchNotices notices) {
        this.notices = notices;
        this.calls = provider.get(CALLS_SCOPE);
        this.member = provider.get(MEMBER_SCOPE);
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata metadata, ServerCallHandler<Q, R> next) {
        var parent = W3CTraceContextPropagator.getInstance()
                .extract(io.opentelemetry.context.Context.root(), metadata, TraceInterceptor::header);
        String method = call.getMethodDescriptor().getFullMethodName();
        SpanBuilder builder = calls.spanBuilder(method)
                .setParent(parent)
                .setSpanKind(SpanKind.SERVER)
                .setAttribute("rpc.method", method)
                .setAttribute("rpc.system.name", "grpc");
        Span span = builder.startSpan();
        if (!span.isRecording()) {
            return next.startCall(call, metadata);
        }
        addressOf(call.getAttributes().get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR), span);
        CallTrace trace = new CallTrace(
                member,
                span,
                notices,
                call.getMethodDescriptor().getType() == MethodDescriptor.MethodType.SERVER_STREAMING);
        Traced<Q, R> traced = new Traced<>(call, trace, span);
        ServerCall.Listener<Q> listener =
                Contexts.interceptCall(Context.current().withValue(CallTrace.CURRENT, trace), traced, metadata, next);
        return new ForwardingServerCallListener.SimpleForwardingServerCallListener<>(listener) {
            @Override
            public void onMessage(Q message) {
                trace.requested(message);
                super.onMessage(message);
            }

            @Override
            public void onCancel() {
                traced.end(Status.CANCELLED);
                super.onCancel();
            }
        };
    }

    private static void addressOf(@Nullable SocketAddress local, Span span) {
        if (local instanceof InetSocketAddress address) {
            span.setAttribute(
                    "server.address",
                    address.getAddress() == null
                            ? address.getHostString()
                            : address.getAddress().getHostAddress());
            span.setAttribute("server.port", address.getPort());
        } else if (local != null) {
            span.setAttribute("server.address", local.toString());
        }
    }

    /** Records the responses and the end of the call. */
    private static final class Traced<Q, R> extends ForwardingServerCall.SimpleForwardingServerCall<Q, R> {
        private final CallTrace trace;
        private final Span span;

        Traced(ServerCall<Q, R> call, CallTrace trace, Span span) {
            super(call);
            this.trace = trace;
            this.span = span;
        }

        @Override
        public void sendMessage(R message) {
            trace.responded(message);
            super.sendMessage(message);
        }

        @Override
        public void close(Status status, Metadata trailers) {
            end(status);
            super.close(status, trailers);
        }

        /** Idempotent: a span ends only once. */
        void end(Status status) {
            trace.end(status);
            if (isServerError(status.getCode())) {
                span.setStatus(StatusCode.ERROR, status.getDescription() == null ? "" : status.getDescription());
            }
            span.setAttribute("rpc.response.status_code", status.getCode().name());
            span.end();
        }

        private static boolean isServerError(Status.Code code) {
            return switch (code) {
                case UNKNOWN, DEADLINE_EXCEEDED, UNIMPLEMENTED, INTERNAL, UNAVAILABLE, DATA_LOSS -> true;
                default -> false;
            };
        }
    }

    /** Lets the propagator read gRPC metadata. */
    private static @Nullable String header(@Nullable Metadata metadata, String key) {
        return metadata == null ? null : metadata.get(Metadata.Key.of(key, Metadata.ASCII_STRING_MARSHALLER));
    }
}
