package dev.cairn.spring;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.convert.DurationUnit;
import org.springframework.util.StringUtils;

/** The properties of registration and discovery, with the names of Spring Cloud Consul. Immutable. */
@ConfigurationProperties(prefix = DiscoveryProperties.PREFIX, ignoreUnknownFields = false)
record DiscoveryProperties(
        @DefaultValue("true") boolean enabled,
        @DefaultValue("services") String prefix,
        @DefaultValue("true") boolean register,
        @DefaultValue("true") boolean failFast,
        @Nullable String serviceName,
        @Nullable String instanceId,
        @Nullable String hostname,
        @DefaultValue("false") boolean preferIpAddress,
        @Nullable Integer port,
        @DefaultValue("http") String scheme,
        @DefaultValue Map<String, String> metadata,

        @DurationUnit(ChronoUnit.SECONDS) @DefaultValue("1s")
        Duration shutdownDelay) {
    static final String PREFIX = "spring.cloud.etcd.discovery";

    DiscoveryProperties {
        prefix = StringUtils.trimTrailingCharacter(prefix, '/') + "/";
        if (!scheme.equals("http") && !scheme.equals("https")) {
            throw new IllegalArgumentException(PREFIX + ".scheme must be http or https, but is " + scheme + ".");
        }
    }
}
