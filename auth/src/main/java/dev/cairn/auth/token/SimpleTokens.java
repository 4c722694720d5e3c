package dev.cairn.auth.token;

import dev.cairn.auth.UserTokens;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Random tokens that every member stores.
 *
 * <pre>
 *   sDoznUZoYpLqFxEI.106
 *   |                |
 *   16 letters       as in etcd, the index of the log entry before the one that created it
 * </pre>
 *
 * <p>The member that serves the request draws the letters, and the index is that of its proposal, so all members add
 * the same token when they apply the entry. A token expires after it has not been used on this member for a certain
 * time, even if it was used on other members. Tokens are lost at a restart.
 *
 * <p>Thread-safe: the apply loop assigns and invalidates tokens, any thread resolves them, and one duty removes expired
 * ones. Bound: at most a configured number of tokens; beyond that the least recently used ones are removed. Times are
 * readings of one clock like {@link System#nanoTime}.
 */
public final class SimpleTokens implements UserTokens {
    static final int LETTERS = 16;

    private static final String ALPHABET = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";

    /** When there are too many tokens, this fraction of the maximum is dropped at once, so that it happens rarely. */
    private static final int DROPPED_FRACTION = 16;

    private static final class Token {
        final String username;
        volatile long usedNanos;

        Token(String username, long usedNanos) {
            this.username = username;
            this.usedNanos = usedNanos;
        }
    }

    private final SecureRandom random;
    private final long ttlNanos;
    private final int tokensMax;
    private final ConcurrentHashMap<String, Token> tokens = new ConcurrentHashMap<>();

    public SimpleTokens(SecureRandom random, long ttlSeconds, int tokensMax) {
        if (ttlSeconds < 1) {
            throw new IllegalArgumentException("ttlSeconds: " + ttlSeconds + " (expected: >= 1)");
        }
        if (tokensMax < 1) {
            throw new IllegalArgumentException("tokensMax: " + tokensMax + " (expected: >= 1)");
        }
        this.random = random;
        this.ttlNanos = TimeUnit.SECONDS.toNanos(ttlSeconds);
        this.tokensMax = tokensMax;
    }

    /** Draws the letters of a new token, for the proposal. */
    public String drawLetters() {
        StringBuilder letters = new StringBuilder(LETTERS);
        for (int i = 0; i < LETTERS; i++) {
            letters.append(ALPHABET.charAt(random.nextInt(ALPHABET.length())));
        }
        return letters.toString();
    }

    /** Stores and returns the token of an applied entry. */
    public String assign(String letters, long index, String username, long nowNanos) {
        String token = letters + "." + (index - 1);
        if (tokens.size() >= tokensMax) {
            forgetOldest(nowNanos);
        }
        tokens.put(token, new Token(username, nowNanos));
        return token;
    }

    /** The user of a token; null when the token is unknown or expired. Counts as a use of the token. */
    public @Nullable String usernameOf(String token, long nowNanos) {
        Token held = tokens.get(token);
        if (held == null || isTooOld(held, nowNanos)) {
            return null;
        }
        held.usedNanos = nowNanos;
        return held.username;
    }

    /**
     * The index of the log entry that created a token. A member that has not applied this entry yet cannot know the
     * token, and should look it up again afterwards.
     *
     * @return -1 if this is not a simple token
     */
    public static long indexOf(String token) {
        int dot = token.indexOf('.');
        if (dot < 0 || dot != token.lastIndexOf('.')) {
            return -1;
        }
        try {
            long before = Long.parseLong(token.substring(dot + 1));
            return before < 0 ? -1 : before + 1;
        } catch (NumberFormatException e) {
            return -1;
        }
    }

    @Override
    public void invalidateUser(String username) {
        tokens.values().removeIf(token -> token.username.equals(username));
    }

    @Override
    public void invalidateAll() {
        tokens.clear();
    }

    /**
     * Removes expired tokens. Call about once a second.
     *
     * @return the number of removed tokens
     */
    public int doWork(long nowNanos) {
        int before = tokens.size();
        tokens.values().removeIf(token -> isTooOld(token, nowNanos));
        return Math.max(0, before - tokens.size());
    }

    int size() {
        return tokens.size();
    }

    private boolean isTooOld(Token token, long nowNanos) {
        return nowNanos - token.usedNanos >= ttlNanos;
    }

    private void forgetOldest(long nowNanos) {
        doWork(nowNanos);
        int excess = tokens.size() - tokensMax + 1;
        if (excess > 0) {
            record Use(String token, long idleNanos) {}
            List<Use> uses = new ArrayList<>();
            for (Map.Entry<String, Token> entry : tokens.entrySet()) {
                uses.add(new Use(entry.getKey(), nowNanos - entry.getValue().usedNanos));
            }
            uses.sort(Comparator.comparingLong(Use::idleNanos).reversed());
            int dropped = Math.min(uses.size(), Math.max(excess, tokensMax / DROPPED_FRACTION));
            uses.subList(0, dropped).forEach(use -> tokens.remove(use.token));
        }
    }
}
