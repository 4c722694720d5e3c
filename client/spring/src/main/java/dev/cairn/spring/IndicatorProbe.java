package dev.cairn.spring;

import java.net.HttpURLConnection;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.health.actuate.endpoint.HealthEndpointGroup;
import org.springframework.boot.health.actuate.endpoint.HealthEndpointGroups;
import org.springframework.boot.health.contributor.CompositeHealthContributor;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthContributors;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.health.registry.HealthContributorRegistry;
import org.springframework.boot.health.registry.ReactiveHealthContributorRegistry;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;

/**
 * Judges the application's health indicators as the actuator would. It leaves out those that depend on etcd, because
 * they fail on all instances at once, and those that {@link AutoRegistration} follows itself. Thread-safe.
 *
 * @param group null without the actuator's endpoint
 */
record IndicatorProbe(
        List<HealthContributors> registries, @Nullable HealthEndpointGroup group) implements HealthCheck.Probe {
    private static final Set<String> LEFT_OUT = Set.of(
            "etcd", "etcdConfig", "discoveryComposite", "reactiveDiscoveryClients", "refreshScope", "readinessState");

    static IndicatorProbe of(BeanFactory beans, @Nullable String groupName) {
        List<HealthContributors> registries = new ArrayList<>();
        beans.getBeanProvider(HealthContributorRegistry.class).ifAvailable(registries::add);
        beans.getBeanProvider(ReactiveHealthContributorRegistry.class)
                .ifAvailable(reactive -> registries.add(reactive.asHealthContributors()));
        HealthEndpointGroups groups = ClassUtils.isPresent(
                        "org.springframework.boot.actuate.endpoint.EndpointId", IndicatorProbe.class.getClassLoader())
                ? beans.getBeanProvider(HealthEndpointGroups.class).getIfAvailable()
                : null;
        if (!StringUtils.hasText(groupName)) {
            return new IndicatorProbe(registries, groups == null ? null : groups.getPrimary());
        }
        HealthEndpointGroup named = groups == null ? null : groups.get(groupName);
        if (named == null) {
            throw new SetupException(
                    DiscoveryProperties.PREFIX + ".heartbeat.actuator-health-group names " + groupName
                            + ", which does not exist.",
                    "Add the actuator, and define the group under management.endpoint.health.group.");
        }
        return new IndicatorProbe(registries, named);
    }

    @Override
    public Optional<String> complaint() {
        Map<String, Status> statuses = new TreeMap<>();
        registries.forEach(registry -> collect("", registry, statuses));
        boolean fails = group == null
                ? statuses.containsValue(Status.DOWN) || statuses.containsValue(Status.OUT_OF_SERVICE)
                : group.getHttpCodeStatusMapper()
                                .getStatusCode(
                                        group.getStatusAggregator().getAggregateStatus(Set.copyOf(statuses.values())))
                        >= HttpURLConnection.HTTP_MULT_CHOICE;
        statuses.values().removeIf(Status.UP::equals);
        return fails ? Optional.of("its health is " + statuses) : Optional.empty();
    }

    private void collect(String parent, HealthContributors contributors, Map<String, Status> statuses) {
        for (HealthContributors.Entry entry : contributors) {
            String path = parent + entry.name();
            if (LEFT_OUT.contains(path) || statuses.containsKey(path) || (group != null && !group.isMember(path))) {
                continue;
            }
            switch (entry.contributor()) {
                case CompositeHealthContributor parts -> collect(path + "/", parts, statuses);
                case HealthIndicator indicator -> {
                    Health health = indicator.health(false);
                    statuses.put(path, health == null ? Status.UNKNOWN : health.getStatus());
                }
            }
        }
    }
}
