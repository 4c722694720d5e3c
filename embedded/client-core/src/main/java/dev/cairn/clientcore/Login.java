package dev.cairn.clientcore;

import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.AuthGrpc;
import dev.cairn.proto.etcdserverpb.AuthenticateRequest;
import dev.cairn.proto.etcdserverpb.AuthenticateResponse;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A user and its token. Calls that find the token outdated share one new login. Confined to the client thread. */
final class Login {
    private final @Nullable AuthenticateRequest request;
    private final Set<Operation<String>> waiting = new LinkedHashSet<>();

    /** Null before a login; empty while no token is needed. */
    private @Nullable String token;

    /** Runs while somebody waits. */
    private @Nullable Call<?, ?, AuthenticateResponse> call;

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

    /** A member has refused this token. Returns whether another login may help. */
    boolean forget(String refused) {
        if (request != null && refused.equals(token)) {
            token = null;
        }
        return request != null;
    }

    /** What keeps the running login from succeeding. */
    String obstacle() {
        return call == null ? Exchange.NO_RESPONSE : call.obstacle();
    }

    Operation<String> token(Caller caller) {
        return new Operation<>() {
            @Override
            void begin() {
                if (token != null) {
                    succeed(token);
                } else if (waiting.add(this) && call == null) {
                    logIn(caller);
                }
            }

            @Override
            void cleanUp() {
                if (waiting.remove(this) && waiting.isEmpty() && call != null) {
                    call.cancel();
                    call = null;
                }
            }
        };
    }

    private void logIn(Caller caller) {
        call = caller.withLogin(anonymous())
                .repeatable(AuthGrpc.getAuthenticateMethod(), Objects.requireNonNull(request));
        call.start(response -> accept(response.getToken()), failure -> {
            if (String.valueOf(failure.getMessage()).contains(EtcdError.AUTH_NOT_ENABLED.message())) {
                accept("");
            } else {
                call = null;
                List.copyOf(waiting).forEach(each -> each.fail(failure));
            }
        });
    }

    private void accept(String issued) {
        token = issued;
        call = null;
        List.copyOf(waiting).forEach(each -> each.succeed(issued));
    }
}
