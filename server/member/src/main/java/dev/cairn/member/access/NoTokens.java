package dev.cairn.member.access;

import dev.cairn.auth.AuthError;
import dev.cairn.auth.AuthException;
import dev.cairn.auth.AuthInfo;
import dev.cairn.auth.UserTokens;
import org.jspecify.annotations.Nullable;

/** Issues no tokens and accepts none. For clusters whose users authenticate only by certificate. */
class NoTokens implements TokenProvider {
    @Override
    public UserTokens users() {
        return UserTokens.STATELESS;
    }

    @Override
    public String draw() {
        return "";
    }

    @Override
    public String assign(String drawn, long index, String username, long nowNanos) {
        return "";
    }

    @Override
    public String finish(String assigned, String username, long revision) throws AuthException {
        throw new AuthException(AuthError.AUTHENTICATION_FAILED);
    }

    @Override
    public @Nullable AuthInfo identityOf(String token, long revision, long nowNanos) {
        return null;
    }

    @Override
    public long indexOf(String token) {
        return -1;
    }

    @Override
    public int doWork(long nowNanos) {
        return 0;
    }
}
