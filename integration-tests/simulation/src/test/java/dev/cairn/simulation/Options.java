package dev.cairn.simulation;

import dev.cairn.config.CommandLine;
import dev.cairn.config.Outcome;
import dev.cairn.config.ServerConfig;
import dev.cairn.member.membership.Member;
import dev.cairn.simulation.plan.ExtraLoad;
import dev.cairn.simulation.plan.FaultMix;
import dev.cairn.simulation.plan.Joins;
import dev.cairn.simulation.plan.Losses;
import dev.cairn.simulation.plan.Weights;
import dev.cairn.simulation.plan.Workload;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Collectors;

/**
 * The properties of the cluster, its clients and its faults, derived from the seed: many different clusters find more
 * bugs than a single configuration with all faults. Immutable.
 *
 * @param drift by which fraction a clock may run fast or slow
 * @param snapshots whether members keep only a short part of their logs, so that slow members receive a snapshot
 * @param readsBack whether members keep so few entries in memory that they serve followers from their files
 * @param smallPercent the share of the {@link DrawnLimits} that are small
 * @param compacts whether the history of keys is compacted
 * @param checkpoints whether leaders record the remaining TTL of leases, each second
 */
record Options(
        int members,
        boolean reconfigures,
        long syncNanosMax,
        double drift,
        boolean preVote,
        boolean snapshots,
        boolean readsBack,
        int smallPercent,
        boolean compacts,
        boolean checkpoints,
        FaultMix faults,
        Workload workload,
        ExtraLoad extraLoad) {
    static final long ELECTION_NANOS = 1_000_000_000L;
    static final long REQUEST_TIMEOUT_NANOS = 5_000_000_000L + 2 * ELECTION_NANOS;

    private static final long EVERY_ENTRY = 1_000_000;
    private static final long FEW_ENTRIES = 3;
    private static final long ENTRIES_BETWEEN_SNAPSHOTS = 10;

    /** Fast enough for the writes of a flood, so that they are not combined into fewer and larger ones. */
    private static final long QUICK_SYNC_NANOS = 200_000;

    /** The configuration of a member with these further flags. */
    ServerConfig config(List<String> more, SplittableRandom random) {
        // With the default, followers are served from the log's files.
        long usual = ServerConfig.SNAPSHOT_CATCHUP_ENTRIES_DEFAULT;
        boolean varies = smallPercent > 0 && random.nextInt(snapshots ? 3 : 2) == 0;
        List<String> flags = new ArrayList<>(List.of(
                "--name=simulated",
                "--data-dir=nowhere",
                "--heartbeat-interval=100",
                "--election-timeout=" + ELECTION_NANOS / 1_000_000,
                "--pre-vote=" + preVote,
                "--snapshot-count=" + (snapshots ? ENTRIES_BETWEEN_SNAPSHOTS : EVERY_ENTRY),
                "--snapshot-catchup-entries=" + (varies || readsBack ? usual : snapshots ? FEW_ENTRIES : EVERY_ENTRY),
                "--max-snapshots=2",
                "--max-wals=2",
                "--max-learners=2",
                "--quota-backend-bytes=" + extraLoad.quotaBytes(),
                "--watch-progress-notify-interval=5s"));
        // Runs with five members write etcd's kind of checkpoints, and the others the default kind.
        if (!checkpoints || members == 5) {
            flags.add("--feature-gates=LeaseCheckpoint=" + checkpoints);
        }
        flags.addAll(more);
        Outcome outcome = CommandLine.read(flags, Map.of());
        if (outcome instanceof Outcome.Start start) {
            return start.config();
        }
        throw new AssertionError("invalid flags: " + outcome);
    }

    /** The shortest time in which a clock can advance by this much. */
    long shortest(long nanos) {
        return (long) (nanos / (1 + drift));
    }

    /** The longest time that a clock can take to advance by this much. */
    long longest(long nanos) {
        return (long) (nanos / (1 - drift));
    }

    static Options draw(SplittableRandom random, ExtraLoad extraLoad) {
        int members = (int) Weights.oneOf(random, 1, 2, 3, 3, 3, 3, 3, 3, 3, 4, 5, 5);
        return new Options(
                members,
                random.nextInt(members == 1 ? 2 : 4) == 0,
                extraLoad.floods() ? QUICK_SYNC_NANOS : syncNanosMax(random),
                random.nextBoolean() ? 0 : 0.05,
                random.nextInt(4) != 0,
                random.nextBoolean(),
                false,
                smallPercent(random),
                random.nextInt(3) != 0,
                random.nextInt(5) == 0,
                FaultMix.draw(random, extraLoad.floods()),
                Workload.draw(random),
                extraLoad);
    }

    /**
     * A cluster with constant elections: bugs in elections appear only after many of them, combined with other faults.
     */
    static Options storm(SplittableRandom random) {
        return new Options(
                random.nextInt(3) == 0 ? 5 : 3,
                random.nextBoolean(),
                syncNanosMax(random),
                0,
                random.nextInt(3) == 0,
                random.nextInt(4) == 0,
                false,
                smallPercent(random),
                false,
                false,
                FaultMix.storm(random),
                Workload.draw(random),
                ExtraLoad.NONE);
    }

    /** A cluster whose membership changes faster than some members follow. Its clients only write and read. */
    static Options forChanges(SplittableRandom random) {
        return new Options(
                3 + random.nextInt(3),
                true,
                syncNanosMax(random),
                0,
                random.nextInt(4) != 0,
                random.nextInt(4) == 0,
                false,
                (int) Weights.oneOf(random, 0, 0, 30),
                false,
                false,
                FaultMix.lagging(random),
                Workload.light(random),
                ExtraLoad.NONE);
    }

    /** A cluster for {@link ReturningLeaders}. In half of the runs, few other faults interrupt their steps. */
    static Options forReturningLeaders(SplittableRandom random) {
        return new Options(
                random.nextInt(4) == 0 ? 5 : 3,
                false,
                syncNanosMax(random),
                0,
                true,
                random.nextInt(4) == 0,
                true,
                smallPercent(random),
                random.nextBoolean(),
                false,
                FaultMix.draw(random, random.nextBoolean()),
                Workload.draw(random),
                ExtraLoad.NONE);
    }

    /** A cluster whose members lose their data. Only repairs change its membership. */
    static Options forLosses(SplittableRandom random, Losses losses) {
        return new Options(
                losses.voters(),
                false,
                syncNanosMax(random),
                0,
                random.nextInt(4) != 0,
                random.nextBoolean(),
                false,
                smallPercent(random),
                random.nextBoolean(),
                false,
                FaultMix.draw(random, false),
                Workload.draw(random),
                new ExtraLoad(false, ExtraLoad.NO_QUOTA, random.nextInt(4) == 0, false, false));
    }

    /** A quiet cluster that keeps little of its log. */
    static Options forMishaps(SplittableRandom random, Losses losses) {
        return new Options(
                losses.voters(),
                false,
                QUICK_SYNC_NANOS,
                0,
                true,
                true,
                false,
                0,
                false,
                false,
                FaultMix.draw(random, false),
                Workload.draw(random),
                ExtraLoad.NONE);
    }

    /** A cluster whose members have {@code --auto-join}. Its runs are long, so its clients only write and read. */
    static Options forJoins(SplittableRandom random, Joins joins) {
        return new Options(
                joins.size(),
                false,
                syncNanosMax(random),
                0,
                true,
                random.nextBoolean(),
                false,
                (int) Weights.oneOf(random, 0, 0, 0, 30),
                false,
                false,
                FaultMix.draw(random, random.nextInt(3) == 0),
                Workload.light(random),
                ExtraLoad.NONE);
    }

    /** The flags of a member that bootstraps, joins or restarts by itself. */
    static List<String> joinFlags(Member member, List<Member> list) {
        return List.of(
                "--auto-join",
                "--name=" + member.name(),
                "--initial-cluster-token=" + Simulation.TOKEN,
                "--initial-advertise-peer-urls=" + member.peerUrls().get(0),
                initialCluster(list));
    }

    /** The flags with which a member finds its peers when it has lost its files. */
    static List<String> repairFlags(
            boolean repairs, boolean repairsEmpty, String name, Member member, List<Member> initialMembers) {
        return List.of(
                "--auto-repair=" + repairs,
                "--repair-empty-data-dir=" + (repairs && repairsEmpty),
                "--name=" + name,
                "--replica=" + name.equals("replica"),
                "--initial-advertise-peer-urls=" + member.peerUrls().get(0),
                initialCluster(initialMembers));
    }

    private static String initialCluster(List<Member> members) {
        return members.stream()
                .map(member -> member.name() + "=" + member.peerUrls().get(0))
                .collect(Collectors.joining(",", "--initial-cluster=", ""));
    }

    private static int smallPercent(SplittableRandom random) {
        return (int) Weights.oneOf(random, 10, 30, 50, 70, 90);
    }

    private static long syncNanosMax(SplittableRandom random) {
        return 1_000_000L * (1 + random.nextInt(20));
    }
}
