package dev.cairn.v2;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Sends requests to a {@link FakeV3}, with a clock that only the test advances. Confined to one thread. */
final class Session implements Clocks {
    private static final String FORM = "application/x-www-form-urlencoded";

    final FakeV3 store = new FakeV3();
    private final KeysApi keys = new KeysApi(this);
    private long nanos = 1_800_000_000_000_000_000L;

    @Override
    public long wallNanos() {
        return nanos;
    }

    @Override
    public long monotonicNanos() {
        return nanos;
    }

    void passSeconds(long seconds) {
        pass(Duration.ofSeconds(seconds));
    }

    void pass(Duration time) {
        nanos += time.toNanos();
        store.pass(time.toNanos());
    }

    /** Sends a request; returns the status and the body of the reply, without the line end. */
    String send(String method, String target, String form) {
        return text(serve(method, target, form));
    }

    /** Like {@link #send}, but the request only proceeds when the test runs the store. */
    CompletableFuture<String> start(String method, String target, String form) {
        return submit(keys, store, method, target, form).thenApply(Session::text);
    }

    /** Like {@link #start}, on a member that has no other request. */
    CompletableFuture<String> startElsewhere(String method, String target, String form) {
        return submit(new KeysApi(this), store, method, target, form).thenApply(Session::text);
    }

    private static String text(Reply reply) {
        if (reply instanceof Reply.Listed listed) {
            StringBuilder body = new StringBuilder("200 ");
            listed.parts().forEachRemaining(body::append);
            return body.toString().strip();
        }
        Reply.Complete complete = (Reply.Complete) reply;
        return complete.status() + " " + complete.body().strip();
    }

    static CompletableFuture<Reply> submit(KeysApi keys, V3Store store, String method, String target, String form) {
        String[] parts = target.split("\\?", 2);
        KeysApi.Parsed parsed = KeysApi.parse(
                method, parts[0], parts.length == 1 ? "" : parts[1], FORM, form.getBytes(StandardCharsets.UTF_8));
        KeyRequest request = parsed.request();
        V2Error error = parsed.error();
        if (request == null) {
            return CompletableFuture.completedFuture(KeysApi.refused(java.util.Objects.requireNonNull(error)));
        }
        return keys.serve(request, store).toCompletableFuture();
    }

    Reply serve(String method, String target, String form) {
        CompletableFuture<Reply> reply = submit(keys, store, method, target, form);
        store.run();
        if (!reply.isDone()) {
            throw new AssertionError("no answer to " + method + " " + target);
        }
        return reply.join();
    }

    String put(String target, String form) {
        return send("PUT", target, form);
    }

    String get(String target) {
        return send("GET", target, "");
    }

    String delete(String target) {
        return send("DELETE", target, "");
    }

    int sweep() {
        CompletableFuture<Integer> round =
                new ExpiredDirectorySweep(store, this).round().toCompletableFuture();
        store.run();
        return round.join();
    }

    /** Starts a wait. */
    Heard await(String target) {
        Heard heard = new Heard();
        ((Reply.Waiting) serve("GET", target, "")).events().begin(heard);
        store.run();
        return heard;
    }

    /** The events sent to a waiting client. */
    static final class Heard implements EventStream.Sink {
        final List<String> events = new ArrayList<>();
        boolean ended;

        @Override
        public boolean isWritable() {
            return true;
        }

        @Override
        public void write(String event) {
            events.add(event.strip());
        }

        @Override
        public void end() {
            ended = true;
        }
    }
}
