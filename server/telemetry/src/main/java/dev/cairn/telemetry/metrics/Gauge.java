package dev.cairn.telemetry.metrics;

import java.util.concurrent.atomic.AtomicLong;
import java.util.function.DoubleSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A number that can increase and decrease. It is either set, or read from a supplier when it is exported. Thread-safe.
 */
public final class Gauge extends Series {
    private final AtomicLong value = new AtomicLong();
    private volatile @Nullable DoubleSupplier source;

    Gauge() {}

    public void set(long newValue) {
        value.set(newValue);
    }

    public void set(boolean on) {
        value.set(on ? 1 : 0);
    }

    public void add(long amount) {
        value.addAndGet(amount);
    }

    public void increment() {
        value.incrementAndGet();
    }

    public void decrement() {
        value.decrementAndGet();
    }

    /** Reads the value from the supplier from this call on. It must neither block nor fail. */
    public void setSupplier(DoubleSupplier supplier) {
        source = supplier;
    }

    public double value() {
        DoubleSupplier supplier = source;
        return supplier == null ? value.get() : supplier.getAsDouble();
    }

    @Override
    void render(StringBuilder text, String name, String labels) {
        line(text, name, labels, PrometheusNumbers.text(value()));
    }
}
