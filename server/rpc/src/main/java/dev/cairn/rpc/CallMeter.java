package dev.cairn.rpc;

import com.google.protobuf.MessageLite;
import dev.cairn.admin.diagnosis.ClientTable.Client;
import dev.cairn.admin.diagnosis.ClientTable.Kind;
import dev.cairn.gotext.GoDuration;
import dev.cairn.member.api.RequestText;
import dev.cairn.proto.etcdserverpb.DeleteRangeResponse;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.RangeResponse;
import dev.cairn.proto.etcdserverpb.RequestOp;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.proto.etcdserverpb.TxnResponse;
import dev.cairn.serving.WireMessage;
import dev.cairn.telemetry.metrics.Histogram;
import dev.cairn.telemetry.metrics.ServerMetrics;
import io.grpc.ForwardingServerCall;
import io.grpc.ForwardingServerCallListener;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Measures unary calls, counts them for their clients, and logs slow ones, with etcd's messages and fields. Each call
 * costs two small objects and two readings of the clock; texts and sizes are computed only for slow calls. Thread-safe.
 */
public final class CallMeter implements ServerInterceptor {
    private static final Logger LOG = LoggerFactory.getLogger(CallMeter.class);

    private final Duration expectedRead;
    private final long expectedReadNanos;
    private final long slowNanos;
    private final ServerMetrics metrics;
    private final ClientMeter clients;
    private final Outcomes ranges;
    private final Outcomes readTxns;
    private final Outcomes rangeExecutions;

    /** The two series of one kind of call. Each is created at its first call, as in etcd. Thread-safe. */
    private static final class Outcomes {
        private final Function<String, Histogram> series;
        private volatile @Nullable Histogram succeeded;
        private volatile @Nullable Histogram failed;

        /**
         * @param series returns the series for successful or failed calls; must return the same object for the same
         *     text
         */
        Outcomes(Function<String, Histogram> series) {
            this.series = series;
        }

        void observe(boolean success, long nanos) {
            Histogram known = success ? succeeded : failed;
            if (known == null) {
                known = series.apply(Boolean.toString(success));
                if (success) {
                    succeeded = known;
                } else {
                    failed = known;
                }
            }
            known.observeNanos(nanos);
        }
    }

    /**
     * @param slowCall calls that take longer are logged
     * @param expectedRead reads that take longer are logged as well
     */
    public CallMeter(ServerMetrics metrics, ClientMeter clients, Duration slowCall, Duration expectedRead) {
        this.clients = clients;
        this.metrics = metrics;
        this.slowNanos = slowCall.toNanos();
        this.expectedRead = expectedRead;
        this.expectedReadNanos = expectedRead.toNanos();
        this.ranges = outcomes("Range");
        this.readTxns = outcomes("ReadonlyTxn");
        this.rangeExecutions = new Outcomes(metrics.rangeDurationSeconds::with);
    }

    private Outcomes outcomes(String type) {
        return new Outcomes(success -> metrics.requestDurationSeconds.with(success, type));
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata metadata, ServerCallHandler<Q, R> next) {
        if (call.getMethodDescriptor().getType() != MethodDescriptor.MethodType.UNARY) {
            return clients.startStream(call, metadata, next);
        }
        Timed<Q, R> timed = new Timed<>(call, clients.ofUnaryCall(metadata));
        return new Recording<>(timed, next.startCall(timed, metadata));
    }

    /** Records the request. */
    private final class Recording<Q> extends ForwardingServerCallListener.SimpleForwardingServerCallListener<Q> {
        private final Timed<Q, ?> timed;

        Recording(Timed<Q, ?> timed, ServerCall.Listener<Q> listener) {
            super(listener);
            this.timed = timed;
        }

        @Override
        public void onMessage(Q message) {
            timed.request = message;
            timed.kind = ClientMeter.kindOf(message);
            ClientMeter.received(timed.client, timed.kind, message);
            timed.startNanos = System.nanoTime();
            super.onMessage(message);
        }

        @Override
        public void onComplete() {
            if (timed.request == null && !timed.closed) {
                ClientMeter.aborted(timed.client, timed.getMethodDescriptor());
            }
            super.onComplete();
        }

        /** In an outage most clients give up before the server's timeout. */
        @Override
        public void onCancel() {
            if (timed.kind != Kind.OTHER && !timed.closed) {
                timed.client.failed();
            }
            if (timed.request != null && !timed.closed) {
                timed.cancelled = true;
                clients.cancelled(timed.client, timed.getMethodDescriptor(), System.nanoTime() - timed.startNanos);
                // A queue may keep the call for seconds, and the transport no longer counts the request's memory.
                timed.request = null;
            } else if (!timed.closed) {
                ClientMeter.aborted(timed.client, timed.getMethodDescriptor());
            }
            super.onCancel();
        }
    }

    /**
     * Records the response. The call's own synchronisation also publishes these fields from the event loop to the
     * thread that responds.
     */
    private final class Timed<Q, R> extends ForwardingServerCall.SimpleForwardingServerCall<Q, R> {
        private final Client client;
        private @Nullable Q request;
        private @Nullable R response;
        private Kind kind = Kind.OTHER;
        private long startNanos;

        /** A cancellation that misses this only miscounts one error. */
        private boolean closed;

        private boolean cancelled;

        Timed(ServerCall<Q, R> call, Client client) {
            super(call);
            this.client = client;
        }

        @Override
        public void sendMessage(R message) {
            response = message;
            ClientMeter.answered(client, request, message);
            super.sendMessage(message);
        }

