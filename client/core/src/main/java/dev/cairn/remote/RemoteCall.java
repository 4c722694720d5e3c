package dev.cairn.remote;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.MessageLite;
import dev.cairn.clientcore.port.CallStream;
import dev.cairn.clientcore.port.UndecodedResponse;
import dev.cairn.proto.etcdserverpb.LeaseGrpc;
import io.grpc.Attributes;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientStreamTracer;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** One gRPC call, which knows whether its request can have left the process. Thread-safe. */
final class RemoteCall<Q, R> implements CallStream<Q> {
    /** Responses up to this size are converted on the client thread. */
    private static final int SHORT_BYTES_MAX = 64 << 10;

    /**
     * With these texts, gRPC describes a stream that HTTP/2 guarantees not to be processed (RFC 9113, section 8.7). It
     * has no API for that. If it changes these texts, such writes end as {@code OUTCOME_UNKNOWN}, which is safe.
     */
    private static final List<String> UNPROCESSED = List.of(
            "Abrupt GOAWAY closed sent stream. HTTP/2 error code: NO_ERROR",
            "Abrupt GOAWAY closed unsent stream",
            "GOAWAY closed buffered stream",
            "RST_STREAM closed stream. HTTP/2 error code: REFUSED_STREAM");

    /** With this text, gRPC refuses a new stream on a connection that is going away. */
    private static final String GOING_AWAY = "GOAWAY shut down transport";

    /** Receives the events of a call, on {@code etcd-io}. */
    interface Observer<R> {
        void onResponse(R response);

        void onClose(Status status);
    }

    private final MethodDescriptor<Q, R> method;
    private final ClientCall<Q, R> call;
    private final Set<RemoteCall<?, ?>> open;
    private final boolean repeatable;

    /** Whether each request has exactly one response. */
    private final boolean single;

    /** Whether a connection has given the call a stream. Nothing is sent before that. */
    private volatile boolean sent;

    private volatile boolean headersWritten;
    private volatile boolean answering;
    private volatile boolean answered;
    private volatile boolean aborted;
    private volatile @Nullable Status interruption;

    /** Whether a response has been asked for and has not come. */
    private final AtomicBoolean demanded = new AtomicBoolean(true);

    // The monitor also guards all uses of the call.
    @GuardedBy("this")
    private boolean started;

    @GuardedBy("this")
    private boolean ended;

    /**
     * @param open the calls that keep the channel from closing. This one is among them from its start to its status.
     * @param repeatable whether the request does no harm if it runs twice
     */
    RemoteCall(
            Channel channel,
            Set<RemoteCall<?, ?>> open,
            MethodDescriptor<Q, R> method,
            CallOptions options,
            boolean repeatable) {
        this.open = open;
        this.repeatable = repeatable;
        this.method = method;
        this.single = method.getType().serverSendsOneMessage() || method.equals(LeaseGrpc.getLeaseKeepAliveMethod());
        this.call = channel.newCall(method, options.withStreamTracerFactory(new ClientStreamTracer.Factory() {
            @Override
            public ClientStreamTracer newClientStreamTracer(ClientStreamTracer.StreamInfo info, Metadata headers) {
                return new ClientStreamTracer() {
                    @Override
                    public void streamCreated(Attributes transport, Metadata sentHeaders) {
                        sent = true;
                    }

                    @Override
                    public void outboundHeaders() {
                        headersWritten = true;
                    }
                };
            }
        }));
    }

    synchronized void start(Metadata headers, Q request, Observer<R> observer) {
        open.add(this);
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onHeaders(Metadata received) {
                        answering = true;
                    }

                    @Override
                    public void onMessage(R response) {
                        if (aborted) {
                            return;
                        }
                        answered = true;
                        demanded.set(false);
                        observer.onResponse(response);
                    }

                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        open.remove(RemoteCall.this);
                        observer.onClose(Objects.requireNonNullElse(interruption, status));
                    }
                },
                headers);
        started = true;
        call.request(1);
        call.sendMessage(request);
        if (method.getType().clientSendsOneMessage()) {
            call.halfClose();
        }
    }

    /** Returns the count of the bytes of the call's whole connection. It is available after the first response. */
    synchronized LongSupplier connectionMeter() {
        return call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR) instanceof MeteredAddress address
                ? address::receivedBytes
                : () -> 0;
    }

    /** Returns whether a member may have acted on the request of a call that has ended with this status. */
    boolean mayHaveRun(Status end) {
        String text = String.valueOf(end.getDescription());
        boolean refused =
                UNPROCESSED.stream().anyMatch(text::startsWith) || (!headersWritten && text.startsWith(GOING_AWAY));
        return sent && (answering || !refused);
    }

    /** Sends a request like {@link #offer}, but never drops it. The caller bounds the number of requests. */
    synchronized void send(Q request) {
        if (!ended) {
            answered = false;
            call.sendMessage(request);
        }
    }

    @Override
    public synchronized void offer(Q request) {
        if (!ended && call.isReady()) {
            call.sendMessage(request);
        }
    }

    @Override
    public synchronized void next() {
        if (!ended && demanded.compareAndSet(false, true)) {
            call.request(1);
        }
    }

    /**
     * Members count each cancellation as a failure, so a call that has its only response is ended in order. A renewal's
     * stream must stay open until then, because etcd's gRPC proxy drops the renewals of a stream that is closed.
     */
    @Override
    public synchronized void cancel() {
        if (!started || ended) {
            return;
        }
        ended = true;
        if (!single || !answered) {
            abort("the client has given the call up");
        } else if (!method.getType().clientSendsOneMessage()) {
            call.halfClose();
        }
    }

    /**
     * Ends the call so that it is repeated at another member. A write is left to finish, because it must not be
     * repeated, and so is a read whose response is arriving. A call that waits only for its status is ended too, or it
     * would keep a dead connection open.
     */
    synchronized void redirect(String why) {
        boolean arriving = method.getType().serverSendsOneMessage() && answering;
        if (started && ((repeatable && !arriving) || (single && answered))) {
            interruption = Status.UNAVAILABLE.withDescription(why);
            ended = true;
            abort(why);
        }
    }

    /**
     * A cancellation does not reach a stream whose connection has already broken. gRPC reports the end of such a stream
     * only after the responses that it still holds, so these are requested and dropped.
     */
    @GuardedBy("this")
    private void abort(String why) {
        aborted = true;
        call.cancel(why, null);
        call.request(Integer.MAX_VALUE);
    }

    /** A response that gRPC has already decoded, within the limit on its size. */
    record Decoded<R>(R response) implements UndecodedResponse<R> {
        @Override
        public boolean isLong() {
            return response instanceof MessageLite message && message.getSerializedSize() > SHORT_BYTES_MAX;
        }

        @Override
        public R read(long bytesMax) {
            return response;
        }

        @Override
        public void discard() {
            // The response holds only heap, so there is nothing to free.
        }
    }
}
