package dev.cairn.simulation.plan;

import dev.cairn.raft.message.Message;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * The faults of one run, and their strength. Immutable.
 *
 * @param triggers the messages that a fault may follow at once
 * @param perMinute the frequency of faults, in simulated time
 * @param triggeredPercent the share of the faults that wait for a trigger
 * @param leaderPercent the share of the other faults that hit a leader
 * @param chainPercent the chance that another fault follows soon, mostly at the same member
 * @param readPercent the chance that the member gets a burst of reads during a fault
 * @param millisMax the longest duration of most faults
 * @param lossy whether single messages are lost, repeated and delayed
 * @param ordered whether links keep the order of their messages
 * @param eager whether members crash immediately after sending a promise, and restart at once
 * @param late whether the messages to a member that crashes reach its next process, instead of being lost
 */
public record FaultMix(
        Weights<Kind> kinds,
        Weights<Trigger> triggers,
        int perMinute,
        int triggeredPercent,
        int leaderPercent,
        int chainPercent,
        int readPercent,
        long millisMax,
        boolean lossy,
        boolean ordered,
        boolean eager,
        boolean late) {

    public enum Kind {
        CRASH,
        /** Power fails during one of the next disk operations. */
        POWER_CUT,
        /** A member misses messages, and power fails while it writes what it has missed. */
        TORN_CATCH_UP,
        /** Two sides, or random links, lose their messages. */
        PARTITION,
        /** One member loses all messages from or to the others. */
        ISOLATION,
        /** One member is cut off, and connections to it and from it are refused. */
        FIREWALL,
        /** Connections to a member are refused once, although it runs. */
        REFUSAL,
        /** Random links of a member hold their messages. */
        HELD_LINKS,
        /** All links to or from a member hold their messages, each for its own time. */
        HELD_MEMBER,
        PAUSE,
        /** One loop of a member does not run. */
        STALLED_LOOP,
        SLOW_DISK,
        STOPPED_DISK,
        HAND_OVER,
        WALL_CLOCK_STEP
    }

    public enum Trigger {
        ELECTION,
        HAND_OVER,
        READ,
        PROPOSAL,
        APPEND,
        SNAPSHOT;

        public static @Nullable Trigger of(Message message) {
            return switch (message.type()) {
                case PRE_VOTE_RESP, VOTE, VOTE_RESP -> ELECTION;
                case TIMEOUT_NOW, TRANSFER_LEADER -> HAND_OVER;
                case READ_INDEX, READ_INDEX_RESP -> READ;
                case PROP -> PROPOSAL;
                case APP, APP_RESP -> APPEND;
                case SNAP -> SNAPSHOT;
                default -> null;
            };
        }
    }

    public static FaultMix draw(SplittableRandom random, boolean few) {
        long millisMax = Weights.oneOf(random, 300, 1500, 3000, 3000, 6000);
        // Long faults are rarer, so that the cluster works between them.
        int perMinute = (int) (Weights.oneOf(random, 20, 40, 70, 120) * Math.sqrt(3000.0 / millisMax));
        return of(random, Weights.draw(random, Kind.class), few ? 5 : perMinute, millisMax, random.nextInt(4) == 0);
    }

    /** Elections all the time. */
    public static FaultMix storm(SplittableRandom random) {
        Weights<Kind> kinds = Weights.draw(random, Kind.class, Kind.CRASH, Kind.PARTITION, Kind.HAND_OVER);
        return of(random, kinds, 100 + random.nextInt(200), 1000, true);
    }

    /** Members fall behind and lose power, but a quorum works for most of the time. */
    public static FaultMix lagging(SplittableRandom random) {
        return of(random, Weights.draw(random, Kind.class, Kind.TORN_CATCH_UP), 30 + random.nextInt(60), 1500, false);
    }

    private static FaultMix of(
            SplittableRandom random, Weights<Kind> kinds, int perMinute, long millisMax, boolean eager) {
        return new FaultMix(
                kinds,
                Weights.draw(random, Trigger.class),
                perMinute,
                (int) Weights.oneOf(random, 0, 40, 80),
                (int) Weights.oneOf(random, 0, 50, 90),
                (int) Weights.oneOf(random, 0, 30, 60),
                (int) Weights.oneOf(random, 0, 20, 60),
                millisMax,
                random.nextInt(5) < 2,
                random.nextBoolean(),
                eager,
                random.nextBoolean());
    }
}
