package dev.cairn.spring;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.util.StringUtils;

/** The properties of {@code spring.config.import=etcd:}, with the names and defaults of Spring Cloud Consul. Immutable. */
record ConfigProperties(
        @DefaultValue("true") boolean enabled,
        @DefaultValue("config") List<String> prefixes,
        @DefaultValue("application") String defaultContext,
        @Nullable String name,
        @DefaultValue(",") String profileSeparator,
        @DefaultValue("KEY_VALUE") Format format,
        @DefaultValue("data") String dataKey,
        @DefaultValue Refresh watch) {
    static final String PREFIX = "spring.cloud.etcd.config";

    /** What the key {@code dataKey} of a context holds. Any other key is a single property. */
    enum Format {
        KEY_VALUE,
        PROPERTIES,
        YAML
    }

    record Refresh(@DefaultValue("true") boolean enabled) {}

    /** The prefixes of the contexts, such as {@code config/shop,dev/}. A later one overrides the earlier ones. */
    List<String> contexts(@Nullable String application, List<String> profiles) {
        List<String> contexts = new ArrayList<>();
        for (String prefix : prefixes) {
            Stream.concat(Stream.of(defaultContext), Stream.ofNullable(name == null ? application : name))
                    .forEach(owner -> {
                        String context = StringUtils.trimTrailingCharacter(prefix, '/') + "/" + owner;
                        contexts.add(context + "/");
                        profiles.forEach(profile -> contexts.add(context + profileSeparator + profile + "/"));
                    });
        }
        return contexts.stream().distinct().toList();
    }
}
