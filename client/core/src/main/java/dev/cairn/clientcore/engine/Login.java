package dev.cairn.clientcore.engine;

import dev.cairn.client.Credentials;
import dev.cairn.client.EtcdException;
import dev.cairn.client.EtcdException.Reason;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.AuthGrpc;
import dev.cairn.proto.etcdserverpb.AuthenticateRequest;
import dev.cairn.proto.etcdserverpb.AuthenticateResponse;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A user and its token. Calls that find the token outdated share one new login, which is itself a {@link Call} without
 * a user. Confined to the client thread.
 */
public final class Login {
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(10);

    public final TermConfirmations confirmations = new TermConfirmations();

    private final @Nullable Supplier<Credentials> credentials;
    private final Set<AsyncOperation<String>> waiting = new LinkedHashSet<>();

    /** The token is null before a login, and empty while no token is needed. */
    private @Nullable String token;

    /** The call that logs in. It runs while an operation waits for the token. */
    private @Nullable Call<?, ?, AuthenticateResponse> call;

    /** Whether a call of the supplier runs and is not overdue. */
    private AtomicBoolean asking = new AtomicBoolean();

    /**
     * The time limit of the supplier. It doubles with each overdue call, so a supplier that always hangs takes 22
     * threads in a year.
     */
    private long patienceNanos = PATIENCE_NANOS;

    private int tokenGeneration;

    private Login(@Nullable Supplier<Credentials> credentials) {
        this.credentials = credentials;
        this.token = credentials == null ? "" : null;
    }

    public static Login anonymous() {
        return new Login(null);
    }

    public static Login of(String user, String password) {
        Credentials fixed = new Credentials(user, password);
        return of(() -> fixed);
    }

    public static Login of(Supplier<Credentials> credentials) {
        return new Login(credentials);
    }

    boolean hasUser() {
        return credentials != null;
    }

    /** A member has refused this token. Returns whether another login may help. */
    boolean forget(String refused) {
        if (hasUser() && refused.equals(token)) {
            token = null;
        }
        return hasUser();
    }

    /** Returns the problem that keeps the running login from succeeding. */
    String obstacle() {
        if (asking.get()) {
            return "the supplier of the credentials has not returned";
        }
        return call == null ? Exchange.NO_RESPONSE : call.obstacle();
    }

    AsyncOperation<String> token(ClientContext caller) {
        return new AsyncOperation<>() {
            @Override
            protected void begin() {
                if (token != null
                        && (!hasUser() || tokenGeneration == caller.connection().tokenGeneration())) {
                    succeed(token);
                } else if (waiting.add(this) && call == null && !asking.get()) {
                    askForCredentials(caller);
                }
            }

            @Override
            protected void cleanUp() {
                if (waiting.remove(this) && waiting.isEmpty() && call != null) {
                    call.cancel();
                    call = null;
                }
            }
        };
    }

    /** The supplier is code of the application, so it runs on a callback thread. */
    private void askForCredentials(ClientContext caller) {
        Connection connection = caller.connection();
        AtomicBoolean running = new AtomicBoolean(true);
        ClientThread.Timer overdue = connection.thread.newTimer(() -> {
            if (running.getAndSet(false)) {
                askAgain(caller);
            }
        });
        connection.callbacks.runNow(() -> {
            Runnable next;
            try {
                next = supplyCredentials(caller);
            } finally {
                // This needs no memory, so no error can block later logins.
                running.set(false);
            }
            connection.thread.execute(() -> {
                overdue.cancel();
                if (asking == running) {
                    patienceNanos = PATIENCE_NANOS;
                }
                next.run();
            });
        });
        asking = running;
        overdue.set(patienceNanos);
    }

    /** The overdue call goes on, and its result is still used if it comes first. */
    private void askAgain(ClientContext caller) {
        patienceNanos *= 2;
        if (!waiting.isEmpty() && call == null) {
            askForCredentials(caller);
        }
    }

    /** Returns the next step, for the client thread. */
    private Runnable supplyCredentials(ClientContext caller) {
        try {
            Credentials current =
                    Objects.requireNonNull(Objects.requireNonNull(credentials).get(), "it returned null");
            return () -> logIn(caller, current);
        } catch (Throwable e) {
            EtcdException failure =
                    new EtcdException(Reason.DENIED, "the supplier of the credentials has failed: " + e);
            return () -> refuse(failure);
        }
    }

    private void logIn(ClientContext caller, Credentials current) {
        if (waiting.isEmpty() || call != null) {
            return;
        }
        AuthenticateRequest request = AuthenticateRequest.newBuilder()
                .setName(current.user())
                .setPassword(current.password())
                .build();
        call = Call.repeatable(caller.withLogin(anonymous()), AuthGrpc.getAuthenticateMethod(), request);
        call.start(response -> accept(caller, response.getToken()), failure -> {
            if (String.valueOf(failure.getMessage()).contains(EtcdError.AUTH_NOT_ENABLED.message())) {
                accept(caller, "");
            } else {
                call = null;
                refuse(failure);
            }
        });
    }

    private void refuse(EtcdException failure) {
        List.copyOf(waiting).forEach(each -> each.fail(failure));
    }

    private void accept(ClientContext caller, String issued) {
        tokenGeneration = caller.connection().tokenGeneration();
        token = issued;
        call = null;
        List.copyOf(waiting).forEach(each -> each.succeed(issued));
    }
}
