package dev.cairn.member.access;

import dev.cairn.auth.AuthException;
import dev.cairn.auth.AuthInfo;
import dev.cairn.auth.AuthSnapshot;
import dev.cairn.auth.token.JwtAlgorithm;
import dev.cairn.auth.token.JwtTokens;
import dev.cairn.config.AuthTokenSettings;
import dev.cairn.config.ConfigException;
import dev.cairn.config.ServerConfig;
import dev.cairn.crypto.PemKeys;
import dev.cairn.gotext.GoErrors;
import dev.cairn.member.stop.StartException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.interfaces.ECPublicKey;
import java.time.Duration;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates the provider that {@code --auth-token} selects. Runs once, at start. */
public final class TokenProviders {
    private static final Logger LOG = LoggerFactory.getLogger(TokenProviders.class);

    private static final String INVALID_OPTIONS = "auth: invalid auth options";
    private static final String INVALID_METHOD = "auth: invalid auth signature method";
    private static final String MISSING_KEY = "auth: missing key data";
    private static final String KEY_MISMATCH = "auth: public and private keys don't match";

    private TokenProviders() {}

    /**
     * @param skippedNanos the sum of all jumps of a virtual clock, by which tokens age too
     * @param bootstrapId returns the bootstrap ID of the cluster, or 0 while it has none; called by any thread
     * @throws StartException when the type of token is unknown or its keys cannot be used
     */
    public static TokenProvider open(
            ServerConfig config, SecureRandom random, LongSupplier skippedNanos, LongSupplier bootstrapId)
            throws StartException {
        try {
            AuthTokenSettings settings = config.authTokenSettings();
            return switch (settings.kind()) {
                case "simple" -> {
                    LOG.info("simple token is not cryptographically signed");
                    yield new SimpleTokenProvider(random, config.authTokenTtlSeconds(), skippedNanos);
                }
                case "jwt" -> new JwtTokenProvider(jwt(settings), skippedNanos, bootstrapId);
                case "" -> none();
                default ->
                    throw failure(
                            INVALID_OPTIONS, "unknown token type \"" + settings.kind() + "\"; expected simple or jwt");
            };
        } catch (ConfigException e) {
            throw failure(INVALID_OPTIONS, e.getMessage());
        }
    }

    /** A provider that issues no tokens and accepts none. */
    public static TokenProvider none() {
        return new NoTokens();
    }

    private static JwtTokens jwt(AuthTokenSettings settings) throws StartException, ConfigException {
        Duration ttl = settings.ttl();
        if (ttl.getSeconds() < 1) {
            throw failure(INVALID_OPTIONS, "ttl " + settings.options().get("ttl") + " is less than a second");
        }
        byte[] publicPem = read(settings.publicKeyFile());
        byte[] privatePem = read(settings.privateKeyFile());
        JwtAlgorithm algorithm = byJoseName(settings.signMethod());
        if (algorithm == null) {
            throw failure(
                    INVALID_OPTIONS,
                    INVALID_METHOD + " \"" + settings.signMethod() + "\"; expected one of "
                            + Stream.of(JwtAlgorithm.values())
                                    .map(JwtAlgorithm::joseName)
                                    .collect(Collectors.joining(", ")));
        }
        if (!settings.unknownOptions().isEmpty()) {
            LOG.atWarn()
                    .setMessage("unknown JWT options")
                    .addKeyValue("keys", settings.unknownOptions())
                    .log();
        }
        PemKeys.Kind kind = kindOf(algorithm);
        if (kind == null) {
            if (privatePem.length == 0) {
                throw failure(MISSING_KEY, "priv-key must be the path of the secret file");
            }
            return JwtTokens.ofSecret(algorithm, privatePem, ttl.getSeconds());
        }
        if (privatePem.length == 0 && publicPem.length == 0) {
            throw failure(MISSING_KEY, "priv-key or pub-key is required");
        }
        PrivateKey privateKey = null;
        PublicKey publicKey = null;
        if (privatePem.length > 0) {
            PemKeys.Pair pair = privateKey(kind, privatePem, settings.privateKeyFile());
            privateKey = pair.privateKey();
            publicKey = pair.publicKey();
        }
        if (publicPem.length > 0) {
            PublicKey given = publicKey(kind, publicPem, settings.publicKeyFile());
            if (publicKey != null && !publicKey.equals(given)) {
                throw failure(KEY_MISMATCH, settings.publicKeyFile() + ", " + settings.privateKeyFile());
            }
            publicKey = given;
        }
        if (publicKey == null) {
            throw new IllegalStateException("missing public key");
        }
        checkCurve(algorithm, publicKey);
        JwtTokens tokens = JwtTokens.ofKeys(algorithm, privateKey, publicKey, ttl.getSeconds());
        if (privateKey != null) {
            trySigning(tokens, algorithm, settings.privateKeyFile());
        }
        return tokens;
    }

