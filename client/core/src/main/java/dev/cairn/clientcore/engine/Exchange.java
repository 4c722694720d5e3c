package dev.cairn.clientcore.engine;

import dev.cairn.client.EtcdException;
import dev.cairn.clientcore.port.CallStream;
import dev.cairn.clientcore.port.Endpoint;
import dev.cairn.clientcore.port.Headers;
import dev.cairn.clientcore.port.UndecodedResponse;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The attempts at one call or stream. Each attempt logs in if that is due, finds a member, and brings its responses to
 * the client thread in order. The handler hears only of the latest attempt. Confined to the client thread.
 *
 * @param <T> a response after its conversion
 */
public final class Exchange<Q, R, T> {
    /** Attempts that use no network cost little, and an election takes few of them. The pause grows in an outage. */
    private static final long PAUSE_MILLIS_MIN = 20;

    private static final long PAUSE_MILLIS_MAX = 200;

    static final String NO_RESPONSE = "no response";

    public interface Handler<Q, R, T> {
        /** Returns the request. This is called just before each attempt is sent. */
        Q request();

        /** Returns whether the request does no harm if it runs twice. */
        boolean isRepeatable();

        /** Converts a response. This may run on {@code etcd-decode}, so it must use no state. */
        T convert(R response);

        void onResponse(T response);

        /** The attempt has ended. No further attempt follows without {@link #retry}. */
        void onEnd(Status status);

        /** Returns whether the request names a revision of a cluster that has been replaced. */
        default boolean isObsolete() {
            return false;
        }

        /** No attempt can be made, because the login has failed or the request is obsolete. */
        void onFailure(EtcdException failure);
    }

    private final ClientContext caller;
    private final Connection connection;
    private final MethodDescriptor<Q, R> method;
    private final boolean requiresLeader;
    private final Handler<Q, R, T> handler;
    private final ClientThread.Timer pause;
    private long pauseMillis = PAUSE_MILLIS_MIN;
    private int refusals;
    private @Nullable AsyncOperation<String> login;
    private @Nullable Attempt attempt;
    private @Nullable Endpoint member;
    private boolean unrefused;
    private boolean loggingIn;
    private String obstacle = NO_RESPONSE;

    public Exchange(
            ClientContext caller, MethodDescriptor<Q, R> method, boolean requiresLeader, Handler<Q, R, T> handler) {
        this.caller = caller;
        this.connection = caller.connection();
        this.method = method;
        this.requiresLeader = requiresLeader;
        this.handler = handler;
        this.pause = connection.thread.newTimer(this::open);
    }

    public void open() {
        loggingIn = true;
        login = caller.login().token(caller);
        login.start(this::send, handler::onFailure);
    }

    private void send(String token) {
        loggingIn = false;
        Optional<Endpoint> endpoint = connection.endpoints.current();
        if (handler.isObsolete()) {
            handler.onFailure(Errors.clusterReplaced());
        } else if (endpoint.isEmpty()) {
            retryLocally(connection.endpoints.obstacle());
        } else {
            unrefused = true;
            member = endpoint.get();
            attempt = new Attempt(endpoint.get(), token);
        }
    }

    /** Tries again after the member has refused or failed. */
    public void retry(String why) {
        connection.counters.countRetry();
        retryLocally(describe(why));
        if (connection.endpoints.isRemote()) {
            pause.set(connection.endpoints.backoffNanos(refusals++));
        }
    }

    private void retryLocally(String why) {
        close();
        unrefused = false;
        obstacle = why;
        pause.set(TimeUnit.MILLISECONDS.toNanos(pauseMillis));
        pauseMillis = Math.min(PAUSE_MILLIS_MAX, pauseMillis + 1);
    }

    /** A stream has made progress, so its next failure begins with a short pause again. */
    public void resetBackoff() {
        refusals = 0;
    }

    /** Returns the message for a problem with the latest attempt. */
    public String describe(String problem) {
        return member == null ? problem : member.describe(problem);
    }

    /** Returns whether a request was sent since the last {@link #retry}. */
    boolean isSent() {
        return unrefused;
    }

    String obstacle() {
        if (unrefused) {
            // A write that is refused again and again may reach its timeout during an attempt.
            boolean refusedBefore = refusals > 0 && !handler.isRepeatable();
            return describe(NO_RESPONSE) + (refusedBefore ? "; before that: " + obstacle : "");
        }
        return loggingIn ? "cannot log in: " + caller.login().obstacle() : obstacle;
    }

    /** Returns the stream of the current attempt. The result is empty between two attempts. */
    public Optional<CallStream<Q>> stream() {
        return attempt == null ? Optional.empty() : Optional.of(attempt.stream);
    }

    /** The member has ended the attempt, by a status or in a response. */
    public void end(Status status) {
        if (attempt != null && Errors.needsLogin(status) && caller.login().forget(attempt.token)) {
            retry(Errors.textOf(status));
        } else {
            close();
            handler.onEnd(status);
        }
    }

    public void close() {
        pause.cancel();
        if (login != null) {
            login.cancel();
        }
        if (attempt != null && !attempt.complete) {
            attempt.stream.cancel();
        }
        attempt = null;
    }

    private final class Attempt implements CallStream.Listener<R> {
        private final int generation = connection.generation();
        private final String token;
        private final CallStream<Q> stream;

        /** The number of events that wait in the decoder. Later events follow them there, to keep their order. */
        private int decoding;

        /** Whether the attempt's only response has come. The status follows, and must not count as a cancellation. */
        private boolean complete;

        Attempt(Endpoint port, String token) {
            this.token = token;
            this.stream = port.start(
                    method, Headers.of(token, requiresLeader), handler.request(), handler.isRepeatable(), this);
        }

        @Override
        public void onReply(UndecodedResponse<R> response) {
            connection.thread.execute(() -> {
                if (attempt == this) {
                    complete = method.getType().serverSendsOneMessage();
                    deliver(response.isLong(), () -> decode(response));
                } else {
                    response.discard();
                }
            });
        }

        @Override
        public void onClose(Status status) {
            connection.thread.execute(() -> deliver(false, () -> () -> end(status)));
        }

        private Runnable decode(UndecodedResponse<R> response) {
            try {
                T converted = handler.convert(response.read(connection.bytesMax));
                return () -> handler.onResponse(converted);
            } catch (StatusRuntimeException e) {
                return () -> end(e.getStatus());
            }
        }

        private void deliver(boolean slow, Supplier<Runnable> preparation) {
            if (!slow && decoding == 0) {
                runIfLatest(preparation.get());
                return;
            }
            decoding++;
            connection.decoder.execute(() -> {
                Runnable event = preparation.get();
                connection.thread.execute(() -> {
                    decoding--;
                    runIfLatest(event);
                });
            });
        }

        private void runIfLatest(Runnable event) {
            if (attempt != this) {
                return;
            }
            if (generation != connection.generation() && handler.isRepeatable()) {
                // The lease, token or revision in a late response must not pass for one of the new cluster.
                retry("the cluster has been replaced");
            } else {
                event.run();
            }
        }
    }
}
