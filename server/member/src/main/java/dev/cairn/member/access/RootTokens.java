package dev.cairn.member.access;

import dev.cairn.auth.AuthInfo;
import dev.cairn.auth.AuthSnapshot;

/**
 * Issues no tokens and accepts every token as root's. Only for services that are not reachable from outside, whose
 * callers have been authorized before.
 */
public final class RootTokens extends NoTokens {
    @Override
    public AuthInfo identityOf(String token, long revision, long nowNanos) {
        return new AuthInfo(AuthSnapshot.ROOT, revision);
    }

    @Override
    public boolean provesPassword() {
        return false;
    }
}
