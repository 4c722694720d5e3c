package dev.cairn.spring;

import dev.cairn.client.EtcdClient;
import dev.cairn.client.KeyCache;
import dev.cairn.client.KeyValue;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.client.discovery.event.HeartbeatEvent;
import org.springframework.context.ApplicationEventPublisher;

/**
 * Finds instances in a cache of all services, which the first call loads. Later calls send no request. Thread-safe.
 *
 * <p>An outage of the cluster ends the leases of all instances, which register again a moment after it. So during an
 * outage and shortly after it, a service without instances has those from before.
 */
final class EtcdDiscoveryClient implements DiscoveryClient, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(EtcdDiscoveryClient.class);

    /** A refused client tries again every four seconds, and a client without a member after 1.6 s. */
    private static final Duration REGISTRATION_TIME = Duration.ofSeconds(10);

    private final EtcdClient client;
    private final DiscoveryProperties properties;
    private final String prefix;
    private final ApplicationEventPublisher events;
    private final Consumer<Boolean> quorumListener = this::contactChanged;
    private volatile @Nullable KeyCache cache;

    // Guarded by this.
    private Map<KeyValue, Optional<Instance>> parsed = Map.of();
    private Map<String, List<Instance>> services = Map.of();
    private Map<String, List<Instance>> beforeOutage = Map.of();
    private boolean inContact = true;
    private long contactNanos = System.nanoTime();

    EtcdDiscoveryClient(EtcdClient client, DiscoveryProperties properties, ApplicationEventPublisher events) {
        this.events = events;
        this.client = client;
        this.properties = properties;
        this.prefix = properties.prefix();
        client.addQuorumListener(quorumListener);
    }

    @Override
    public String description() {
        return "etcd, under " + prefix;
    }

    @Override
    public List<ServiceInstance> getInstances(String service) {
        load();
        List<String> tags = properties.queryTags(service);
        return instancesOf(service).stream()
                .filter(instance -> instance.tags().containsAll(tags))
                .<ServiceInstance>map(instance -> instance.as(service))
                .toList();
    }

    /** Callers that come from Consul ask for {@code my-shop}, in any case, if the application is {@code my_shop}. */
    private synchronized List<Instance> instancesOf(String service) {
        List<Instance> exact = services.getOrDefault(service, lastKnown().get(service));
        return exact != null
                ? exact
                : Stream.concat(services.entrySet().stream(), lastKnown().entrySet().stream())
                        .filter(each -> Instance.normalize(each.getKey()).equalsIgnoreCase(service))
                        .map(Map.Entry::getValue)
                        .findFirst()
                        .orElse(List.of());
    }

    @Override
    public int getOrder() {
        return properties.order();
    }

    /** A gateway makes a host of each name, which must have no underscore. */
    @Override
    public List<String> getServices() {
        load();
        synchronized (this) {
            return Stream.concat(services.keySet().stream(), lastKnown().keySet().stream())
                    .map(name -> name.contains("_") ? Instance.normalize(name) : name)
                    .distinct()
                    .sorted()
                    .toList();
        }
    }

    boolean isLoaded() {
        return cache != null;
    }

    private void load() {
        if (isLoaded()) {
            return;
        }
        // Callers do not wait for each other's timeouts. If several load the keys, the first one wins.
        KeyCache loaded = client.cache(prefix);
        synchronized (this) {
            if (isLoaded()) {
                loaded.close();
                return;
            }
            take(loaded.view());
            cache = loaded;
        }
        var _ = loaded.updates().forEach(this::follow).ended().whenComplete((none, failure) -> {
            // The next call loads the keys again, or fails.
            cache = null;
            loaded.close();
        });
    }

    /** A gateway looks for new services only after a heartbeat with another value. */
    private void follow(KeyCache.Update update) {
        if (take(update.view())) {
            events.publishEvent(new HeartbeatEvent(this, update.view().revision()));
        }
    }

    /** Returns whether the names of the services have changed. */
    private synchronized boolean take(KeyCache.View view) {
        Set<String> before = services.keySet();
        Map<KeyValue, Optional<Instance>> now = new LinkedHashMap<>();
        view.keyValues().values().forEach(key -> now.put(key, parsed.containsKey(key) ? parsed.get(key) : parse(key)));
        parsed = now;
        services = now.values().stream().flatMap(Optional::stream).collect(Collectors.groupingBy(Instance::service));
        return !before.equals(services.keySet());
    }

    private Optional<Instance> parse(KeyValue key) {
        String[] path = key.key().substring(prefix.length()).split("/", 2);
        Optional<Instance> instance = path.length == 2 && !path[0].isEmpty()
                ? Instance.parse(path[0], path[1], key.value())
                : Optional.empty();
        if (instance.isEmpty()) {
            LOG.warn("The key {} is skipped, because it is not an instance of a service.", key.key());
        }
        return instance;
    }

    private synchronized void contactChanged(boolean contact) {
        if (!contact) {
            Map<String, List<Instance>> known = new HashMap<>(lastKnown());
            known.putAll(services);
            beforeOutage = known;
        }
        inContact = contact;
        contactNanos = System.nanoTime();
    }

    private synchronized Map<String, List<Instance>> lastKnown() {
        return inContact && System.nanoTime() - contactNanos > REGISTRATION_TIME.toNanos() ? Map.of() : beforeOutage;
    }

    @Override
    public void close() {
        client.removeQuorumListener(quorumListener);
        KeyCache loaded = cache;
        if (loaded != null) {
            loaded.close();
        }
    }
}
