package dev.cairn.spring;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.convert.DurationUnit;
import org.springframework.util.Assert;
import org.springframework.util.StringUtils;

/** The properties of registration and discovery, with the names of Spring Cloud Consul. Immutable. */
@ConfigurationProperties(DiscoveryProperties.PREFIX)
record DiscoveryProperties(
        @DefaultValue("true") boolean enabled,
        @DefaultValue("services") String prefix,
        @DefaultValue("true") boolean register,
        @DefaultValue("true") boolean failFast,
        @Nullable String serviceName,
        @DefaultValue("false") boolean normalizeServiceName,
        @Nullable String instanceId,
        @Nullable String hostname,
        @Nullable String ipAddress,
        @DefaultValue("false") boolean preferIpAddress,
        @Nullable Integer port,
        @DefaultValue("http") String scheme,
        @DefaultValue Map<String, String> metadata,
        @Nullable String instanceZone,
        @DefaultValue("zone") String defaultZoneMetadataName,
        @Nullable String instanceGroup,
        @DefaultValue List<String> tags,
        @DefaultValue("") String defaultQueryTag,
        @DefaultValue Map<String, String> serverListQueryTags,
        @DefaultValue("0") int order,
        @DefaultValue("true") boolean registerHealthCheck,

        @DurationUnit(ChronoUnit.SECONDS) @DefaultValue("500ms")
        Duration healthCheckInterval,

        @DurationUnit(ChronoUnit.SECONDS) @DefaultValue("10s")
        Duration healthCheckTimeout,

        @DefaultValue Heartbeat heartbeat,
        CloudProperties.@Nullable Switch lifecycle,

        @DurationUnit(ChronoUnit.SECONDS) @DefaultValue("1s")
        Duration shutdownDelay) {
    static final String PREFIX = CloudProperties.PREFIX + ".discovery";

    record Heartbeat(
            @DefaultValue("true") boolean useActuatorHealth,
            @Nullable String actuatorHealthGroup) {}

    DiscoveryProperties {
        prefix = StringUtils.trimTrailingCharacter(prefix, '/') + "/";
        Assert.isTrue(
                scheme.equals("http") || scheme.equals("https"),
                PREFIX + ".scheme must be http or https, but is " + scheme + ".");
        Assert.isTrue(
                healthCheckInterval.toMillis() > 0 && healthCheckTimeout.toMillis() > 0,
                PREFIX + ".health-check-interval and .health-check-timeout must be positive.");
        Assert.isTrue(
                !StringUtils.hasText(ipAddress) || preferIpAddress,
                PREFIX + ".ip-address has no effect without " + PREFIX + ".prefer-ip-address=true.");
    }

    /** The host that others dial; empty for the machine's own name or address. */
    Optional<String> host() {
        return Stream.of(ipAddress, hostname).filter(StringUtils::hasText).findFirst();
    }

    /** The tags that an instance of this service must have to be found. */
    List<String> queryTags(String service) {
        return List.of(
                StringUtils.tokenizeToStringArray(serverListQueryTags.getOrDefault(service, defaultQueryTag), ","));
    }
}
