package dev.cairn.telemetry.metrics;

import java.util.Map;
import java.util.function.DoubleSupplier;
import java.util.function.LongSupplier;

/**
 * Reads one time series, for export to another system. Thread-safe.
 *
 * @param type {@code counter}, {@code gauge} or {@code histogram}
 * @param value of a histogram, the sum of its observations
 * @param count of a histogram, the number of its observations; otherwise 0
 */
public record SeriesView(
        String name, String help, String type, Map<String, String> labels, DoubleSupplier value, LongSupplier count) {
    static SeriesView of(String name, String help, String type, Map<String, String> labels, Series series) {
        if (series instanceof Histogram histogram) {
            return new SeriesView(name, help, type, labels, histogram::sum, histogram::count);
        }
        DoubleSupplier value = series instanceof Counter counter ? counter::value : ((Gauge) series)::value;
        return new SeriesView(name, help, type, labels, value, () -> 0);
    }
}
