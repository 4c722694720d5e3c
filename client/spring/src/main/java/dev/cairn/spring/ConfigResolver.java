package dev.cairn.spring;

import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.config.ConfigDataLocation;
import org.springframework.boot.context.config.ConfigDataLocationResolver;
import org.springframework.boot.context.config.ConfigDataLocationResolverContext;
import org.springframework.boot.context.config.ConfigDataResource;
import org.springframework.boot.context.config.Profiles;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Binder;

/** Resolves the import {@code etcd:}, which may be followed by endpoints, once the profiles are known. Stateless. */
final class ConfigResolver implements ConfigDataLocationResolver<ConfigResolver.Resource> {
    private static final String SCHEME = "etcd:";

    /** An application has one import, so all resources are equal. */
    static final class Resource extends ConfigDataResource {
        final ConfigImport imported;

        Resource(ConfigImport imported) {
            this.imported = imported;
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
            return SCHEME + imported.contexts;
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
        String endpoints = location.getNonPrefixedValue(SCHEME);
        if (endpoints.replaceFirst("^https?://", "").contains("/")) {
            throw new SetupException(
                    "The import is neither etcd: nor etcd:HOST:PORT.",
                    "Choose the keys with " + ConfigProperties.PREFIX + ".prefixes, .name and .default-context.");
        }
        ConfigImport imported =
                new ConfigImport(binder, decryption(context), endpoints, location.isOptional(), profiles.getAccepted());
        return List.of(new Resource(imported));
    }

    /** Spring Cloud's handler for values with {@code {cipher}}. Spring Boot 3 has that context in another package. */
    private static BindHandler decryption(ConfigDataLocationResolverContext context) {
        BindHandler handler = BootVersion.current().isOlder()
                ? null
                : context.getBootstrapContext().getOrElse(BindHandler.class, null);
        return Objects.requireNonNullElse(handler, BindHandler.DEFAULT);
    }
}
