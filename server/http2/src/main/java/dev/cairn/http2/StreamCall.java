package dev.cairn.http2;

import dev.cairn.serving.ServedCall;
import dev.cairn.serving.WireMessage;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.SecurityLevel;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * The service's side of a call. As grpc-java requires, only one thread at a time may call it, but not always the same
 * one. {@link #isReady} and {@link #isCancelled} are thread-safe.
 *
 * <p>Everything that the service sends is submitted to the connection's event loop, where {@link GrpcStream} writes it.
 * For a call with a single response, headers, message and status are submitted together; therefore headers and message
 * of such a call are kept here until the end.
 */
final class StreamCall<Q, A> extends ServedCall<Q, A> {
    /** {@link #isReady} is false while at least this many bytes of responses are queued. */
    private static final int READY_BYTES = 32 << 10;

    /** How far the service has come with its response. The event loop, and so the call's state, may lag behind. */
    private enum Sent {
        NOTHING,
        HEADERS,
        STATUS
    }

    private final GrpcStream stream;
    private final @Nullable String authority;
    private final boolean singleResponse;
    private final @Nullable Compression compression;

    /** Bytes that the service has sent and the connection has not written yet. */
    private final AtomicInteger waiting = new AtomicInteger();

    // Confined to the thread that currently calls the service's side.
    private @Nullable Metadata headers;
    private @Nullable InputStream message;
    private Sent sent = Sent.NOTHING;

    /** @param compression of the responses; null for none */
    StreamCall(
            GrpcStream stream,
            ServerMethodDefinition<Q, A> method,
            Attributes attributes,
            Context.CancellableContext context,
            @Nullable String authority,
            @Nullable Compression compression) {
        super(method, attributes, context);
        this.stream = stream;
        this.authority = authority;
        this.singleResponse = method.getMethodDescriptor().getType().serverSendsOneMessage();
        this.compression = compression;
    }

    @Override
    public void request(int count) {
        stream.onLoop(() -> stream.request(count));
    }

    @Override
    public void sendHeaders(Metadata first) {
        if (sent != Sent.NOTHING) {
            throw new IllegalStateException("headers already sent, or call is closed");
        }
        sent = Sent.HEADERS;
        if (compression != null) {
            compression.announce(first);
        }
        if (singleResponse) {
            headers = first;
        } else {
            stream.onLoop(() -> stream.sendHeaders(first));
        }
    }

    @Override
    public void sendMessage(A response) {
        if (sent != Sent.HEADERS) {
            throw new IllegalStateException("headers not sent, or call is closed");
        }
        if (singleResponse) {
            if (message != null) {
                throw new IllegalStateException("too many responses");
            }
            message = encoded(response);
            return;
        }
        if (isCancelled()) {
            WireMessage.discard(response);
            return;
        }
        InputStream bytes = encoded(response);
        waiting.addAndGet(MessageDeframer.PREFIX_BYTES + MessageStreams.length(bytes));
        stream.onLoop(() -> stream.sendMessage(bytes));
    }

    @Override
    public void close(Status status, Metadata trailers) {
        if (sent == Sent.STATUS) {
            throw new IllegalStateException("call is already closed");
        }
        sent = Sent.STATUS;
        Metadata first = headers;
        InputStream response = message;
        // Work that is still queued may keep this call after its end, but must not keep the response.
        message = null;
        if (response != null && !status.isOk()) {
            MessageStreams.discard(response);
            response = null;
        }
        if (response == null && status.isOk() && singleResponse) {
            Status missing = Status.INTERNAL.withDescription("Completed without a response");
            stream.onLoop(() -> stream.respond(null, null, missing, new Metadata()));
            return;
        }
        if (response != null) {
            waiting.addAndGet(MessageDeframer.PREFIX_BYTES + MessageStreams.length(response));
        }
        InputStream last = response;
        stream.onLoop(() -> stream.respond(first, last, status, trailers));
    }

    /** An exception that carries a status, such as that of a malformed request, is an answer and is not logged. */
    @Override
    protected void onFailure(Throwable failure) {
        Status status = Status.fromThrowable(failure);
        boolean unexpected = status.getCode() == Status.Code.UNKNOWN;
        if (unexpected) {
            logFailure(failure);
        }
        stream.fail(unexpected && status.getDescription() == null ? APPLICATION_ERROR.withCause(failure) : status);
    }

    private InputStream encoded(A response) {
        InputStream bytes = MessageStreams.sized(getMethodDescriptor().streamResponse(response));
        try {
            return compression == null ? bytes : compression.compress(bytes);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public boolean isReady() {
        return !isCancelled() && waiting.get() < READY_BYTES && stream.hasRoom();
    }

    /** Subtracts written bytes. Returns whether the call has become ready by that. */
    boolean onWritten(int bytes) {
        int before = waiting.getAndAdd(-bytes);
        return before >= READY_BYTES && before - bytes < READY_BYTES;
    }

    @Override
    public @Nullable String getAuthority() {
        return authority;
    }

    @Override
    public SecurityLevel getSecurityLevel() {
        return getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION) == null
                ? SecurityLevel.NONE
                : SecurityLevel.PRIVACY_AND_INTEGRITY;
    }
}
