package dev.cairn.auth.password;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BooleanSupplier;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * Checks passwords on an executor instead of the caller's thread, and caches which ones were correct.
 *
 * <p>Checking an unknown user takes as much work as a known one. A correct password is cached as a fast keyed hash of
 * the stored hash and the password; the key never leaves this object. An entry is discarded when the auth revision
 * changes or the cache is full, and can never match another password or another stored hash. Wrong passwords are not
 * cached. Thread-safe.
 */
public final class PasswordVerifier {
    private static final String MAC = "HmacSHA256";
    private static final int KEY_BYTES = 32;

    private final int rememberedMax;
    private final SecretKeySpec key;

    private final PasswordHasher hasher;

    private final Object lock = new Object();

    /** The correct passwords, oldest first. */
    @GuardedBy("lock")
    private final Map<ByteString, Boolean> correct = new LinkedHashMap<>();

    /** The auth revision at which the correct passwords were checked. */
    @GuardedBy("lock")
    private long correctAtRevision;

    /** @param rememberedMax the maximum number of cached passwords; 0 disables the cache */
    public PasswordVerifier(PasswordHasher hasher, SecureRandom random, int rememberedMax) {
        if (rememberedMax < 0) {
            throw new IllegalArgumentException("rememberedMax: " + rememberedMax + " (expected: >= 0)");
        }

        this.rememberedMax = rememberedMax;
        byte[] secret = new byte[KEY_BYTES];
        random.nextBytes(secret);
        this.key = new SecretKeySpec(secret, MAC);
        this.hasher = hasher;
    }

    /**
     * Checks a password.
     *
     * @param stored the stored hash, empty when there is none; null for an unknown user
     * @param revision the auth revision of the stored hash
     * @param executor runs the check; it must be bounded, and throw {@link RejectedExecutionException} when full
     * @param abandoned tells whether the caller has given up, in which case the check is skipped
     * @return whether the password is correct. Completed at once if that is cached, otherwise on the executor;
     *     completed exceptionally when the executor is full or the check was skipped
     */
    public CompletableFuture<Boolean> verify(
            @Nullable ByteString stored, String password, long revision, Executor executor, BooleanSupplier abandoned) {
        ByteString fingerprint = fingerprint(stored == null ? ByteString.EMPTY : stored, password);
        if (stored != null && isKnown(fingerprint, revision)) {
            return CompletableFuture.completedFuture(true);
        }
        try {
            return CompletableFuture.supplyAsync(
                    () -> {
                        if (abandoned.getAsBoolean()) {
                            throw new CancellationException("the caller has given up");
                        }
                        // An earlier check in the queue may have had the same password.
                        return (stored != null && isKnown(fingerprint, revision))
                                || check(stored, password, revision, fingerprint);
                    },
                    executor);
        } catch (RejectedExecutionException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private boolean isKnown(ByteString fingerprint, long revision) {
        synchronized (lock) {
            return correctAtRevision == revision && correct.containsKey(fingerprint);
        }
    }

    private boolean check(@Nullable ByteString stored, String password, long revision, ByteString fingerprint) {
        if (stored == null || stored.isEmpty()) {
            // The response time must not reveal which users exist.
            hasher.simulateCheck();
            return false;
        }
        if (!PasswordHasher.matches(stored, password)) {
            return false;
        }
        synchronized (lock) {
            // A check that started at an older revision must not restore that revision.
            if (revision > correctAtRevision) {
                correct.clear();
                correctAtRevision = revision;
            }
            if (revision == correctAtRevision && rememberedMax > 0) {
                if (correct.size() >= rememberedMax) {
                    correct.remove(correct.keySet().iterator().next());
                }
                correct.put(fingerprint, true);
            }
        }
        return true;
    }

    private ByteString fingerprint(ByteString stored, String password) {
        try {
            Mac mac = Mac.getInstance(MAC);
            mac.init(key);
            // The length first, so that no other pair of hash and password has the same bytes.
            mac.update(ByteBuffer.allocate(Integer.BYTES).putInt(0, stored.size()));
            mac.update(stored.asReadOnlyByteBuffer());
            mac.update(password.getBytes(StandardCharsets.UTF_8));
            return ByteString.copyFrom(mac.doFinal());
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(MAC + " is not available", e);
        }
    }
}
