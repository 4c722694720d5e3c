package dev.cairn.spring;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.config.ConfigDataLocation;
import org.springframework.boot.context.config.ConfigDataLocationResolver;
import org.springframework.boot.context.config.ConfigDataLocationResolverContext;
import org.springframework.boot.context.config.ConfigDataResource;
import org.springframework.boot.context.config.Profiles;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.handler.NoUnboundElementsBindHandler;
import org.springframework.boot.context.properties.source.UnboundElementsSourceFilter;

/** Resolves the import {@code etcd:}, which may be followed by endpoints, once the profiles are known. Stateless. */
final class ConfigResolver implements ConfigDataLocationResolver<ConfigResolver.Resource> {
    private static final String SCHEME = "etcd:";

    /** An application has one import, so all resources are equal. */
    static final class Resource extends ConfigDataResource {
        final ImportedKeys keys;
        final Binder binder;
        final boolean mayFail;

        Resource(ImportedKeys keys, Binder binder, boolean mayFail) {
            this.keys = keys;
            this.binder = binder;
            this.mayFail = mayFail;
        }

        @Override
        public boolean equals(@Nullable Object other) {
            return other instanceof Resource;
        }

        @Override
        public int hashCode() {
            return SCHEME.hashCode();
        }

        @Override
        public String toString() {
            return SCHEME + keys.contexts;
        }
    }

    @Override
    public boolean isResolvable(ConfigDataLocationResolverContext context, ConfigDataLocation location) {
        return location.hasPrefix(SCHEME);
    }

    @Override
    public List<Resource> resolve(ConfigDataLocationResolverContext context, ConfigDataLocation location) {
        return List.of();
    }

    @Override
    public List<Resource> resolveProfileSpecific(
            ConfigDataLocationResolverContext context, ConfigDataLocation location, Profiles profiles) {
        Binder binder = context.getBinder();
        ConfigProperties settings = binder.bindOrCreate(
                ConfigProperties.PREFIX,
                Bindable.of(ConfigProperties.class),
                new NoUnboundElementsBindHandler(BindHandler.DEFAULT, new UnboundElementsSourceFilter()));
        CairnProperties connection = CairnProperties.of(binder);
        String named = location.getNonPrefixedValue(SCHEME);
        if (named.replaceFirst("^https?://", "").contains("/")) {
            throw new SetupException(
                    "The import " + location + " is neither etcd: nor etcd:HOST:PORT.",
                    "Choose the keys with " + ConfigProperties.PREFIX + ".prefixes.");
        }
        Map<String, Object> endpoints = Map.of();
        if (!named.isEmpty() && connection.endpoints().isEmpty()) {
            endpoints = Map.of("cairn.endpoints", named);
            connection = connection.withEndpoints(List.of(named));
        }
        List<String> contexts = settings.enabled()
                ? settings.contexts(
                        binder.bind("spring.application.name", String.class).orElse(null), profiles.getAccepted())
                : List.of();
        return List.of(new Resource(
                new ImportedKeys(endpoints, connection, settings, contexts), binder, location.isOptional()));
    }
}
