package dev.cairn.member.access;

import java.util.concurrent.Executor;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * The evidence of the caller's identity that a call presents. Immutable.
 *
 * @param token the token, from which {@code "Bearer "} is removed; null when the call has none
 * @param session the TLS session of the connection. Null without TLS, and for a call that is made on behalf of another
 *     caller, as by the gateway, whose own certificate does not identify that caller.
 * @param executor continues the call when its outcome is delayed
 */
public record Credentials(@Nullable String token, @Nullable SSLSession session, Executor executor) {
    private static final String BEARER = "Bearer ";

    public Credentials {
        token = token != null && token.startsWith(BEARER) ? token.substring(BEARER.length()) : token;
    }
}
