package dev.cairn.spring;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.TimeGauge;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.util.concurrent.TimeUnit;

/** The state of the imported configuration. Thread-safe. */
record ConfigMeters(ConfigImport imported) implements MeterBinder {
    @Override
    public void bindTo(MeterRegistry registry) {
        Gauge.builder("etcd.config.revision", () -> imported.state().inUse().revision())
                .description("The revision at which the configuration in use was last current")
                .register(registry);
        TimeGauge.builder("etcd.config.age", () -> imported.state().age().toMillis(), TimeUnit.MILLISECONDS)
                .description("The time since then")
                .register(registry);
        Gauge.builder("etcd.config.failing", () -> imported.problem() == null ? 0 : 1)
                .description("Whether the configuration cannot be read, or was refused")
                .register(registry);
    }
}
