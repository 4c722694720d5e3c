package dev.cairn.member.access;

import dev.cairn.auth.AuthError;
import dev.cairn.auth.AuthException;
import dev.cairn.auth.AuthInfo;
import org.jspecify.annotations.Nullable;

/** Issues no tokens and accepts none. For clusters whose users authenticate only by certificate. */
class NoTokens implements TokenProvider {

    @Override
    public String finish(String assigned, String username, long revision) throws AuthException {
        throw new AuthException(AuthError.AUTHENTICATION_FAILED);
    }

    @Override
    public @Nullable AuthInfo identityOf(String token, long revision, long nowNanos) {
        return null;
    }
}
