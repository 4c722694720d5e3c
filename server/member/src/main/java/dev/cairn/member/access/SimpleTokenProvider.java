package dev.cairn.member.access;

import dev.cairn.auth.AuthInfo;
import dev.cairn.auth.UserTokens;
import dev.cairn.auth.token.SimpleTokens;
import java.security.SecureRandom;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Random tokens that every member stores; see {@link SimpleTokens}. A token always has the current permissions of its
 * user.
 */
final class SimpleTokenProvider implements TokenProvider {
    /** Limits the memory to some tens of megabytes. Beyond it, the least recently used tokens are dropped. */
    private static final int TOKENS_MAX = 100_000;

    private final SimpleTokens tokens;
    private final LongSupplier skippedNanos;

    SimpleTokenProvider(SecureRandom random, long ttlSeconds, LongSupplier skippedNanos) {
        this.skippedNanos = skippedNanos;
        this.tokens = new SimpleTokens(random, ttlSeconds, TOKENS_MAX);
    }

    @Override
    public UserTokens users() {
        return tokens;
    }

    @Override
    public String draw() {
        return tokens.drawLetters();
    }

    @Override
    public String assign(String drawn, long index, String username, long nowNanos) {
        return tokens.assign(drawn, index, username, nowNanos + skippedNanos.getAsLong());
    }

    @Override
    public String finish(String assigned, String username, long revision) {
        return assigned;
    }

    @Override
    public @Nullable AuthInfo identityOf(String token, long revision, long nowNanos) {
        String username = tokens.usernameOf(token, nowNanos + skippedNanos.getAsLong());
        return username == null ? null : new AuthInfo(username, revision);
    }

    @Override
    public long indexOf(String token) {
        return SimpleTokens.indexOf(token);
    }

    @Override
    public int doWork(long nowNanos) {
        return tokens.doWork(nowNanos + skippedNanos.getAsLong());
    }
}
