package dev.cairn.simulation.plan;

import java.util.SplittableRandom;

/**
 * What happens to members with {@code --auto-join} in one run, besides the faults of its {@link FaultMix}. Immutable.
 *
 * @param size the number of members in the first list
 * @param resizesFounding whether the first change of the size meets the founding; otherwise it waits for a cluster
 * @param lateMillisMax the longest time that a listed machine waits for its volume, or a surplus one for its end
 * @param staleNames whether URLs lead nowhere or to other machines for a while
 * @param lateCallsPerMille the share of requests and answers that arrive up to many seconds late
 * @param losses how many volumes are lost at most
 * @param beyondQuorum whether the lost volumes may be those of a quorum
 */
public record Joins(
        int size,
        boolean resizesFounding,
        long lateMillisMax,
        boolean staleNames,
        int lateCallsPerMille,
        int losses,
        boolean beyondQuorum) {
    public static Joins draw(SplittableRandom random) {
        return new Joins(
                anySize(random),
                random.nextInt(5) == 0,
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
