package dev.cairn.http2;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.KnownLength;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.SecurityLevel;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The service's side of a call. As grpc-java requires, only one thread at a time may call it, but not always the same
 * one. {@link #isReady} and {@link #isCancelled} are thread-safe.
 *
 * <p>Everything that the service sends is submitted to the connection's event loop, where {@link GrpcStream} writes it.
 * For a call with a single response, headers, message and status are submitted together; therefore headers and message
 * of such a call are kept here until the end.
 */
final class StreamCall<Q, A> extends ServerCall<Q, A> {
    /** {@link #isReady} is false while at least this many bytes of responses are queued. */
    private static final int READY_BYTES = 32 << 10;

    private static final Logger LOG = LoggerFactory.getLogger(StreamCall.class);

    private final GrpcStream stream;
    private final MethodDescriptor<Q, A> method;
    private final Attributes attributes;
    private final @Nullable String authority;
    private final boolean singleResponse;
    private final @Nullable Compression compression;

    /** Bytes that the service has sent and the connection has not written yet. */
    private final AtomicInteger waiting = new AtomicInteger();

    private volatile boolean cancelled;

    // Confined to the thread that currently calls the service's side.
    private @Nullable Metadata headers;
    private @Nullable InputStream message;
    private boolean headersSent;
    private boolean closed;

    /** @param compression of the responses; null for none */
    StreamCall(
            GrpcStream stream,
            MethodDescriptor<Q, A> method,
            Attributes attributes,
            @Nullable String authority,
            @Nullable Compression compression) {
        this.stream = stream;
        this.method = method;
        this.attributes = attributes;
        this.authority = authority;
        this.singleResponse = method.getType().serverSendsOneMessage();
        this.compression = compression;
    }

    @Override
    public void request(int count) {
        stream.onLoop(() -> stream.request(count));
    }

    @Override
    public void sendHeaders(Metadata sent) {
        if (headersSent || closed) {
            throw new IllegalStateException("headers already sent, or call is closed");
        }
        headersSent = true;
        if (compression != null) {
            compression.announce(sent);
        }
        if (singleResponse) {
            headers = sent;
        } else {
            stream.onLoop(() -> stream.sendHeaders(sent));
        }
    }

    @Override
    public void sendMessage(A response) {
        if (!headersSent || closed) {
            throw new IllegalStateException("headers not sent, or call is closed");
        }
        if (singleResponse) {
            if (message != null) {
                throw new IllegalStateException("too many responses");
            }
            message = encoded(response);
            return;
        }
        if (cancelled) {
            return;
        }
        InputStream bytes = encoded(response);
        waiting.addAndGet(MessageReader.PREFIX_BYTES + length(bytes));
        stream.onLoop(() -> stream.sendMessage(bytes));
    }

    @Override
    public void close(Status status, Metadata trailers) {
        if (closed) {
            throw new IllegalStateException("call is already closed");
        }
        closed = true;
        Metadata first = headers;
        InputStream response = message;
        // Work that is still queued may keep this call after its end, but must not keep the response.
        message = null;
        if (response != null && !status.isOk()) {
            discard(response);
            response = null;
        }
        if (response == null && status.isOk() && singleResponse) {
            Status missing = Status.INTERNAL.withDescription("Completed without a response");
            stream.onLoop(() -> stream.respond(null, null, missing, new Metadata()));
            return;
        }
        if (response != null) {
            waiting.addAndGet(MessageReader.PREFIX_BYTES + length(response));
        }
        InputStream last = response;
        stream.onLoop(() -> stream.respond(first, last, status, trailers));
    }

    private InputStream encoded(A response) {
        InputStream bytes = sized(method.streamResponse(response));
        try {
            return compression == null ? bytes : compression.compress(bytes);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Closes a message that is not sent. */
    static void discard(InputStream message) {
        try {
            message.close();
        } catch (IOException e) {
            LOG.atWarn()
                    .setMessage("failed to close response message")
                    .setCause(e)
                    .log();
        }
    }

    /** Returns the message with a length that is known before it is written. */
    private static InputStream sized(InputStream bytes) {
        if (bytes instanceof KnownLength) {
            return bytes;
        }
        try (bytes) {
            return new KnownBytes(bytes.readAllBytes());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static int length(InputStream sized) {
        try {
            return sized.available();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static final class KnownBytes extends ByteArrayInputStream implements KnownLength {
        KnownBytes(byte[] bytes) {
            super(bytes);
        }
    }

    @Override
    public boolean isReady() {
        return !cancelled && waiting.get() < READY_BYTES && stream.hasRoom();
    }

    /** Subtracts written bytes. Returns whether the call has become ready by that. */
    boolean onWritten(int bytes) {
        int before = waiting.getAndAdd(-bytes);
        return before >= READY_BYTES && before - bytes < READY_BYTES;
    }

    @Override
    public boolean isCancelled() {
        return cancelled;
    }

    /** Marks the call as cancelled. */
    void cancelled() {
        cancelled = true;
    }

    @Override
    public MethodDescriptor<Q, A> getMethodDescriptor() {
        return method;
    }

    @Override
    public Attributes getAttributes() {
        return attributes;
    }

    @Override
    public @Nullable String getAuthority() {
        return authority;
    }

    @Override
    public SecurityLevel getSecurityLevel() {
        return attributes.get(Grpc.TRANSPORT_ATTR_SSL_SESSION) == null
                ? SecurityLevel.NONE
                : SecurityLevel.PRIVACY_AND_INTEGRITY;
    }
}
