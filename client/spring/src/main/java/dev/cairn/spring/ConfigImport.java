package dev.cairn.spring;

import dev.cairn.client.EtcdClient;
import dev.cairn.client.EtcdException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.config.ConfigData;
import org.springframework.boot.context.config.ConfigData.Option;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.PropertySource;
import org.springframework.core.type.AnnotatedTypeMetadata;

/**
 * What an application imports, and how current its copy is. It travels in the environment, also after an optional
 * import has failed. Thread-safe; only the loader, and later the {@link ConfigRefresher}, writes the state.
 */
final class ConfigImport {
    private static final String SOURCE = "etcd:";

    /**
     * No property has this name. Unlike the class of a source, a value shows through the wrappers of other libraries.
     */
    private static final String SELF = "(import)";

    /** Six checks of the {@link ConfigWatch}. */
    private static final Duration OVERDUE = Duration.ofSeconds(30);

    final CairnProperties connection;
    final ConfigProperties settings;
    final List<ConfigContext> contexts;
    final boolean mayFail;
    private final List<String> profiles;
    private final Map<String, Object> endpoints;
    private final Binder binder;

    /** A refresh replaces sources, but removes none. So one that is gone stays as an empty one. */
    private final Set<String> sourceNames = ConcurrentHashMap.newKeySet();

    private volatile State state = new State(ConfigReading.NONE, System.nanoTime(), null);
    private volatile boolean isWatched;
    private volatile @Nullable String refusedRoutes;

    /**
     * @param confirmedNanos when the keys in use were last known to be the current ones
     * @param error why they may be outdated; null if nothing is wrong
     */
    record State(
            ConfigReading inUse,
            long confirmedNanos,
            @Nullable String error) {
        Duration age() {
            return Duration.ofNanos(System.nanoTime() - confirmedNanos);
        }
    }

    /**
     * @param endpoints those that the location of the import names; empty for none
     * @param paths the contexts that it names; empty for the usual ones
     */
    ConfigImport(
            Binder binder,
            BindHandler decryption,
            String endpoints,
            List<String> paths,
            boolean isOptional,
            List<String> profiles) {
        this.binder = binder;
        this.profiles = profiles;
        boolean enabled = !Boolean.FALSE.equals(
                binder.bind(CloudProperties.ENABLED, Boolean.class).orElse(null));
        if (enabled) {
            PropertyNames.check(binder);
        }
        settings = binder.bindOrCreate(ConfigProperties.PREFIX, Bindable.of(ConfigProperties.class), decryption);
        mayFail = isOptional || !settings.failFast();
        CairnProperties given = binder.bindOrCreate("cairn", Bindable.of(CairnProperties.class), decryption);
        boolean usesLocation = !endpoints.isEmpty() && given.endpoints().isEmpty();
        this.endpoints = usesLocation ? Map.of("cairn.endpoints", endpoints) : Map.of();
        connection = usesLocation ? given.withEndpoints(List.of(endpoints)) : given;
        String application =
                binder.bind("spring.application.name", String.class).orElse("application");
        contexts = enabled && settings.enabled()
                ? settings.contexts(Objects.requireNonNull(application), profiles, paths)
                : List.of();
    }

    static Optional<ConfigImport> of(ConfigurableEnvironment environment) {
        PropertySource<?> source = environment.getPropertySources().get(SOURCE);
        return source != null && source.getProperty(SELF) instanceof ConfigImport imported
                ? Optional.of(imported)
                : Optional.empty();
    }

    /** Returns a client that the caller closes. An embedded member starts now, unless it runs. */
    EtcdClient connect() {
        return connection.node() != null && ConfigLoader.CAN_EMBED
                ? Clients.configure(Nodes.client(connection), connection, connection::credentials)
                : Clients.connect(connection, () -> Clients.bundles(binder), connection::credentials);
    }

    /** @throws SetupException if a document is malformed */
    ConfigData dataOf(ConfigReading reading) {
        Deque<MapPropertySource> sources = new ArrayDeque<>();
        contexts.forEach(context -> sources.addAll(ConfigSource.of(context, reading.of(context), settings, profiles)));
        Set<String> gone = new HashSet<>(sourceNames);
        for (MapPropertySource source : sources) {
            sourceNames.add(source.getName());
            gone.remove(source.getName());
        }
        gone.forEach(name -> sources.addFirst(new MapPropertySource(name, Map.of())));
        return dataOf(sources);
    }

    /** After a failure. If Spring has run the import for a refresh, the last good values then stay in place. */
    ConfigData withoutContexts() {
        return dataOf(new ArrayDeque<>());
    }

    private ConfigData dataOf(Deque<MapPropertySource> sources) {
        sources.addFirst(new MapPropertySource(SOURCE, endpoints) {
            @Override
            public @Nullable Object getProperty(String property) {
                return property.equals(SELF) ? ConfigImport.this : super.getProperty(property);
            }
        });
        ConfigData.Options usual = ConfigData.Options.of(Option.IGNORE_IMPORTS, Option.IGNORE_PROFILES);
        return new ConfigData(
                sources,
                source -> source instanceof ConfigSource own && own.isOfProfile
                        ? usual.with(Option.PROFILE_SPECIFIC)
                        : usual);
    }

    /** Why the application may lack a change; null if nothing is wrong. */
    @Nullable
    String problem() {
        return problemAt(state.age());
    }

    @Nullable
    String problemAt(Duration age) {
        String error = state.error();
        if (error == null && isWatched && age.compareTo(OVERDUE) > 0) {
            return "The configuration was not confirmed for " + OVERDUE.toSeconds()
                    + " s; a bean may block its refresh.";
        }
        return error == null ? refusedRoutes : error;
    }

    void setWatched(boolean watched) {
        isWatched = watched;
    }

    /** @param problem null if the gateway has its routes again */
    void setRefusedRoutes(@Nullable String problem) {
        refusedRoutes = problem;
    }

    State state() {
        return state;
    }

    void confirm(ConfigReading inUse) {
        state = new State(inUse, System.nanoTime(), null);
    }

    /** Returns whether the error is another one than before. */
    boolean fail(String error) {
        State before = state;
        state = new State(before.inUse(), before.confirmedNanos(), error);
        return !error.equals(before.error());
    }

    SetupException unreadable(EtcdException cause) {
        String check = connection.node() != null && cause.reason() == EtcdException.Reason.UNAVAILABLE
                ? "The embedded member needs a quorum of its cluster within cairn.timeout. Start its peers too"
                : "Check the cluster and the properties under cairn";
        return new SetupException(
                "The configuration under " + contexts + " cannot be read: " + cause.getMessage(),
                check + ", or import optional:etcd: to start without it.",
                cause);
    }

    /** Spring resolves an import before it has read the files of the profiles. */
    void requireSameCluster(CairnProperties inUse) {
        if (!connection.endpoints().equals(inUse.endpoints())
                || !Objects.equals(connection.keyPrefix(), inUse.keyPrefix())
                || !Objects.equals(connection.node(), inUse.node())) {
            throw new SetupException(
                    "The configuration was imported with other values of cairn.endpoints, cairn.key-prefix or"
                            + " cairn.node.* than the application has now.",
                    "Set them in the environment, or in the file that has spring.config.import.");
        }
    }

    /** Matches if the application imports any keys. */
    static final class IsActive implements Condition {
        @Override
        public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
            return context.getEnvironment() instanceof ConfigurableEnvironment environment
                    && of(environment)
                            .filter(found -> !found.contexts.isEmpty())
                            .isPresent();
        }
    }
}
