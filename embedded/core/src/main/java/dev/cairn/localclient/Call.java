package dev.cairn.localclient;

import dev.cairn.client.EtcdException;
import dev.cairn.client.EtcdException.Reason;
import dev.cairn.gotext.GoDuration;
import dev.cairn.transport.inprocess.ClientStream;
import dev.cairn.transport.inprocess.InProcessPort;
import dev.cairn.transport.inprocess.Response;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A request with one response, and its attempts within the caller's timeout. Thread-safe. It is started once, by
 * {@link #await}, {@link #async} or {@link #onClientThread}, which differ in the thread that decodes the response.
 */
final class Call<Q, R> {
    /** A member queues no more than this either. */
    private static final int OPEN_MAX = 20_000;

    enum Kind {
        /** Needs no leader. */
        LOCAL_READ,
        /** Does no harm if it runs twice. */
        REPEATABLE,
        /** Is repeated only after a refusal. */
        WRITE
    }

    private final Caller caller;
    private final Connection connection;
    private final MethodDescriptor<Q, R> method;
    private final Q request;
    private final Kind kind;
    private final CompletableFuture<Response<R>> outcome = new CompletableFuture<>();
    private final Object lock = new Object();

    // Guarded by the lock, so that a call that is given up as unsent is never sent.
    private boolean givenUp;
    private @Nullable Attempt inFlight;
    private String obstacle = "no response";

    private volatile long sentNanos;

    Call(Caller caller, MethodDescriptor<Q, R> method, Q request, Kind kind) {
        this.caller = caller;
        this.connection = caller.connection();
        this.method = method;
        this.request = request;
        this.kind = kind;
    }

    /** When the attempt began that got the response. */
    long sentNanos() {
        return sentNanos;
    }

    R await() {
        start();
        try {
            if (!outcome.isDone()) {
                outcome.get(Caller.nanosOf(caller.timeout()), TimeUnit.NANOSECONDS);
            }
        } catch (InterruptedException e) {
            giveUp(Reason.UNAVAILABLE, "interrupted");
            Thread.currentThread().interrupt();
        } catch (TimeoutException e) {
            timeOut();
        } catch (ExecutionException e) {
            throw Errors.rethrown(e);
        }
        try {
            return read(outcome.join());
        } catch (CompletionException e) {
            throw Errors.of(e);
        }
    }

    /** Returns a future for the application. */
    <T> CompletableFuture<T> async(Function<R, T> conversion) {
        CompletableFuture<T> result = new CompletableFuture<>();
        if (connection.openCount() >= OPEN_MAX) {
            result.completeExceptionally(
                    new EtcdException(Reason.UNAVAILABLE, "more than " + OPEN_MAX + " calls and watches are open"));
            return result;
        }
        deliverOn(
                connection::callback,
                response -> result.complete(conversion.apply(response)),
                result::completeExceptionally);
        result.whenComplete((value, failure) -> giveUp(Reason.UNAVAILABLE, "cancelled"));
        return result;
    }

    void onClientThread(Consumer<R> onResponse, Consumer<EtcdException> onFailure) {
        deliverOn(connection::execute, onResponse, onFailure);
    }

    private void deliverOn(Executor executor, Consumer<R> onResponse, Consumer<EtcdException> onFailure) {
        start();
        if (!outcome.isDone()) {
            Future<?> timer = connection.schedule(Caller.nanosOf(caller.timeout()), this::timeOut);
            outcome.whenComplete((response, failure) -> timer.cancel(false));
        }
        outcome.whenComplete((response, failure) -> executor.execute(() -> {
            R decoded;
            try {
                decoded = read(outcome.join());
            } catch (RuntimeException e) {
                onFailure.accept(Errors.of(e));
                return;
            }
            onResponse.accept(decoded);
        }));
    }

    private R read(Response<R> response) {
        try {
            return response.read(connection.responseBytesMax());
        } catch (StatusRuntimeException e) {
            throw new EtcdException(
                    kind == Kind.WRITE ? Reason.OUTCOME_UNKNOWN : Errors.reasonOfRead(e.getStatus()),
                    Errors.textOf(e.getStatus()));
        }
    }

    private void start() {
        if (connection.isClosed()) {
            outcome.completeExceptionally(Connection.closedError());
            return;
        }
        attempt();
        if (!outcome.isDone()) {
            Runnable end = () -> giveUp(Reason.CLOSED, "the member is closed");
            connection.atEnd(end);
            outcome.whenComplete((response, failure) -> connection.forget(end));
        }
    }

    private void attempt() {
        if (outcome.isDone()) {
            return;
        }
        String token = caller.login().token();
        if (token == null) {
            caller.login().renew(caller).whenComplete((done, failure) -> {
                if (failure == null) {
                    connection.execute(this::attempt);
                } else {
                    outcome.completeExceptionally(Errors.of(failure));
                }
            });
            return;
        }
        Optional<InProcessPort> port = connection.port();
        if (port.isEmpty()) {
            retry(ClientStream.NOT_SERVING);
            return;
        }
        Attempt attempt = new Attempt(token);
        synchronized (lock) {
            if (givenUp) {
                return;
            }
            inFlight = attempt;
        }
        sentNanos = System.nanoTime();
        ClientStream<Q> stream =
                port.get().start(method, Caller.headers(token, kind != Kind.LOCAL_READ), request, attempt);
        // Also ends the stream of a renewal, which stays open after its response.
        attempt.over.thenRun(stream::cancel);
    }

    private void retry(String why) {
        synchronized (lock) {
            inFlight = null;
            obstacle = why;
        }
        connection.schedule(Connection.RETRY_NANOS, this::attempt);
    }

    private void timeOut() {
        giveUp(Reason.UNAVAILABLE, "timed out after " + GoDuration.format(caller.timeout()));
    }

    /** @param reason applies unless a write is in flight */
    private void giveUp(Reason reason, String why) {
        if (outcome.isDone()) {
            return;
        }
        Attempt abandoned;
        String text;
        synchronized (lock) {
            givenUp = true;
            abandoned = inFlight;
            text = reason == Reason.CLOSED ? why : why + ": " + (abandoned == null ? obstacle : "no response");
        }
        outcome.completeExceptionally(
                new EtcdException(abandoned != null && kind == Kind.WRITE ? Reason.OUTCOME_UNKNOWN : reason, text));
        if (abandoned != null) {
            abandoned.over.complete(null);
        }
    }

    /** Runs on the thread that responds. */
    private final class Attempt implements ClientStream.Listener<R> {
        private final CompletableFuture<Void> over = new CompletableFuture<>();
        private final String token;

        Attempt(String token) {
            this.token = token;
        }

        @Override
        public void onResponse(Response<R> response) {
            if (!outcome.complete(response)) {
                response.discard();
            }
            if (!method.getType().serverSendsOneMessage()) {
                over.complete(null);
            }
        }

        @Override
        public void onClose(Status status) {
            if (outcome.isDone()) {
                return;
            }
            Reason reason = Errors.reasonOfRead(status);
            if (kind == Kind.WRITE) {
                reason = Errors.isAboutResponse(status) ? Reason.OUTCOME_UNKNOWN : Errors.reasonOf(status);
            }
            if (reason == Reason.UNAVAILABLE
                    || (Errors.needsLogin(status) && caller.login().forget(token))) {
                retry(Errors.textOf(status));
            } else {
                outcome.completeExceptionally(new EtcdException(reason, Errors.textOf(status)));
            }
        }
    }
}
