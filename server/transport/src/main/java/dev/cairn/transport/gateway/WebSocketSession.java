package dev.cairn.transport.gateway;

import com.google.protobuf.Message;
import dev.cairn.transport.http.HttpStream;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.Arrays;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One call over a web socket. Each response is a separate message, in the same form as a line of a streamed response.
 * The client's messages are parts of a JSON stream, with white space after each. A call with a single request starts
 * when that request has arrived. The connection ends with the call.
 *
 * <p>While the call has not read the data that has arrived, the connection is not read. Confined to the connection's
 * event loop.
 */
final class WebSocketSession<Q> implements HttpStream, GatewayCall.Output {
    private final JsonRequests<Q> requests;
    private final MethodDescriptor.MethodType type;
    private final Function<WebSocketSession<Q>, GatewayCall<Q, ?>> opener;

    private final RequestStream intake;
    private final ResponseQueue queue;
    private @Nullable Sink sink;

    private @Nullable GatewayCall<Q, ?> call;
    private boolean closed;

    /**
     * @param eventLoop the event loop of the connection
     * @param valueBytesMax maximum length of one JSON value
     * @param opener starts the call
     */
    WebSocketSession(
            ScheduledExecutorService eventLoop,
            JsonRequests<Q> requests,
            MethodDescriptor.MethodType type,
            int valueBytesMax,
            Function<WebSocketSession<Q>, GatewayCall<Q, ?>> opener) {
        this.queue = new ResponseQueue(eventLoop);
        this.requests = requests;
        this.type = type;
        this.intake = new RequestStream(
                requests,
                valueBytesMax,
                this::setReading,
                length -> last(MessageWriter.error(GatewayCall.tooLong(length, valueBytesMax))));
        this.opener = opener;
    }

    /** Sends one message and closes the web socket. */
    record FinalMessage(byte[] message) implements HttpStream {
        @Override
        public void begin(Sink sink) {
            sink.write(message);
            sink.end();
        }

        @Override
        public void onWritable() {
            // Nothing is queued.
        }
    }

    @Override
    public void begin(Sink opened) {
        sink = opened;
        queue.begin(opened);
        queue.whenReady(this::onReady);
        requests.whenTaken(this::updateReading);
        requests.whenDecoded(() -> {
            openWithOnly();
            updateReading();
        });
        if (!type.clientSendsOneMessage()) {
            call = opener.apply(this);
        }
    }

    @Override
    public void onMessage(byte[] part, boolean last) {
        if (closed) {
            return;
        }
        requests.add(part);
        if (last) {
            requests.add(new byte[] {'\n'});
        }
        GatewayCall<Q, ?> open = call;
        if (open != null) {
            open.onRequests();
        } else {
            openWithOnly();
        }
        updateReading();
    }

    private void openWithOnly() {
        try {
            if (requests.takeOnly()) {
                call = opener.apply(this);
            }
        } catch (JsonFormatException e) {
            last(MessageWriter.error(Status.INVALID_ARGUMENT.withDescription(e.getMessage())));
        } catch (StatusRuntimeException e) {
            last(MessageWriter.error(e.getStatus()));
        }
    }

    private void updateReading() {
        if (!closed && sink != null) {
            intake.drain();
        }
    }

    private void setReading(boolean more) {
        Sink open = sink;
        if (open != null) {
            open.read(more);
        }
    }

    private void last(byte[] message) {
        if (!closed) {
            closed = true;
            requests.close();
            queue.add(JsonChunks.of(message));
            queue.end();
        }
        GatewayCall<Q, ?> under = call;
        if (under != null) {
            under.giveUp();
        }
    }

    @Override
    public void onWritable() {
        queue.onWritable();
    }

    private void onReady() {
        GatewayCall<Q, ?> open = call;
        if (open != null) {
            open.onWritable();
        }
        updateReading();
    }

    @Override
    public boolean isReady() {
        return queue.isReady();
    }

    @Override
    public void message(Message response) {
        write(type.serverSendsOneMessage() ? MessageWriter.response(response) : MessageWriter.line(response));
    }

    @Override
    public void message(LongMessage response) {
        queue.add(type.serverSendsOneMessage() ? MessageWriter.response(response) : MessageWriter.result(response));
    }

    @Override
    public void close(Status status) {
        if (!status.isOk()) {
            write(type.serverSendsOneMessage() ? MessageWriter.error(status) : MessageWriter.errorLine(status));
        }
        closed = true;
        queue.end();
    }

    @Override
    public void cancel() {
        closed = true;
        queue.cancel();
    }

    private void write(byte[] json) {
        boolean line = json.length > 0 && json[json.length - 1] == '\n';
        queue.add(JsonChunks.of(line ? Arrays.copyOf(json, json.length - 1) : json));
    }
}
