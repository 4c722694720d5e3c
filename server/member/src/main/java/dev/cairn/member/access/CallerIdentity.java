package dev.cairn.member.access;

import dev.cairn.auth.AuthInfo;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * The evidence of the caller's identity that one call presents. It remembers whom its token has proved, because the
 * call may last longer than the token. Thread-safe.
 */
public final class CallerIdentity {
    private static final String BEARER = "Bearer ";

    private final @Nullable String token;
    private final @Nullable SSLSession session;
    private final Executor executor;
    private final boolean lasting;
    private final BooleanSupplier condition;

    /** The identity that the token has proved last; null until it has proved one. */
    volatile @Nullable AuthInfo login;

    /**
     * @param token the token, from which {@code "Bearer "} is removed; null when the call has none
     * @param session the TLS session of the connection. Null without TLS, and for a call that is made on behalf of
     *     another caller, as by the gateway, whose own certificate does not identify that caller.
     * @param executor continues the call when its outcome is delayed
     */
    public CallerIdentity(@Nullable String token, @Nullable SSLSession session, Executor executor) {
        this(
                token != null && token.startsWith(BEARER) ? token.substring(BEARER.length()) : token,
                session,
                executor,
                false,
                () -> true);
    }

    private CallerIdentity(
            @Nullable String token,
            @Nullable SSLSession session,
            Executor executor,
            boolean lasting,
            BooleanSupplier condition) {
        this.token = token;
        this.session = session;
        this.executor = executor;
        this.lasting = lasting;
        this.condition = condition;
    }

    /**
     * Returns credentials for a call that is checked at each of its steps, such as a wait for a lock. The token must be
     * valid at the first step. Later steps have the current permissions of its user until the login is revoked, even if
     * the token expires. A call within such a call is one of its steps.
     */
    public CallerIdentity lasting() {
        return lasting ? this : new CallerIdentity(token, session, executor, true, condition);
    }

    /**
     * Returns credentials for the calls that this process makes for a client whose permission it has checked by other
     * rules. Each {@link Grant} of those calls ends when {@code permitted} returns false.
     *
     * @param permitted depends only on users and roles, and does not block
     */
    public CallerIdentity onlyWhile(BooleanSupplier permitted) {
        return new CallerIdentity(token, session, executor, lasting, permitted);
    }

    public @Nullable String token() {
        return token;
    }

    public @Nullable SSLSession session() {
        return session;
    }

    public Executor executor() {
        return executor;
    }

    boolean isLasting() {
        return lasting;
    }

    boolean meetsCondition() {
        return condition.getAsBoolean();
    }
}
