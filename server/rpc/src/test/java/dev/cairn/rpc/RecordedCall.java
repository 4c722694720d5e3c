package dev.cairn.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.serving.WireMessage;
import dev.cairn.transport.calls.CallAttributes;
import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** A call without a transport, which records its responses and its status. */
public final class RecordedCall<Q, R> extends ServerCall<Q, R> {
    final List<R> responses = new ArrayList<>();

    /** The number of requests that the service has asked for. */
    int requested;

    boolean cancelled;

    /** Null until the call is closed. */
    @Nullable
    Status status;

    private final MethodDescriptor<Q, R> method;
    private final Executor eventLoop;

    /** Creates a call whose event loop is the calling thread. */
    RecordedCall(MethodDescriptor<Q, R> method) {
        this(method, Runnable::run);
    }

    public RecordedCall(MethodDescriptor<Q, R> method, Executor eventLoop) {
        this.method = method;
        this.eventLoop = eventLoop;
    }

    @Override
    public void request(int messages) {
        requested += messages;
    }

    @Override
    public void sendHeaders(Metadata headers) {}

    @Override
    public void sendMessage(R message) {
        if (message instanceof WireMessage encoded) {
            try (encoded) {
                responses.add(method.parseResponse(encoded));
            }
        } else {
            responses.add(message);
        }
    }

    @Override
    public void close(Status closing, Metadata trailers) {
        assertThat(status).as("closed once").isNull();
        status = closing;
    }

    @Override
    public boolean isCancelled() {
        return cancelled;
    }

    @Override
    public Attributes getAttributes() {
        return Attributes.newBuilder().set(CallAttributes.EVENT_LOOP, eventLoop).build();
    }

    @Override
    public MethodDescriptor<Q, R> getMethodDescriptor() {
        return method;
    }
}
