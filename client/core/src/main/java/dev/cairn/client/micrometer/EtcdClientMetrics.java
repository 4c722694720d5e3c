package dev.cairn.client.micrometer;

import dev.cairn.client.ClientStatistics;
import dev.cairn.client.EtcdClient;
import dev.cairn.client.EtcdException.Reason;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.FunctionTimer;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * Binds the metrics of a client to a registry: {@code new EtcdClientMetrics(client).bindTo(registry)}. The meters read
 * the client's {@linkplain ClientStatistics statistics} when the registry asks. Thread-safe.
 */
public final class EtcdClientMetrics implements MeterBinder, AutoCloseable {
    private final EtcdClient client;
    private final ClientStatistics statistics;
    private final Tags tags;
    private final Queue<Runnable> unbinding = new ConcurrentLinkedQueue<>();

    /**
     * Creates the binder for a remote client, or for the client of a member in this JVM.
     *
     * @param tags keys and values for every meter, which tell several clients in one registry apart
     */
    public EtcdClientMetrics(EtcdClient client, String... tags) {
        this.client = client;
        this.statistics = client.statistics();
        this.tags = Tags.of(tags);
    }

    @Override
    public void bindTo(MeterRegistry registry) {
        List<Meter> meters = new ArrayList<>();
        for (ClientStatistics.RequestType type : ClientStatistics.RequestType.values()) {
            meters.add(FunctionTimer.builder(
                            "etcd.client.requests",
                            statistics,
                            all -> all.requests(type),
                            all -> all.requestSeconds(type),
                            TimeUnit.SECONDS)
                    .description("Requests that have ended, and their time with retries")
                    .tags(tagsWith("type", type))
                    .register(registry));
        }
        for (Reason reason : Reason.values()) {
            meters.add(FunctionCounter.builder("etcd.client.failures", statistics, all -> all.failures(reason))
                    .description("Calls of the application that have failed")
                    .tags(tagsWith("reason", reason))
                    .register(registry));
        }
        meters.add(FunctionCounter.builder("etcd.client.retries", statistics, ClientStatistics::retries)
                .description("Requests and watches that had to be sent again")
                .tags(tags)
                .register(registry));
        meters.add(Gauge.builder("etcd.client.watches", statistics, ClientStatistics::watches)
                .description("Open watches and caches")
                .tags(tags)
                .register(registry));
        meters.add(Gauge.builder("etcd.client.leases", statistics, ClientStatistics::leases)
                .description("Leases that the client renews")
                .tags(tags)
                .register(registry));
        meters.add(registerQuorum(registry));
        unbinding.add(() -> meters.forEach(registry::remove));
    }

    private Meter registerQuorum(MeterRegistry registry) {
        AtomicBoolean contact = new AtomicBoolean();
        Consumer<Boolean> listener = contact::set;
        client.addQuorumListener(listener);
        unbinding.add(() -> client.removeQuorumListener(listener));
        return Gauge.builder("etcd.client.quorum", () -> contact.get() ? 1 : 0)
                .description("Whether the client is in contact with a quorum")
                .tags(tags)
                .register(registry);
    }

    private Tags tagsWith(String key, Enum<?> value) {
        return tags.and(key, value.name().toLowerCase(Locale.ROOT));
    }

    /** Removes the meters from their registries. */
    @Override
    public void close() {
        for (Runnable step = unbinding.poll(); step != null; step = unbinding.poll()) {
            step.run();
        }
    }
}
