package dev.cairn.auth.token;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.common.hash.HashCode;
import com.google.common.hash.Hashing;
import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.JWSObject;
import com.nimbusds.jose.Payload;
import com.nimbusds.jose.util.Base64URL;
import dev.cairn.auth.AuthError;
import dev.cairn.auth.AuthException;
import dev.cairn.auth.AuthInfo;
import java.security.Key;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.text.ParseException;
import java.util.HexFormat;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * Signed tokens that contain the identity of their user:
 *
 * <pre>
 *   {"alg":"RS256","typ":"JWT"} . {"exp":1764000300,"founding":"7f","revision":17,"username":"alice"} . signature
 * </pre>
 *
 * <p>The revision is the auth revision at which the token was created. Members share the key and do not store tokens.
 * Any change of users or permissions makes all tokens outdated.
 *
 * <p>A restore takes the auth revision back, so the same number can stand for other users and passwords. The bootstrap
 * ID of the cluster tells the two apart. etcd ignores this claim, and neither etcd nor other signers set it.
 *
 * <p>Thread-safe. Signing and verifying take up to a millisecond on the caller's thread, so the claims of the last
 * {@value #VERIFIED_MAX} tokens with a valid signature are kept. The claims are checked at each use.
 */
public final class JwtTokens {
    private static final String USERNAME = "username";
    private static final String REVISION = "revision";
    private static final String BOOTSTRAP_ID = "founding";
    private static final String EXPIRES = "exp";
    private static final String NOT_BEFORE = "nbf";
    private static final int VERIFIED_MAX = 4096;

    private final JwtAlgorithm algorithm;
    private final JWSHeader header;
    private final JcaSignature signature;
    private final boolean canSign;
    private final Key verifyingKey;
    private final long ttlSeconds;

    /** By the SHA-256 of the token, so that neither a heap dump nor the time of a lookup reveals a token. */
    private final Cache<HashCode, Claims> verified =
            CacheBuilder.newBuilder().maximumSize(VERIFIED_MAX).build();

    /** Valid from {@code notBefore} until just before {@code expires}, in seconds since the epoch. */
    private record Claims(AuthInfo who, @Nullable Object bootstrapId, long notBefore, long expires) {}

    private JwtTokens(JwtAlgorithm algorithm, @Nullable Key signingKey, Key verifyingKey, long ttlSeconds) {
        if (ttlSeconds < 1) {
            throw new IllegalArgumentException("ttlSeconds: " + ttlSeconds + " (expected: >= 1)");
        }
        this.algorithm = algorithm;
        this.header = header(algorithm);
        this.signature = new JcaSignature(algorithm, signingKey, verifyingKey);
        this.canSign = signingKey != null;
        this.verifyingKey = verifyingKey;
        this.ttlSeconds = ttlSeconds;
    }

    /** Parsed, because a header from the library's builder has its fields in a different order than etcd's. */
    private static JWSHeader header(JwtAlgorithm algorithm) {
        try {
            return JWSHeader.parse(Base64URL.encode("{\"alg\":\"" + algorithm.joseName() + "\",\"typ\":\"JWT\"}"));
        } catch (ParseException e) {
            throw new IllegalStateException(e);
        }
    }

    /**
     * Creates tokens signed with a secret that all members share.
     *
     * @throws IllegalArgumentException for an algorithm that needs a key pair
     */
    public static JwtTokens ofSecret(JwtAlgorithm algorithm, byte[] secret, long ttlSeconds) {
        if (algorithm.family != JwtAlgorithm.Family.HMAC) {
            throw new IllegalArgumentException(
                    "algorithm: " + algorithm.joseName() + " (expected: HS256, HS384 or HS512)");
        }
        Key key = new SecretKeySpec(secret, algorithm.jdkName);
        return new JwtTokens(algorithm, key, key, ttlSeconds);
    }

    /**
     * Creates tokens signed with a key pair.
     *
     * @param privateKey null if tokens are only verified
     * @throws IllegalArgumentException for an algorithm that needs another type of key
     */
    public static JwtTokens ofKeys(
            JwtAlgorithm algorithm, @Nullable PrivateKey privateKey, PublicKey publicKey, long ttlSeconds) {
        String expected = switch (algorithm.family) {
            case HMAC -> "a secret";
            case RSA, RSA_PSS -> "RSA";
            case EC -> "EC";
            case ED25519 -> "EdDSA";
        };
        String given = publicKey.getAlgorithm();
        // Other names for the same types of keys.
        String name = given.equals("Ed25519") ? "EdDSA" : given.equals("RSASSA-PSS") ? "RSA" : given;
        if (!name.equals(expected)) {
            throw new IllegalArgumentException(
                    "key for " + algorithm.joseName() + ": " + given + " (expected: " + expected + ")");
        }
        return new JwtTokens(algorithm, privateKey, publicKey, ttlSeconds);
    }

    /**
     * The algorithm, and two bytes of a digest of the key. They tell keys apart, but are too few to confirm a guess of
     * a secret.
     */
    public String fingerprint() {
        try {
            byte[] digest = MessageDigest.getInstance("SHA-256").digest(verifyingKey.getEncoded());
            return algorithm.joseName() + " " + HexFormat.of().formatHex(digest, 0, 2);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Creates a token that names no bootstrap, as etcd does. */
    public String assign(AuthInfo who, long nowEpochSeconds) throws AuthException {
        return assign(who, 0, nowEpochSeconds);
    }

    /**
     * Creates a token.
     *
     * @param bootstrapId the bootstrap ID of the cluster; 0 if it has none
     * @param nowEpochSeconds the wall clock, which must be roughly the same on all members
     * @throws AuthException TOKEN_VERIFY_ONLY
     */
    public String assign(AuthInfo who, long bootstrapId, long nowEpochSeconds) throws AuthException {
        if (!canSign) {
            throw new AuthException(AuthError.TOKEN_VERIFY_ONLY);
        }
        Map<String, Object> claims = new TreeMap<>();
        claims.put(USERNAME, who.username());
        claims.put(REVISION, who.revision());
        claims.put(EXPIRES, nowEpochSeconds + ttlSeconds);
        if (bootstrapId != 0) {
            claims.put(BOOTSTRAP_ID, Long.toHexString(bootstrapId));
        }
        JWSObject token = new JWSObject(header, new Payload(claims));
        try {
            token.sign(signature);
        } catch (JOSEException e) {
            throw new IllegalStateException(
                    "failed to sign a token with the configured key, algorithm: " + algorithm.joseName(), e);
        }
        return token.serialize();
    }

    /** Like {@link #identityOf(String, long, long)}, for a token of any bootstrap. */
    public @Nullable AuthInfo identityOf(String token, long nowEpochSeconds) {
        return identityOf(token, 0, nowEpochSeconds);
    }

    /**
     * The user and the auth revision of a token; null when the token is malformed, expired, of another bootstrap or not
     * signed with the configured key.
     *
     * @param bootstrapId the bootstrap ID of the cluster; 0 if this member knows none
     */
    public @Nullable AuthInfo identityOf(String token, long bootstrapId, long nowEpochSeconds) {
        HashCode digest = Hashing.sha256().hashUnencodedChars(token);
        Claims claims = verified.getIfPresent(digest);
        if (claims == null) {
            claims = verify(token);
            if (claims == null) {
                return null;
            }
            verified.put(digest, claims);
        }
        Object issuedIn = claims.bootstrapId();
        boolean foreign = issuedIn != null && bootstrapId != 0 && !issuedIn.equals(Long.toHexString(bootstrapId));
        return foreign || nowEpochSeconds < claims.notBefore() || nowEpochSeconds >= claims.expires()
                ? null
                : claims.who();
    }

    private @Nullable Claims verify(String token) {
        try {
            JWSObject parsed = JWSObject.parse(token);
            // Only the configured algorithm is accepted: the token must not choose how it is verified.
            if (!parsed.getHeader().getAlgorithm().getName().equals(algorithm.joseName())
                    || !parsed.verify(signature)) {
                return null;
            }
            Map<String, Object> claims = parsed.getPayload().toJSONObject();
            if (claims == null
                    || !(claims.get(USERNAME) instanceof String username)
                    || !(claims.get(REVISION) instanceof Number revision)) {
                return null;
            }
            // The other claims are optional, since the token may have been signed by another program with the same key.
            if (!(Objects.requireNonNullElse(claims.get(NOT_BEFORE), Long.MIN_VALUE) instanceof Number begin)
                    || !(Objects.requireNonNullElse(claims.get(EXPIRES), Long.MAX_VALUE) instanceof Number end)) {
                return null;
            }
            AuthInfo who = new AuthInfo(username, revision.longValue());
            return new Claims(who, claims.get(BOOTSTRAP_ID), begin.longValue(), end.longValue());
        } catch (ParseException | JOSEException | IllegalStateException | IllegalArgumentException e) {
            return null;
        }
    }
}
