package dev.cairn.simulation.plan;

import java.util.SplittableRandom;

/**
 * How members lose their data in a run. In such a run they have directory IDs and repair themselves; in the others they
 * are like members of an earlier release. Immutable.
 *
 * @param replica whether the cluster has a replica
 * @param late whether repairs begin only after the faults have ended, so that refused members keep trying until then
 * @param beyondQuorum whether damage may hit so many voters that no quorum is left
 */
public record Losses(int voters, boolean replica, boolean late, boolean beyondQuorum) {
    public static Losses draw(SplittableRandom random) {
        int dice = random.nextInt(10);
        int voters = dice == 0 ? 1 : dice < 4 ? 5 : 3;
        return new Losses(
                voters,
                voters == 1 || random.nextInt(3) == 0,
                random.nextInt(3) == 0,
                voters > 1 && random.nextInt(6) == 0);
    }

    /** The number of voters that the cluster can do without. */
    public int tolerated() {
        return (voters - 1) / 2;
    }
}
