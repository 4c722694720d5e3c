package dev.cairn.micrometer;

import dev.cairn.embedded.EmbeddedEtcd;
import dev.cairn.embedded.EtcdMember;
import dev.cairn.embedded.EtcdNode;
import dev.cairn.embedded.Metric;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.FunctionTimer;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Binds the metrics of embedded members to a registry: {@code new EtcdMetrics(etcd).bindTo(registry)}. The meters read
 * the members' own counters when the registry asks, so requests do no additional work. Thread-safe.
 *
 * <p>Names are etcd's with dots, and without the suffixes that Micrometer adds itself: {@code etcd_mvcc_put_total} is
 * {@code etcd.mvcc.put}. Names for gRPC begin with {@code etcd.} too, because the application may have its own. Every
 * meter has the tag {@code member}.
 */
public final class EtcdMetrics implements MeterBinder, AutoCloseable {
    private static final Map<String, TimeUnit> TIME_UNITS =
            Map.of(".seconds", TimeUnit.SECONDS, ".milliseconds", TimeUnit.MILLISECONDS);

    /** A member or a node. */
    private record Source(
            String name, Consumer<Consumer<Metric>> addListener, Consumer<Consumer<Metric>> removeListener) {
        static Source of(EtcdMember member) {
            return new Source(member.name(), member::addMetricListener, member::removeMetricListener);
        }
    }

    private final List<Source> members;
    private final Tags tags;

    /** The steps of {@link #close}. A listener is removed before its meters. */
    private final Deque<Runnable> unbinding = new ConcurrentLinkedDeque<>();

    /**
     * For all members of a cluster.
     *
     * @param tags keys and values for every meter, which tell several clusters in one registry apart
     */
    public EtcdMetrics(EmbeddedEtcd etcd, String... tags) {
        this.members = etcd.members().stream().map(Source::of).toList();
        this.tags = Tags.of(tags);
    }

    /** For one member, with keys and values for every meter. */
    public EtcdMetrics(EtcdMember member, String... tags) {
        this.members = List.of(Source.of(member));
        this.tags = Tags.of(tags);
    }

    /** For the member of an application, with keys and values for every meter. */
    public EtcdMetrics(EtcdNode node, String... tags) {
        this.members = List.of(new Source(node.name(), node::addMetricListener, node::removeMetricListener));
        this.tags = Tags.of(tags);
    }

    /** Registers the existing series now, and others when they come into use. */
    @Override
    public void bindTo(MeterRegistry registry) {
        for (Source member : members) {
            Consumer<Metric> listener = metric -> {
                for (Meter meter : register(registry, metric, tagsOf(member, metric))) {
                    unbinding.addLast(() -> registry.remove(meter));
                }
            };
            unbinding.addFirst(() -> member.removeListener().accept(listener));
            member.addListener().accept(listener);
        }
    }

    /** Removes the meters from their registries. */
    @Override
    public void close() {
        for (Runnable step = unbinding.poll(); step != null; step = unbinding.poll()) {
            step.run();
        }
    }

    private Tags tagsOf(Source member, Metric metric) {
        return tags.and("member", member.name())
                .and(metric.labels().entrySet().stream()
                        .map(label -> Tag.of(dotted(label.getKey()), label.getValue()))
                        .toList());
    }

    private static List<Meter> register(MeterRegistry registry, Metric metric, Tags tags) {
        String name =
                without(dotted(metric.name().startsWith("grpc_") ? "etcd_" + metric.name() : metric.name()), ".total");
        String unit = name.endsWith(".bytes") ? "bytes" : null;
        String bare = without(without(name, ".in.bytes"), ".bytes");
        return switch (metric.type()) {
            case GAUGE ->
                List.of(Gauge.builder(bare, metric, Metric::value)
                        .baseUnit(unit)
                        .tags(tags)
                        .description(metric.description())
                        .register(registry));
            case COUNTER ->
                List.of(FunctionCounter.builder(bare, metric, Metric::value)
                        .baseUnit(unit)
                        .tags(tags)
                        .description(metric.description())
                        .register(registry));
            case HISTOGRAM -> registerHistogram(registry, name, metric, tags);
        };
    }

    /** Micrometer has no function meter for other distributions than times, so those become two counters. */
    private static List<Meter> registerHistogram(MeterRegistry registry, String name, Metric metric, Tags tags) {
        for (Map.Entry<String, TimeUnit> unit : TIME_UNITS.entrySet()) {
            if (name.endsWith(unit.getKey())) {
                return List.of(FunctionTimer.builder(
                                without(name, unit.getKey()), metric, Metric::count, Metric::value, unit.getValue())
                        .tags(tags)
                        .description(metric.description())
                        .register(registry));
            }
        }
        return List.of(
                registry.more().counter(name + ".count", tags, metric, Metric::count),
                registry.more().counter(name + ".sum", tags, metric, Metric::value));
    }

    private static String dotted(String name) {
        return name.replace('_', '.').toLowerCase(Locale.ROOT);
    }

    private static String without(String name, String suffix) {
        return name.endsWith(suffix) ? name.substring(0, name.length() - suffix.length()) : name;
    }
}
