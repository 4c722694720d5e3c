package dev.cairn.spring;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.RecordComponent;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.DataObjectPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.boot.context.properties.source.UnboundElementsSourceFilter;
import org.springframework.core.io.ClassPathResource;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;

/**
 * Fails the start for a property that would have no effect. Spring's own check prints the value, which may be a
 * password under a misspelt name. Stateless.
 */
final class PropertyNames {
    /** The properties of Spring Cloud Consul that have no counterpart, and what to do instead. */
    private static final String OF_CONSUL = "consul-only.tsv";

    private PropertyNames() {}

    /** @param holds the value that describes what the starter does anyway; empty for none */
    private record ConsulOnly(ConfigurationPropertyName name, String holds, String advice) {}

    static void check(Binder binder) {
        List<ConfigurationPropertySource> sources = sourcesOf(binder);
        List<ConfigurationPropertyName> ofConsul = new ArrayList<>();
        List<String> refused = new ArrayList<>();
        for (ConsulOnly row : consulOnly()) {
            ofConsul.add(row.name());
            String value = binder.bind(row.name(), Bindable.of(String.class)).orElse(null);
            boolean hasParts = names(sources).anyMatch(row.name()::isAncestorOf);
            if (hasParts || (StringUtils.hasText(value) && !value.equalsIgnoreCase(row.holds()))) {
                refused.add(row.name() + ": " + row.advice());
            }
        }
        if (!refused.isEmpty()) {
            throw new SetupException(
                    "Properties of Spring Cloud Consul are set that have no meaning with etcd.",
                    String.join("\n", refused));
        }
        Map<ConfigurationPropertyName, Class<?>> known = known();
        List<ConfigurationPropertyName> unknown = names(sources.stream()
                        .filter(new UnboundElementsSourceFilter()::apply)
                        .toList())
                .filter(name -> isUnder("cairn", name) || isUnder(CloudProperties.PREFIX, name))
                .filter(name -> !ofConsul.contains(name) && !isKnown(name, known))
                .distinct()
                .toList();
        if (!unknown.isEmpty()) {
            throw new SetupException(
                    "The properties " + unknown + " are unknown.", "Correct their names, or remove them.");
        }
    }

    /** No error, because shared keys may still serve applications that use Consul. */
    static Optional<String> warningOfConsul(Binder binder) {
        List<ConfigurationPropertyName> left = names(sourcesOf(binder))
                .filter(name -> isUnder("spring.cloud.consul", name))
                .distinct()
                .toList();
        return left.isEmpty() || ClassUtils.isPresent("org.springframework.cloud.consul.ConsulProperties", null)
                ? Optional.empty()
                : Optional.of("The properties " + left + " have no effect. Write etcd for consul in their names.");
    }

    /** The name and the type of each property of the starter. */
    static Map<ConfigurationPropertyName, Class<?>> known() {
        Map<ConfigurationPropertyName, Class<?>> known = new LinkedHashMap<>();
        collect("cairn", CairnProperties.class, known);
        collect(CloudProperties.PREFIX, CloudProperties.class, known);
        return known;
    }

    private static void collect(String name, Class<?> type, Map<ConfigurationPropertyName, Class<?>> known) {
        if (!type.isRecord()) {
            known.put(ConfigurationPropertyName.of(name), type);
            return;
        }
        for (RecordComponent part : type.getRecordComponents()) {
            collect(name + "." + DataObjectPropertyName.toDashedForm(part.getName()), part.getType(), known);
        }
    }

    /** An empty section of a YAML file has the name of a group. */
    private static boolean isKnown(ConfigurationPropertyName name, Map<ConfigurationPropertyName, Class<?>> known) {
        return known.entrySet().stream()
                .anyMatch(property -> name.equals(property.getKey())
                        || name.isAncestorOf(property.getKey())
                        || (property.getKey().isAncestorOf(name)
                                && List.of(Map.class, List.class).contains(property.getValue())));
    }

    private static boolean isUnder(String prefix, ConfigurationPropertyName name) {
        return ConfigurationPropertyName.of(prefix).isAncestorOf(name);
    }

    private static Stream<ConfigurationPropertyName> names(List<ConfigurationPropertySource> sources) {
        return sources.stream()
                .flatMap(source ->
                        source instanceof IterableConfigurationPropertySource all ? all.stream() : Stream.empty());
    }

    /** A binder shows its sources only to a handler. */
    private static List<ConfigurationPropertySource> sourcesOf(Binder binder) {
        List<ConfigurationPropertySource> sources = new ArrayList<>();
        binder.bind("cairn", Bindable.of(String.class), new BindHandler() {
            @Override
            public <T> @Nullable Bindable<T> onStart(
                    ConfigurationPropertyName name, Bindable<T> target, BindContext context) {
                context.getSources().forEach(sources::add);
                return null;
            }
        });
        return sources;
    }

    private static List<ConsulOnly> consulOnly() {
        try {
            return new ClassPathResource(OF_CONSUL, PropertyNames.class)
                    .getContentAsString(StandardCharsets.UTF_8)
                    .lines()
                    .skip(1)
                    .map(line -> line.split("\t", -1))
                    .map(row -> new ConsulOnly(
                            ConfigurationPropertyName.of(CloudProperties.PREFIX + "." + row[0]), row[1], row[2]))
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
