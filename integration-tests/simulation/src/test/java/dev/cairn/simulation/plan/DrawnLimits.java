package dev.cairn.simulation.plan;

import dev.cairn.testing.Records;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;

/**
 * Draws the limits that no flag sets, so that a short run with little data takes the paths that a server takes only at
 * some size. It visits every number in a record of limits, so a new component is drawn without a change here.
 *
 * <p>Each limit keeps the value of a server, or is small. A run has a share of small limits, because some of them hide
 * the paths beyond others. Confined to the thread of the simulation.
 */
public final class DrawnLimits {
    /** The least values that are not 1. Below them a member does not work, or not within the timeouts of the checks. */
    private static final Map<String, Long> LEAST = Map.ofEntries(
            Map.entry("proposalsMax", 2L),
            Map.entry("proposalBytesMax", 200L),
            Map.entry("applyLagMax", 4L),
            Map.entry("readsMax", 8L),
            Map.entry("leaderReadsMax", 5L),
            Map.entry("messagesMax", 16L),
            Map.entry("queueBytesMax", 2000L),
            Map.entry("messageBytesMax", 50L),
            Map.entry("appendsMax", 8L),
            Map.entry("logBytesMax", 500L),
            Map.entry("leaseBytesMax", 500L),
            Map.entry("authBytesMax", 2000L),
            Map.entry("dictionarySampleBytes", 3000L),
            Map.entry("hashSegmentsMax", 2L),
            Map.entry("overlayBytesMax", 500L));

    /** These follow from flags, which {@code Options} sets. */
    private static final Set<String> OF_FLAGS = Set.of("progressNotifyIntervalNanos");

    /** A lease of a run lives for seconds, and would never get a checkpoint otherwise. */
    private static final Map<String, Long> FIXED = Map.of("checkpointIntervalSeconds", 1L);

    private static final int COUNT_SPREAD = 12;
    private static final int BYTES_SPREAD = 30_000;

    private final SplittableRandom random;
    private final int smallPercent;

    public DrawnLimits(SplittableRandom random, int smallPercent) {
        this.random = random;
        this.smallPercent = smallPercent;
    }

    /** A copy of the record, and of the records in it, with drawn numbers. */
    public <R extends Record> R draw(R usual) {
        return Records.map(usual, (component, value) -> {
            if (value instanceof Record inner) {
                // Some paths lie beyond several limits of one subject.
                return (smallPercent > 0 && random.nextInt(4) == 0 ? new DrawnLimits(random, 90) : this).draw(inner);
            }
            long drawn = draw(component.getName(), ((Number) value).longValue());
            return value instanceof Integer ? (Object) Math.toIntExact(drawn) : (Object) drawn;
        });
    }

    /** @param name contains "bytes" if the limit is a size; otherwise it is a count */
    public long draw(String name, long usual) {
        if (FIXED.containsKey(name) || OF_FLAGS.contains(name) || random.nextInt(100) >= smallPercent) {
            return FIXED.getOrDefault(name, usual);
        }
        int spread = name.toLowerCase(Locale.ROOT).contains("bytes") ? BYTES_SPREAD : COUNT_SPREAD;
        // Each order of magnitude is equally likely.
        long above = (long) StrictMath.pow(spread, random.nextDouble()) - 1;
        return Math.min(usual, LEAST.getOrDefault(name, 1L) + above);
    }
}
