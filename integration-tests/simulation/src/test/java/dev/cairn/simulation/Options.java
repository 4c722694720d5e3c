package dev.cairn.simulation;

import dev.cairn.config.CommandLine;
import dev.cairn.config.Outcome;
import dev.cairn.config.ServerConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

/**
 * The properties of the cluster and its faults, derived from the seed: many different clusters find more bugs than a
 * single configuration with all faults. Immutable.
 *
 * @param faultsPerMinute the frequency of faults, in simulated time
 * @param snapshots whether members keep only a short part of their logs, so that slow members receive a snapshot
 * @param compacts whether the history of keys is compacted
 * @param eager whether members crash immediately after sending a promise, and restart at once
 */
record Options(
        int members,
        int clients,
        int keys,
        long thinkNanosMax,
        int faultsPerMinute,
        boolean crashes,
        boolean cutsPower,
        boolean partitions,
        boolean pauses,
        boolean clockJumps,
        boolean stallsDisks,
        boolean reconfigures,
        boolean transfers,
        boolean badNetwork,
        long syncNanosMax,
        double drift,
        boolean preVote,
        boolean eager,
        boolean snapshots,
        boolean compacts,
        ExtraLoad extraLoad) {
    private static final long EVERY_ENTRY = 1_000_000;
    private static final long FEW_ENTRIES = 3;
    private static final long ENTRIES_BETWEEN_SNAPSHOTS = 10;

    /** Fast enough for the writes of a flood, so that they are not combined into fewer and larger ones. */
    private static final long QUICK_SYNC_NANOS = 200_000;

    private static final int FEW_FAULTS = 5;

    /** The configuration of a member with these further flags. */
    ServerConfig config(List<String> more) {
        List<String> flags = new ArrayList<>(List.of(
                "--name=simulated",
                "--data-dir=nowhere",
                "--heartbeat-interval=100",
                "--election-timeout=1000",
                "--pre-vote=" + preVote,
                "--snapshot-count=" + (snapshots ? ENTRIES_BETWEEN_SNAPSHOTS : EVERY_ENTRY),
                "--snapshot-catchup-entries=" + (snapshots ? FEW_ENTRIES : EVERY_ENTRY),
                "--max-snapshots=2",
                "--max-wals=2",
                "--max-learners=2",
                "--quota-backend-bytes=" + extraLoad.quotaBytes(),
                "--watch-progress-notify-interval=5s"));
        flags.addAll(more);
        Outcome outcome = CommandLine.read(flags, Map.of());
        if (outcome instanceof Outcome.Start start) {
            return start.config();
        }
        throw new AssertionError("invalid flags: " + outcome);
    }

    static Options draw(SplittableRandom random, ExtraLoad extraLoad) {
        return new Options(
                random.nextInt(4) == 0 ? 5 : 3,
                2 + random.nextInt(5),
                2 + random.nextInt(6),
                1_000_000L * (60 + random.nextInt(300)),
                unlessFlooded(extraLoad, 20 + random.nextInt(100), FEW_FAULTS),
                random.nextInt(4) != 0,
                random.nextBoolean(),
                random.nextInt(4) != 0,
                random.nextBoolean(),
                random.nextInt(4) == 0,
                random.nextBoolean(),
                random.nextInt(3) == 0,
                random.nextInt(3) == 0,
                random.nextBoolean(),
                unlessFlooded(extraLoad, 1_000_000L * (1 + random.nextInt(20)), QUICK_SYNC_NANOS),
                random.nextBoolean() ? 0 : 0.05,
                random.nextInt(3) != 0,
                random.nextInt(3) == 0,
                random.nextBoolean(),
                random.nextBoolean(),
                extraLoad);
    }

    /**
     * A cluster with constant elections: bugs in elections appear only after many of them, combined with other faults.
     */
    static Options storm(SplittableRandom random) {
        return new Options(
                random.nextInt(3) == 0 ? 5 : 3,
                2 + random.nextInt(2),
                2,
                1_000_000L * (100 + random.nextInt(300)),
                200 + random.nextInt(200),
                true,
                random.nextBoolean(),
                true,
                random.nextBoolean(),
                false,
                random.nextBoolean(),
                random.nextBoolean(),
                true,
                true,
                1_000_000L * (1 + random.nextInt(20)),
                0,
                random.nextInt(4) == 0,
                true,
                false,
                false,
                ExtraLoad.NONE);
    }

    /** A cluster whose members lose their data. Only repairs change its membership. */
    static Options forLosses(SplittableRandom random, Losses losses) {
        return new Options(
                losses.voters(),
                2 + random.nextInt(2),
                2 + random.nextInt(4),
                1_000_000L * (200 + random.nextInt(400)),
                20 + random.nextInt(100),
                true,
                random.nextBoolean(),
                random.nextInt(4) != 0,
                random.nextBoolean(),
                false,
                random.nextBoolean(),
                false,
                random.nextBoolean(),
                random.nextBoolean(),
                1_000_000L * (1 + random.nextInt(20)),
                0,
                random.nextInt(4) != 0,
                random.nextInt(4) == 0,
                random.nextBoolean(),
                random.nextBoolean(),
                new ExtraLoad(false, ExtraLoad.NO_QUOTA, random.nextInt(4) == 0, false, false));
    }

    private static <T> T unlessFlooded(ExtraLoad extraLoad, T usual, T flooded) {
        return extraLoad.floods() ? flooded : usual;
    }
}
