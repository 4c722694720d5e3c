package dev.cairn.it.proxy;

import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import dev.cairn.it.kit.OpenCall;
import dev.cairn.it.kit.StubClient;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.function.Function;

/** A call whose responses and status are read one at a time, as texts to compare. Confined to one thread. */
final class CallTranscript<Q, R> {
    private static final String END = "end: ";

    private final OpenCall<Q, R> call;
    private final Function<R, String> describe;

    CallTranscript(StubClient client, MethodDescriptor<Q, R> method, Q first, Function<R, String> describe) {
        this.call = client.open(method, first);
        this.describe = describe;
    }

    static String text(Message message) {
        return TextFormat.printer().emittingSingleLine(true).printToString(message);
    }

    /** Waits for the next response, or for the status. */
    String next() {
        try {
            return describe.apply(call.next());
        } catch (StatusRuntimeException e) {
            Status status = e.getStatus();
            return END + status.getCode() + (status.isOk() ? "" : " " + status.getDescription());
        }
    }

    String ask(Q request) {
        call.send(request);
        return next();
    }

    static boolean isEnd(String received) {
        return received.startsWith(END);
    }

    /** Skips the remaining responses, and returns the status. */
    String end() {
        String next = next();
        while (!isEnd(next)) {
            next = next();
        }
        return next;
    }
}
