package dev.cairn.member.access;

import dev.cairn.auth.AuthException;
import dev.cairn.auth.AuthInfo;
import dev.cairn.auth.UserTokens;
import org.jspecify.annotations.Nullable;

/**
 * Creates and verifies the tokens of this cluster. A token is created in three steps: the member that received the
 * request draws the random part, every member assigns the token when it applies the entry, and the first member
 * finishes it. Thread-safe, except that each step is confined as described there. The defaults are for tokens that
 * members do not store.
 */
public interface TokenProvider {
    /** Receives the users whose tokens have become invalid. */
    default UserTokens users() {
        return UserTokens.STATELESS;
    }

    /** Returns the part of the token that the proposal contains. Any thread. */
    default String draw() {
        return "";
    }

    /**
     * Stores the token, if members have to store it, when its entry is applied. Apply loop only.
     *
     * @return the token so far
     */
    default String assign(String drawn, long index, String username, long nowNanos) {
        return "";
    }

    /**
     * Completes the token for the client. May take some milliseconds.
     *
     * @param assigned the result of {@link #assign}
     * @param revision the auth revision at which the password was checked
     * @throws AuthException when this provider issues no tokens
     */
    String finish(String assigned, String username, long revision) throws AuthException;

    /**
     * Returns the identity that the token proves.
     *
     * @param revision the current auth revision
     * @return null when the token is invalid
     */
    @Nullable
    AuthInfo identityOf(String token, long revision, long nowNanos);

    /** Whether a token stands for its user's password, and so ends with it. */
    default boolean provesPassword() {
        return true;
    }

    /**
     * The index of the entry that creates the token, which this member must have applied to know it; -1 when there is
     * none.
     */
    default long indexOf(String token) {
        return -1;
    }

    /** The kind of token, and for a signed one a space and a fingerprint of the key. It reveals no key. */
    default String fingerprint() {
        return "simple";
    }

    /** Drops expired tokens. Called by one duty, about once a second. */
    default int doWork(long nowNanos) {
        return 0;
    }
}
