package dev.cairn.server;

import dev.cairn.auth.password.PasswordHasher;
import dev.cairn.config.ServerConfig;
import dev.cairn.member.access.TokenProvider;
import dev.cairn.member.access.TokenProviders;
import dev.cairn.member.stop.StartException;
import java.security.SecureRandom;
import java.util.function.LongSupplier;

/** How a member issues tokens and hashes passwords. Thread-safe. */
record LoginSecrets(SecureRandom random, TokenProvider tokens, PasswordHasher hasher) {
    /**
     * @param bootstrapId returns the bootstrap ID of the cluster; 0 for none
     */
    static LoginSecrets open(ServerConfig config, MemberHost host, LongSupplier bootstrapId) throws StartException {
        SecureRandom random = new SecureRandom();
        return new LoginSecrets(
                random,
                TokenProviders.open(config, random, host.skippedNanos(), bootstrapId),
                new PasswordHasher(random, config.bcryptCost()));
    }
}