        @Override
        public void close(Status status, Metadata trailers) {
            closed = true;
            // A cancellation on the event loop may clear the field at any time.
            Q answered = request;
            super.close(status, trailers);
            if (ClientMeter.isServerFault(status) && ClientMeter.accessesKeys(getMethodDescriptor())) {
                client.failed();
            }
            long nanos = answered == null ? 0 : System.nanoTime() - startNanos;
            if (!cancelled) {
                clients.ended(client, getMethodDescriptor(), answered, status, nanos);
            }
            if (answered instanceof MessageLite message) {
                finished(this, message, status, nanos);
            }
            // The transport bounds the responses that wait, and a batch of reads may keep this call for longer.
            response = null;
        }
    }

    private void finished(Timed<?, ?> call, MessageLite request, Status status, long nanos) {
        String method = call.getMethodDescriptor().getFullMethodName();
        // Requests that were rejected as invalid were not executed.
        boolean executed = status.getCode() != Status.Code.INVALID_ARGUMENT;
        if (executed && method.equals(KVGrpc.getRangeMethod().getFullMethodName())) {
            ranges.observe(status.isOk(), nanos);
            rangeExecutions.observe(status.isOk(), nanos);
            slowRead("read-only range ", request, call.response, status, nanos);
        } else if (executed && request instanceof TxnRequest && call.kind == Kind.READ) {
            readTxns.observe(status.isOk(), nanos);
            slowRead("read-only txn ", request, call.response, status, nanos);
        }
        boolean slow = nanos > slowNanos;
        if (call.kind != Kind.OTHER) {
            if (status.isOk()) {
                call.client.served(call.kind, nanos);
            }
            if (slow) {
                call.client.wasSlow();
            }
        }
        if ((slow && LOG.isWarnEnabled()) || LOG.isDebugEnabled()) {
            Stats stats = Stats.of(request, call.response);
            Object remote = call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
            (slow && !LOG.isDebugEnabled() ? LOG.atWarn() : LOG.atDebug())
                    .setMessage("request stats")
                    .addKeyValue("start time", Instant.now().minusNanos(nanos).toString())
                    .addKeyValue("time spent", GoDuration.format(Duration.ofNanos(nanos)))
                    .addKeyValue("remote", String.valueOf(remote).replaceFirst("^/", ""))
                    .addKeyValue("response type", "/" + method)
                    .addKeyValue("request count", stats.requestCount())
                    .addKeyValue("request size", stats.requestSize())
                    .addKeyValue("response count", stats.responseCount())
                    .addKeyValue("response size", stats.responseSize())
                    .addKeyValue("request content", stats.content())
                    .log();
        }
    }

    private void slowRead(String prefix, MessageLite request, @Nullable Object response, Status status, long nanos) {
        if (nanos <= expectedReadNanos) {
            return;
        }
        metrics.slowApplyTotal.increment();
        var line = LOG.atWarn()
                .setMessage("apply request took too long")
                .addKeyValue("took", GoDuration.format(Duration.ofNanos(nanos)))
                .addKeyValue("expected-duration", GoDuration.format(expectedRead))
                .addKeyValue("prefix", prefix)
                .addKeyValue("request", () -> RequestText.of(request))
                .addKeyValue("response", () -> readResponse(response));
        (status.isOk() ? line : line.addKeyValue("error", String.valueOf(status.getDescription()))).log();
    }

    private static String readResponse(@Nullable Object response) {
        if (!(response instanceof WireMessage message)) {
            return "";
        }
        if (message.outline() instanceof RangeResponse) {
            return "range_response_count:" + message.omittedCount() + " size:" + message.size();
        }
        if (WireMessage.unwrap(message) instanceof TxnResponse txn) {
            List<String> counts = txn.getResponsesList().stream()
                    .map(op -> "range_response_count:" + op.getResponseRange().getKvsCount())
                    .toList();
            return "responses:<" + String.join(" ", counts) + "> size:" + message.size();
        }
        return "size:" + message.size();
    }

    /** etcd's fields for a slow call; -1 for calls that etcd does not measure. */
    private record Stats(long requestCount, long requestSize, long responseCount, long responseSize, String content) {
        static Stats of(MessageLite request, @Nullable Object sent) {
            String content = RequestText.of(request);
            long size = ClientMeter.bytesOf(sent);
            Object response = sent instanceof WireMessage message ? message.outline() : sent;
            return switch (request.getClass().getSimpleName()) {
                case "RangeRequest" ->
                    new Stats(
                            0,
                            request.getSerializedSize(),
                            response instanceof RangeResponse range ? range.getCount() : 0,
                            size,
                            content);
                case "PutRequest" -> new Stats(1, request.getSerializedSize(), 0, size, content);
                case "DeleteRangeRequest" ->
                    new Stats(
                            0,
                            request.getSerializedSize(),
                            response instanceof DeleteRangeResponse deleted ? deleted.getDeleted() : 0,
                            size,
                            content);
                case "TxnRequest" -> ofTxn((TxnRequest) request, response, size, content);
                // Other requests may contain passwords.
                default -> new Stats(-1, -1, -1, -1, "");
            };
        }

        private static Stats ofTxn(TxnRequest request, @Nullable Object response, long size, String content) {
            if (!(response instanceof TxnResponse answer)) {
                return new Stats(0, 0, 0, size, content);
            }
            List<RequestOp> taken = answer.getSucceeded() ? request.getSuccessList() : request.getFailureList();
            long bytes = taken.stream().mapToLong(RequestOp::getSerializedSize).sum();
            return new Stats(taken.size(), bytes, 0, size, content);
        }
    }
}