    /** Signs a token as a test, because a key that is too short for the algorithm fails only when it is used. */
    private static void trySigning(JwtTokens tokens, JwtAlgorithm algorithm, String file) throws StartException {
        try {
            if (tokens.identityOf(tokens.assign(new AuthInfo(AuthSnapshot.ROOT, 1), 0), 0) != null) {
                return;
            }
        } catch (AuthException | RuntimeException e) {
            throw failure(
                    "key is invalid", file + ": cannot sign with " + algorithm.joseName() + ": " + e.getMessage());
        }
        throw failure("key is invalid", file + ": cannot verify its own " + algorithm.joseName() + " signature");
    }

    /** Finds the algorithm by its exact registered name, as etcd does. */
    private static @Nullable JwtAlgorithm byJoseName(String name) {
        JwtAlgorithm algorithm = JwtAlgorithm.of(name);
        return algorithm != null && algorithm.joseName().equals(name) ? algorithm : null;
    }

    /** The type of key that an algorithm needs; null when it uses a secret. */
    private static PemKeys.@Nullable Kind kindOf(JwtAlgorithm algorithm) {
        return switch (algorithm) {
            case HS256, HS384, HS512 -> null;
            case RS256, RS384, RS512, PS256, PS384, PS512 -> PemKeys.Kind.RSA;
            case ES256, ES384, ES512 -> PemKeys.Kind.EC;
            case EDDSA -> PemKeys.Kind.ED25519;
        };
    }

    /** Each ECDSA algorithm requires its own curve. With another curve, etcd starts but then cannot sign. */
    private static void checkCurve(JwtAlgorithm algorithm, PublicKey key) throws StartException {
        if (key instanceof ECPublicKey ec) {
            int bits = ec.getParams().getCurve().getField().getFieldSize();
            int expected = algorithm == JwtAlgorithm.ES512 ? 521 : algorithm == JwtAlgorithm.ES384 ? 384 : 256;
            if (bits != expected) {
                throw failure(
                        "key is invalid",
                        algorithm.joseName() + " requires a key of " + expected + " bits, got " + bits);
            }
        }
    }

    private static byte[] read(String file) throws StartException {
        if (file.isEmpty()) {
            return new byte[0];
        }
        try {
            return Files.readAllBytes(Path.of(file));
        } catch (IOException | RuntimeException e) {
            throw failure(INVALID_OPTIONS, "open " + GoErrors.text(e));
        }
    }

    private static PemKeys.Pair privateKey(PemKeys.Kind kind, byte[] pem, String file) throws StartException {
        try {
            return PemKeys.privateKey(kind, pem);
        } catch (PemKeys.UnreadableKeyException e) {
            throw failure(e, file);
        }
    }

    private static PublicKey publicKey(PemKeys.Kind kind, byte[] pem, String file) throws StartException {
        try {
            return PemKeys.publicKey(kind, pem);
        } catch (PemKeys.UnreadableKeyException e) {
            throw failure(e, file);
        }
    }

    private static StartException failure(PemKeys.UnreadableKeyException e, String file) {
        Throwable cause = e.getCause();
        return failure(String.valueOf(e.getMessage()), file + (cause == null ? "" : ": " + cause.getMessage()));
    }

    /**
     * The message starts with etcd's text, followed by the file or option concerned, which etcd does not always name.
     */
    private static StartException failure(String text, String detail) {
        LOG.atWarn()
                .setMessage("failed to create token provider")
                .addKeyValue("error", text)
                .addKeyValue("detail", detail)
                .log();
        return new StartException(text + " (--auth-token: " + detail + ")");
    }
}
