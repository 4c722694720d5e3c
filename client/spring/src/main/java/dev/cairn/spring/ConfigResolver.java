package dev.cairn.spring;

import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.config.ConfigDataLocation;
import org.springframework.boot.context.config.ConfigDataLocationResolver;
import org.springframework.boot.context.config.ConfigDataLocationResolverContext;
import org.springframework.boot.context.config.ConfigDataResource;
import org.springframework.boot.context.config.Profiles;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.util.Assert;
import org.springframework.util.StringUtils;

/**
 * Resolves the import {@code etcd:[ENDPOINT][/CONTEXT[;/CONTEXT]]} once the profiles are known. Spring creates one for
 * each start or refresh, and calls it on one thread.
 */
final class ConfigResolver implements ConfigDataLocationResolver<ConfigResolver.Resource> {
    private static final String SCHEME = "etcd:";
    private static final Pattern LOCATION = Pattern.compile("(?<endpoints>(?:https?://)?[^/]*)(?<paths>.*)");

    private @Nullable List<String> firstPaths;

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
        Matcher parts = LOCATION.matcher(location.getNonPrefixedValue(SCHEME));
        Assert.state(parts.matches(), "An import is one line.");
        List<String> paths = Stream.of(parts.group("paths").split(";"))
                .map(path -> path.replaceAll("^/+|/+$", ""))
                .filter(StringUtils::hasText)
                .toList();
        firstPaths = Objects.requireNonNullElse(firstPaths, paths);
        if (!paths.equals(firstPaths)) {
            throw new SetupException(
                    "A second import of etcd: names other contexts, and would have no effect.",
                    "Name all contexts in one import, as in etcd:/config/one;/config/two.");
        }
        ConfigImport imported = new ConfigImport(
                binder,
                decryption(context),
                parts.group("endpoints"),
                paths,
                location.isOptional(),
                profiles.getAccepted());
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
