package dev.cairn.localclient;

import dev.cairn.client.EtcdException;
import dev.cairn.member.api.EtcdError;
import dev.cairn.proto.etcdserverpb.AuthGrpc;
import dev.cairn.proto.etcdserverpb.AuthenticateRequest;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A user and its token. Calls that find the token outdated share one new login. Thread-safe. */
final class Login {
    private final @Nullable AuthenticateRequest request;
    private final Object lock = new Object();

    /** Null before a login; empty while no token is needed. Written under the lock. */
    private volatile @Nullable String token;

    /** Guarded by the lock. */
    private CompletableFuture<?> renewal = CompletableFuture.completedFuture(null);

    private Login(@Nullable AuthenticateRequest request) {
        this.request = request;
        this.token = request == null ? "" : null;
    }

    static Login anonymous() {
        return new Login(null);
    }

    static Login of(String user, String password) {
        return new Login(AuthenticateRequest.newBuilder()
                .setName(user)
                .setPassword(password)
                .build());
    }

    /** Null if {@link #renew} is due. */
    @Nullable
    String token() {
        return token;
    }

    /** A member has refused this token. Returns whether another login may help. */
    boolean forget(String refused) {
        synchronized (lock) {
            if (request != null && refused.equals(token)) {
                token = null;
            }
            return request != null;
        }
    }

    /** Completes on the client thread. It also does so after an outage, so the caller has to look at the token. */
    CompletableFuture<?> renew(Caller caller) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        synchronized (lock) {
            if (token != null || !renewal.isDone()) {
                return renewal;
            }
            renewal = done;
        }
        caller.withLogin(anonymous())
                .repeatable(AuthGrpc.getAuthenticateMethod(), Objects.requireNonNull(request))
                .onClientThread(response -> accept(response.getToken(), done), failure -> {
                    if (EtcdError.AUTH_NOT_ENABLED.message().equals(failure.getMessage())) {
                        accept("", done);
                    } else if (failure.reason() == EtcdException.Reason.UNAVAILABLE) {
                        done.complete(null);
                    } else {
                        done.completeExceptionally(failure);
                    }
                });
        return done;
    }

    private void accept(String issued, CompletableFuture<Void> done) {
        synchronized (lock) {
            token = issued;
        }
        done.complete(null);
    }
}
