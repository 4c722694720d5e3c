package dev.cairn.rpc;

import com.google.protobuf.ByteString;
import dev.cairn.auth.AuthException;
import dev.cairn.auth.AuthSnapshot;
import dev.cairn.auth.AuthStore;
import dev.cairn.auth.password.PasswordVerifier;
import dev.cairn.member.access.TokenProvider;
import dev.cairn.member.request.Completion;
import dev.cairn.member.request.EtcdErrors;
import dev.cairn.member.request.Proposer;
import dev.cairn.member.request.ReadGate;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.AuthenticateResponse;
import dev.cairn.proto.etcdserverpb.InternalAuthenticateRequest;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Exchanges a name and a password for a token. The password is checked outside the log, which never contains it,
 * against the users after a linearizable read. Then the token goes through the log. If users or permissions have
 * changed between the check and that entry, the password may have changed too, and the login starts again.
 *
 * <p>Thread-safe; never blocks. An unknown name takes as much time as a wrong password.
 */
public final class PasswordLogin {
    private static final Logger LOG = LoggerFactory.getLogger(PasswordLogin.class);

    /** More changes during one login are not expected by chance, only if they are provoked. */
    private static final int ATTEMPTS_MAX = 10;

    private final AuthStore store;
    private final TokenProvider tokens;
    private final PasswordVerifier verifier;

    private final ReadGate reads;
    private final Proposer proposer;

    /**
     *
     * @param proposer proposes without a user
     */
    public PasswordLogin(
            AuthStore store, TokenProvider tokens, PasswordVerifier verifier, ReadGate reads, Proposer proposer) {
        this.store = store;
        this.tokens = tokens;
        this.verifier = verifier;

        this.reads = reads;
        this.proposer = proposer;
    }

    /**
     * Completes with the response from the applied entry, and its token.
     *
     * @param passwords runs the check of the password, and the creation of a token from a key
     */
    void login(String name, String password, Executor passwords, Completion<AuthenticateResponse> completion) {
        new Login(name, password, passwords, completion).start();
    }

    /** One login. Its steps run one after the other, each on the thread that completes the previous one. */
    private final class Login {
        private final String name;
        private final String password;
        private final Completion<AuthenticateResponse> completion;
        private final Executor passwords;
        private int attempts;

        Login(String name, String password, Executor passwords, Completion<AuthenticateResponse> completion) {
            this.passwords = passwords;
            this.name = name;
            this.password = password;
            this.completion = completion;
        }

        void start() {
            reads.await(completion.after(index -> check()));
        }

        private void check() {
            if (attempts++ == ATTEMPTS_MAX) {
                completion.fail(EtcdError.AUTH_OLD_REVISION);
                return;
            }
            AuthSnapshot now = store.snapshot();
            ByteString stored;
            try {
                stored = now.passwordOf(name);
            } catch (AuthException e) {
                refuse(EtcdErrors.of(e.error()));
                return;
            }
            verifier.verify(stored, password, now.revision(), passwords, completion::isAbandoned)
                    .whenComplete((right, failure) -> {
                        if (failure != null) {
                            completion.fail(EtcdError.TOO_MANY_REQUESTS);
                        } else if (right) {
                            propose(now.revision());
                        } else {
                            refuse(EtcdError.AUTH_FAILED);
                        }
                    });
        }

        private void refuse(EtcdError error) {
            if (error != EtcdError.AUTH_NOT_ENABLED) {
                LOG.atWarn()
                        .setMessage("invalid authentication was requested")
                        .addKeyValue("user", name)
                        .addKeyValue("error", error.message())
                        .log();
            }
            completion.fail(error);
        }

        private void propose(long checkedRevision) {
            InternalAuthenticateRequest request = InternalAuthenticateRequest.newBuilder()
                    .setName(name)
                    .setSimpleToken(tokens.draw())
                    .build();
            proposer.propose(InternalRaftRequest.newBuilder().setAuthenticate(request), completion.after(applied -> {
                // Runs elsewhere, because this is the apply loop, which must not spend its time on signatures.
                try {
                    passwords.execute(() -> finish((AuthenticateResponse) applied.message(), checkedRevision));
                } catch (RejectedExecutionException e) {
                    completion.fail(EtcdError.TOO_MANY_REQUESTS);
                }
            }));
        }

        private void finish(AuthenticateResponse applied, long checkedRevision) {
            if (store.snapshot().revision() != checkedRevision) {
                LOG.atInfo().log("revision when password checked became stale; retrying");
                check();
                return;
            }
            try {
                String token = tokens.finish(applied.getToken(), name, checkedRevision);
                completion.complete(applied.toBuilder().setToken(token).build());
            } catch (AuthException e) {
                completion.fail(EtcdErrors.of(e.error()));
            }
        }
    }
}
