package dev.cairn.spring;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.util.StringUtils;

/**
 * The properties of {@code spring.config.import=etcd:}, with the names and defaults of Spring Cloud Consul. Immutable.
 */
record ConfigProperties(
        @DefaultValue("true") boolean enabled,
        @DefaultValue("true") boolean failFast,
        @DefaultValue("config") List<String> prefixes,
        @Nullable String prefix,
        @DefaultValue("application") String defaultContext,
        @Nullable String name,
        @DefaultValue(",") String profileSeparator,
        @DefaultValue("KEY_VALUE") Format format,
        @DefaultValue("data") String dataKey,
        @DefaultValue Refresh watch) {
    static final String PREFIX = CloudProperties.PREFIX + ".config";

    /**
     * What the key {@code dataKey} of a context holds. With {@code FILES}, each context is one key, named as a file.
     */
    enum Format {
        KEY_VALUE,
        PROPERTIES,
        YAML,
        FILES
    }

    record Refresh(@DefaultValue("true") boolean enabled) {}

    /**
     * A later context overrides the earlier ones, except that Spring puts those of profiles above all others.
     *
     * @param application the value of {@code spring.application.name}
     * @param paths the contexts that the import names in place of the usual ones
     */
    List<ConfigContext> contexts(String application, List<String> profiles, List<String> paths) {
        List<String> endings = format == Format.FILES ? List.of(".yml", ".yaml", ".properties") : List.of("/");
        if (!paths.isEmpty()) {
            return paths.stream()
                    .flatMap(path -> endings.stream().map(ending -> new ConfigContext(path + ending, false)))
                    .distinct()
                    .toList();
        }
        if (prefix == null && prefixes.isEmpty()) {
            throw new SetupException(PREFIX + ".prefixes is empty, so nothing would be imported.", "Name a prefix.");
        }
        SequencedSet<ConfigContext> contexts = new LinkedHashSet<>();
        for (String folder : prefix == null ? prefixes : List.of(prefix)) {
            for (String owner : List.of(defaultContext, StringUtils.hasText(name) ? name : application)) {
                String stem = folder.isBlank() ? owner : StringUtils.trimTrailingCharacter(folder, '/') + "/" + owner;
                endings.forEach(ending -> contexts.addLast(new ConfigContext(stem + ending, false)));
                for (String ending : endings) {
                    for (String profile : profiles) {
                        contexts.addLast(new ConfigContext(stem + profileSeparator + profile + ending, true));
                    }
                }
            }
        }
        return List.copyOf(contexts);
    }
}
