package dev.cairn.simulation.plan;

import java.util.EnumMap;
import java.util.Map;
import java.util.SplittableRandom;

/**
 * What the clients of one run do. Immutable.
 *
 * @param movePercent the chance that a client turns to another member; otherwise it stays, even if that is cut off
 * @param patienceMillis how long a client waits for an answer
 * @param readMillisMax the longest time between two further reads at each member; 0 for none
 * @param holders the number of clients that keep leases alive and take the lock
 * @param streams the number of streams with changing watchers
 */
public record Workload(
        Weights<Kind> kinds,
        int clients,
        Keys keys,
        long thinkMillisMax,
        int movePercent,
        long patienceMillis,
        long readMillisMax,
        int holders,
        int ttlSecondsMax,
        int streams) {

    public enum Kind {
        PUT,
        PUT_WITH_LEASE,
        GET,
        LIST,
        SERIALIZABLE_READ,
        READ_OF_THE_PAST,
        DELETE,
        TXN,
        /** A transaction that writes many keys, often under one lease. */
        BULK,
        /** A read with a limit, an order or filters, or one whose response is sent slowly. */
        QUERY,
        REVOKE
    }

    /** Two clients that write and read a few small keys, at any member. */
    public static Workload light(SplittableRandom random) {
        Map<Kind, Integer> kinds = new EnumMap<>(Map.of(Kind.PUT, 4, Kind.TXN, 2, Kind.LIST, 1));
        return new Workload(
                new Weights<>(kinds), 2, new Keys(6, 0, 0), Weights.oneOf(random, 400, 1500), 50, 1500, 0, 0, 2, 0);
    }

    public static Workload draw(SplittableRandom random) {
        return new Workload(
                Weights.draw(random, Kind.class, Kind.PUT),
                2 + random.nextInt(4),
                Keys.draw(random),
                Weights.oneOf(random, 80, 200, 400, 1000),
                (int) Weights.oneOf(random, 3, 20, 100),
                Weights.oneOf(random, 700, 3000, 3000, 9000),
                Weights.oneOf(random, 0, 0, 100, 400, 1000),
                (int) Weights.oneOf(random, 0, 2, 4, 8),
                (int) Weights.oneOf(random, 2, 4, 8),
                (int) Weights.oneOf(random, 0, 1, 3));
    }
}
