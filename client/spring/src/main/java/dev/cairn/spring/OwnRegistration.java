package dev.cairn.spring;

import java.net.URI;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.cloud.client.serviceregistry.Registration;
import org.springframework.core.env.Environment;
import org.springframework.util.StringUtils;

/**
 * This application as an instance. It is looked up at each call, because the web server gets its port late. Immutable.
 */
record OwnRegistration(DiscoveryProperties properties, Environment environment, Supplier<String> machine)
        implements Registration {
    @Override
    public String getServiceId() {
        String name = Objects.requireNonNullElse(
                properties.serviceName(), environment.getProperty("spring.application.name", "application"));
        return properties.normalizeServiceName() ? Instance.normalize(name) : name;
    }

    @Override
    public @Nullable String getInstanceId() {
        return properties.instanceId();
    }

    @Override
    public String getHost() {
        return properties.host().orElseGet(machine);
    }

    /** Returns 0 for an application that listens nowhere. */
    @Override
    public int getPort() {
        return Objects.requireNonNullElse(
                properties.port(), environment.getProperty("local.server.port", Integer.class, 0));
    }

    @Override
    public boolean isSecure() {
        return properties.scheme().equals("https");
    }

    @Override
    public URI getUri() {
        return Instance.of(this).getUri();
    }

    @Override
    public Map<String, String> getMetadata() {
        Map<String, String> metadata = new HashMap<>(properties.metadata());
        if (StringUtils.hasText(properties.instanceZone())) {
            metadata.put(properties.defaultZoneMetadataName(), properties.instanceZone());
        }
        if (StringUtils.hasText(properties.instanceGroup())) {
            metadata.put("group", properties.instanceGroup());
        }
        return metadata;
    }
}
