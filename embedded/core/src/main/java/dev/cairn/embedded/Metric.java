package dev.cairn.embedded;

import dev.cairn.telemetry.metrics.SeriesView;
import java.util.Locale;
import java.util.Map;
import java.util.function.BooleanSupplier;

/**
 * One time series of a member, as on its {@code /metrics} page. Reading it costs requests nothing. Counters and
 * histograms keep counting through restarts of the member. Thread-safe.
 */
public final class Metric {
    /** Prometheus' types of metrics. */
    public enum Type {
        /** A number that only increases. */
        COUNTER,
        /** A number that increases and decreases. */
        GAUGE,
        /** The sum and the number of observations. */
        HISTOGRAM
    }

    /** A series of one run, and the totals of the runs before. */
    private record Source(SeriesView series, BooleanSupplier running, double valueBefore, long countBefore) {}

    private final Type type;
    private volatile Source source;

    Metric(SeriesView series, BooleanSupplier running) {
        type = Type.valueOf(series.type().toUpperCase(Locale.ROOT));
        source = new Source(series, running, 0, 0);
    }

    /** etcd's name, such as {@code etcd_mvcc_put_total}. */
    public String name() {
        return source.series().name();
    }

    /** One sentence that says what is measured. */
    public String description() {
        return source.series().help();
    }

    /** How {@link #value} and {@link #count} are to be read. */
    public Type type() {
        return type;
    }

    /** The labels that distinguish this series from others of the same name. */
    public Map<String, String> labels() {
        return Map.copyOf(source.series().labels());
    }

    /** The current value; of a histogram, the sum of its observations. A gauge is NaN while the member is down. */
    public double value() {
        Source now = source;
        if (type == Type.GAUGE && !now.running().getAsBoolean()) {
            return Double.NaN;
        }
        return now.valueBefore() + now.series().value().getAsDouble();
    }

    /** The number of observations of a histogram; 0 for other types. */
    public long count() {
        Source now = source;
        return now.countBefore() + now.series().count().getAsLong();
    }

    @Override
    public String toString() {
        return name() + labels();
    }

    void continueWith(SeriesView series, BooleanSupplier running) {
        source = new Source(series, running, type == Type.GAUGE ? 0 : value(), count());
    }
}
