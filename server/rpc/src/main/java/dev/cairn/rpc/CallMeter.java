package dev.cairn.rpc;

import com.google.protobuf.MessageLite;
import dev.cairn.admin.diagnosis.ClientTable.Client;
import dev.cairn.admin.diagnosis.ClientTable.Kind;
import dev.cairn.telemetry.metrics.ServerMetrics;
import io.grpc.ForwardingServerCall;
import io.grpc.ForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Follows each unary call to its end, and gives all meters one {@link FinishedCall}. That costs four small objects and
 * two readings of the clock. Thread-safe.
 */
public final class CallMeter implements ServerInterceptor {
    private final long slowNanos;
    private final ClientMeter clients;
    private final ReadMeter reads;

    /**
     * @param slowCall calls that take longer are logged
     * @param expectedRead reads that take longer are logged as well
     */
    public CallMeter(ServerMetrics metrics, ClientMeter clients, Duration slowCall, Duration expectedRead) {
        this.clients = clients;
        this.slowNanos = slowCall.toNanos();
        this.reads = new ReadMeter(metrics, expectedRead);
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

    private void finished(FinishedCall call) {
        boolean isSlow = call.nanos() > slowNanos;
        clients.finished(call, isSlow);
        reads.finished(call);
        RequestStatsLog.finished(call, isSlow);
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
            if (timed.request == null && timed.end()) {
                ClientMeter.aborted(timed.client, timed.getMethodDescriptor());
            }
            super.onComplete();
        }

        /** In an outage most clients give up before the server's timeout. */
        @Override
        public void onCancel() {
            if (timed.end()) {
                if (timed.kind != Kind.OTHER) {
                    timed.client.failed();
                }
                if (timed.request == null) {
                    ClientMeter.aborted(timed.client, timed.getMethodDescriptor());
                } else {
                    long nanos = System.nanoTime() - timed.startNanos;
                    clients.cancelled(timed.client, timed.getMethodDescriptor(), nanos);
                    // A queue may keep the call for seconds, and the transport no longer counts the request's memory.
                    timed.request = null;
                }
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

        private final AtomicBoolean ended = new AtomicBoolean();

        Timed(ServerCall<Q, R> call, Client client) {
            super(call);
            this.client = client;
        }

        /** Whether the caller is the first to end the call, and so the one that counts it. */
        boolean end() {
            return !ended.getAndSet(true);
        }

        @Override
        public void sendMessage(R message) {
            response = message;
            ClientMeter.answered(client, request, message);
            super.sendMessage(message);
        }

        @Override
        public void close(Status status, Metadata trailers) {
            boolean counts = end();
            super.close(status, trailers);
            if (counts) {
                long nanos = request == null ? 0 : System.nanoTime() - startNanos;
                finished(new FinishedCall(
                        this,
                        client,
                        kind,
                        request instanceof MessageLite message ? message : null,
                        response,
                        status,
                        nanos));
            }
            // The transport bounds the responses that wait, and a batch of reads may keep this call for longer.
            response = null;
        }
    }
}
