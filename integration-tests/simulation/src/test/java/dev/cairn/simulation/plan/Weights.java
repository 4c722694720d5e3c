package dev.cairn.simulation.plan;

import java.util.EnumMap;
import java.util.Map;
import java.util.SplittableRandom;

/**
 * A random subset of some kinds, each with a random weight (swarm testing). Kinds that are always present suppress each
 * other: a crash ends every stall, and a deletion every long history of a key. Immutable.
 */
public record Weights<K extends Enum<K>>(Map<K, Integer> weights) {
    /** @param always these kinds are in every subset, and at least one kind is */
    @SafeVarargs
    public static <K extends Enum<K>> Weights<K> draw(SplittableRandom random, Class<K> type, K... always) {
        Map<K, Integer> weights = new EnumMap<>(type);
        K[] kinds = type.getEnumConstants();
        int percent = 15 + random.nextInt(70);
        for (K kind : kinds) {
            if (random.nextInt(100) < percent) {
                weights.put(kind, 1 << random.nextInt(4));
            }
        }
        for (K kind : always) {
            weights.put(kind, 4 << random.nextInt(2));
        }
        if (weights.isEmpty()) {
            weights.put(kinds[random.nextInt(kinds.length)], 1);
        }
        return new Weights<>(weights);
    }

    /** One of the values, with equal chances. */
    public static long oneOf(SplittableRandom random, long... values) {
        return values[random.nextInt(values.length)];
    }

    /** 0 for a kind that is not in the subset. */
    public int of(K kind) {
        return weights.getOrDefault(kind, 0);
    }

    public K pick(SplittableRandom random) {
        int left = random.nextInt(
                weights.values().stream().mapToInt(Integer::intValue).sum());
        for (Map.Entry<K, Integer> each : weights.entrySet()) {
            left -= each.getValue();
            if (left < 0) {
                return each.getKey();
            }
        }
        throw new AssertionError("no kind in " + weights);
    }

    @Override
    public String toString() {
        return weights.toString();
    }
}
