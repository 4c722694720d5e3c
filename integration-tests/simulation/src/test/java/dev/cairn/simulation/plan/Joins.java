package dev.cairn.simulation.plan;

import java.util.SplittableRandom;

/**
 * What happens to members with {@code --auto-join} in one run, besides the faults of its {@link FaultMix}. Immutable.
 *
 * @param size the number of members in the first list
 * @param lateMillisMax the longest time that a listed machine waits for its volume, or a surplus one for its end
 * @param staleNames whether URLs lead nowhere or to other machines for a while
 * @param lateCallsPerMille the share of requests and answers that arrive up to many seconds late
 * @param losses how many volumes are lost at most
 * @param beyondQuorum whether the lost volumes may be those of a quorum
 */
public record Joins(
        int size,
        Bootstrap bootstrap,
        long lateMillisMax,
        boolean staleNames,
        int lateCallsPerMille,
        int losses,
        boolean beyondQuorum) {
    /** A bootstrap needs all listed members at once, so faults often prevent it for as long as they last. */
    public enum Bootstrap {
        /** The faults begin when a cluster serves. */
        CALM,
        /** The faults begin at once, and the changes of the size when a cluster serves. */
        UNDER_FAULTS,
        /** Both begin at once. */
        RESIZED
    }

    public static Joins draw(SplittableRandom random) {
        int dice = random.nextInt(5);
        return new Joins(
                anySize(random),
                dice == 0 ? Bootstrap.RESIZED : dice == 1 ? Bootstrap.UNDER_FAULTS : Bootstrap.CALM,
                Weights.oneOf(random, 50, 1000, 4000),
                random.nextInt(3) != 0,
                (int) Weights.oneOf(random, 0, 0, 20, 100),
                (int) Weights.oneOf(random, 0, 1, 3),
                random.nextInt(8) == 0);
    }

    public static int anySize(SplittableRandom random) {
        return (int) Weights.oneOf(random, 1, 3, 3, 5);
    }
}
