package dev.cairn.simulation;

import java.security.SecureRandom;
import java.util.SplittableRandom;

/** The source of secure random numbers for a member; deterministic for a seed. */
final class SimSecureRandom extends SecureRandom {
    private static final long serialVersionUID = 1L;

    private final transient SplittableRandom random;

    SimSecureRandom(SplittableRandom random) {
        super(null, null);
        this.random = random;
    }

    @Override
    public void nextBytes(byte[] bytes) {
        random.nextBytes(bytes);
    }
}
