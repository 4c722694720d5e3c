package dev.cairn.it.proxy;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** A call whose responses and status are read one at a time, as texts to compare. Confined to one thread. */
final class CallTranscript<Q, R> {
    private static final String END = "end: ";

    private final ClientCall<Q, R> call;
    private final BlockingQueue<String> received = new LinkedBlockingQueue<>();

    CallTranscript(Channel channel, MethodDescriptor<Q, R> method, Q first, Function<R, String> describe) {
        call = channel.newCall(method, CallOptions.DEFAULT);
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onMessage(R response) {
                        received.add(describe.apply(response));
                    }

                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        received.add(END + status.getCode() + (status.isOk() ? "" : " " + status.getDescription()));
                    }
                },
                new Metadata());
        call.sendMessage(first);
        if (method.getType().clientSendsOneMessage()) {
            call.halfClose();
        }
    }

    /** Waits for the next response, or for the status. */
    String next() throws InterruptedException {
        call.request(1);
        String next = received.poll(30, TimeUnit.SECONDS);
        assertThat(next).as("a response or the end of the call").isNotNull();
        return next;
    }

    String ask(Q request) throws InterruptedException {
        call.sendMessage(request);
        return next();
    }

    static boolean isEnd(String received) {
        return received.startsWith(END);
    }

    /** Skips the remaining responses, and returns the status. */
    String end() throws InterruptedException {
        String next = next();
        while (!isEnd(next)) {
            next = next();
        }
        return next;
    }
}
