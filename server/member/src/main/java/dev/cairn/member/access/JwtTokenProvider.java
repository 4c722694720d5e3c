package dev.cairn.member.access;

import dev.cairn.auth.AuthException;
import dev.cairn.auth.AuthInfo;
import dev.cairn.auth.token.JwtTokens;
import java.time.Instant;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Signed tokens, which no member has to store; see {@link JwtTokens}. Only the member that received the Authenticate
 * request signs the token, outside the log.
 */
final class JwtTokenProvider implements TokenProvider {
    private final JwtTokens tokens;
    private final LongSupplier skippedNanos;
    private final LongSupplier bootstrapId;

    JwtTokenProvider(JwtTokens tokens, LongSupplier skippedNanos, LongSupplier bootstrapId) {
        this.bootstrapId = bootstrapId;
        this.skippedNanos = skippedNanos;
        this.tokens = tokens;
    }

    @Override
    public String finish(String assigned, String username, long revision) throws AuthException {
        return tokens.assign(new AuthInfo(username, revision), bootstrapId.getAsLong(), nowEpochSeconds());
    }

    @Override
    public @Nullable AuthInfo identityOf(String token, long revision, long nowNanos) {
        return tokens.identityOf(token, bootstrapId.getAsLong(), nowEpochSeconds());
    }

    /** Signed times use the wall clock, which is common to all members. */
    private long nowEpochSeconds() {
        return Instant.now().plusNanos(skippedNanos.getAsLong()).getEpochSecond();
    }

    @Override
    public String fingerprint() {
        return tokens.fingerprint();
    }
}
