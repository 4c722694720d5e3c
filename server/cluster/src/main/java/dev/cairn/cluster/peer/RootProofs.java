package dev.cairn.cluster.peer;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import dev.cairn.auth.password.PasswordHasher;
import java.io.IOException;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.bouncycastle.crypto.generators.OpenBSDBCrypt;
import org.jspecify.annotations.Nullable;

/**
 * Lets a member that joins prove that it knows root's password, without sending it. Thread-safe; keeps nothing for a
 * challenge.
 *
 * <pre>
 * challenge = SETTING NONCE     the beginning of root's bcrypt hash, with version, cost and salt
 * proof     = NONCE MAC         HMAC-SHA256 of nonce, path and body; its key is the rest of that hash
 * </pre>
 *
 * The nonce names the process that has issued it, and the time. So a recorded proof is good only for the same request
 * to the same process within a minute. Whoever records one can test guesses of the password at the cost of bcrypt, as
 * with the hash itself, which is a part of the store that the new member receives over the same link.
 */
final class RootProofs {
    /** A higher cost takes more than some seconds, with which a false peer could keep a member from ever joining. */
    private static final int COST_MAX = 16;

    private static final long VALID_NANOS = TimeUnit.MINUTES.toNanos(1);

    private static final String SETTING = "\\$(2[aby])\\$([0-9]{2})\\$([./A-Za-z0-9]{22})";
    private static final int SETTING_LENGTH = 29;
    private static final Pattern HASH = Pattern.compile(SETTING + "[./A-Za-z0-9]{31}");
    private static final Pattern CHALLENGE = Pattern.compile(SETTING + " ([0-9a-f:-]{1,64})");
    private static final Pattern PROOF = Pattern.compile("(([0-9a-f-]+):([0-9]{1,18})) [0-9a-f]+");

    /** bcrypt writes its salt in Base64 with an alphabet of its own. */
    private static final String BCRYPT_DIGITS = "./ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";

    private static final String BASE64_DIGITS = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

    private final String issuer = UUID.randomUUID().toString();
    private final LongSupplier clock;
    private final long startNanos;

    /** @param clock monotonic, in nanoseconds */
    RootProofs(LongSupplier clock) {
        this.clock = clock;
        startNanos = clock.getAsLong();
    }

    /** Returns a challenge for root's stored hash; null if no password matches that. */
    @Nullable
    String challenge(String hash) {
        return HASH.matcher(hash).matches()
                ? hash.substring(0, SETTING_LENGTH) + " " + issuer + ":" + (clock.getAsLong() - startNanos)
                : null;
    }

    /** Whether the proof was made for this request with the password of this hash, in answer to a recent challenge. */
    boolean accepts(String hash, String proof, String path, byte[] body) {
        Matcher parts = PROOF.matcher(proof);
        if (!HASH.matcher(hash).matches() || !parts.matches() || !parts.group(2).equals(issuer)) {
            return false;
        }
        long ageNanos = clock.getAsLong() - startNanos - Long.parseLong(parts.group(3));
        byte[] expected = sign(hash, parts.group(1), path, body).getBytes(UTF_8);
        return ageNanos >= 0 && ageNanos <= VALID_NANOS && MessageDigest.isEqual(expected, proof.getBytes(UTF_8));
    }

    /**
     * Answers a peer's challenge for one request. Takes as long as a login.
     *
     * @throws IOException if the challenge is malformed or too costly
     */
    static String prove(String password, String challenge, String path, byte[] body) throws IOException {
        Matcher parts = CHALLENGE.matcher(challenge);
        if (!parts.matches()) {
            throw new IOException("a peer has sent a malformed challenge for root's password");
        }
        int cost = Integer.parseInt(parts.group(2));
        if (cost < PasswordHasher.COST_MIN || cost > COST_MAX) {
            throw new IOException("root's password has the bcrypt cost " + cost + ", but a join needs one from "
                    + PasswordHasher.COST_MIN + " to " + COST_MAX + "; run etcdutl member add");
        }
        StringBuilder salt = new StringBuilder();
        parts.group(3).chars().forEach(digit -> salt.append(BASE64_DIGITS.charAt(BCRYPT_DIGITS.indexOf(digit))));
        String hash = OpenBSDBCrypt.generate(
                parts.group(1), password.getBytes(UTF_8), Base64.getDecoder().decode(salt.toString()), cost);
        return sign(hash, parts.group(4), path, body);
    }

    private static String sign(String hash, String nonce, String path, byte[] body) {
        return nonce + " "
                + Hashing.hmacSha256(hash.substring(SETTING_LENGTH).getBytes(UTF_8))
                        .newHasher()
                        .putString(nonce + " " + path + " ", UTF_8)
                        .putBytes(body)
                        .hash();
    }
}
