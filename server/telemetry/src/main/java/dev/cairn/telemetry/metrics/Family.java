package dev.cairn.telemetry.metrics;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * All time series of one metric, distinguished by labels. A series exists from its first use. Thread-safe.
 *
 * @param <S> the kind of series
 */
public final class Family<S> {
    /** Labels have fixed sets of values. This limit only protects against a label that does not. */
    private static final int SERIES_MAX = 10_000;

    private final String name;
    private final List<String> labelNames;
    private final Supplier<S> maker;
    private final Map<String, S> series = new ConcurrentSkipListMap<>();
    private final S overflow;
    private BiConsumer<Map<String, String>, S> observer = (labels, created) -> {};

    Family(String name, List<String> labelNames, Supplier<S> maker) {
        this.name = name;
        this.labelNames = List.copyOf(labelNames);
        this.maker = maker;
        this.overflow = maker.get();
    }

    /**
     * Returns the series with these label values, in the order of the label names. Callers that count often should keep
     * the result. Beyond the limit, all new label values share one series that is not exported.
     */
    public S with(String... values) {
        String key = keyOf(values);
        S known = series.get(key);
        if (known != null) {
            return known;
        }
        if (series.size() >= SERIES_MAX) {
            return overflow;
        }
        S created = maker.get();
        known = series.putIfAbsent(key, created);
        if (known != null) {
            return known;
        }
        Map<String, String> byName = new HashMap<>();
        for (int i = 0; i < values.length; i++) {
            byName.put(labelNames.get(i), values[i]);
        }
        observer.accept(byName, created);
        return created;
    }

    /** As {@link #with}, but null for a series that was not used yet. */
    public @Nullable S find(String... values) {
        return series.get(keyOf(values));
    }

    private String keyOf(String... values) {
        if (values.length != labelNames.size()) {
            throw new IllegalArgumentException(
                    "wrong number of label values for " + name + ", expected labels " + labelNames);
        }
        StringBuilder labels = new StringBuilder(64);
        for (int i = 0; i < values.length; i++) {
            labels.append(i == 0 ? "" : ",")
                    .append(labelNames.get(i))
                    .append("=\"")
                    .append(escape(values[i]))
                    .append('"');
        }
        return labels.toString();
    }

    /** Sets the receiver of each new series and its labels. Call before the first use. */
    void observe(BiConsumer<Map<String, String>, S> newObserver) {
        observer = newObserver;
    }

    /** Removes a series. Callers that still hold it count without effect. */
    public void remove(String... values) {
        S removed = series.remove(keyOf(values));
        if (removed instanceof Gauge gauge) {
            // An observer may still read it.
            gauge.set(0);
        }
    }

    List<String> labelNames() {
        return labelNames;
    }

    Map<String, S> series() {
        return series;
    }

    private static String escape(String value) {
        return value.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n");
    }
}
