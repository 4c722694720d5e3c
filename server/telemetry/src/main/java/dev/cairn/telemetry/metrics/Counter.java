package dev.cairn.telemetry.metrics;

import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** A number that only increases. Thread-safe. */
public final class Counter extends Series {
    private final LongAdder value = new LongAdder();
    private volatile @Nullable LongSupplier source;

    Counter() {}

    public void increment() {
        value.increment();
    }

    public void add(long amount) {
        value.add(amount);
    }

    /** Reads the value from the supplier from this call on. It must only increase, and neither block nor fail. */
    public void setSupplier(LongSupplier supplier) {
        source = supplier;
    }

    public long value() {
        LongSupplier supplier = source;
        return supplier == null ? value.sum() : supplier.getAsLong();
    }

    @Override
    void render(StringBuilder text, String name, String labels) {
        line(text, name, labels, PrometheusNumbers.text(value()));
    }
}
