package dev.cairn.spring;

import dev.cairn.client.Credentials;
import dev.cairn.client.EtcdClient;
import dev.cairn.embedded.EmbeddedEtcdException;
import dev.cairn.embedded.EtcdNode;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Starts the embedded members, and knows them by their directories. An import of the configuration needs its member
 * before there are beans, and again at each refresh, where Spring gives it no access to them. Thread-safe.
 */
final class Nodes {
    /** Guarded by the class. */
    private static final Map<Path, Started> STARTED = new HashMap<>();

    /** Completes when Spring has set its logging up, before which it drops all lines. Guarded by the class. */
    private static CompletableFuture<Void> logging = new CompletableFuture<>();

    private Nodes() {}

    /** A member that runs, with the source of its password, which a bean replaces when it adopts the member. */
    private static final class Started {
        final EtcdNode node;
        volatile Supplier<Credentials> credentials;
        boolean adopted;

        Started(CairnProperties properties) {
            credentials = properties::credentials;
            node = start(properties, () -> credentials.get());
        }
    }

    /** Returns the client of the member, which starts now unless it runs. */
    static synchronized EtcdClient client(CairnProperties properties) {
        return STARTED.computeIfAbsent(directoryOf(properties), _ -> {
                    EtcdNode.holdLogsUntil(logging);
                    return new Started(properties);
                })
                .node
                .client();
    }

    /** Returns the member for a bean, which closes it. A second bean fails, because the directory is in use. */
    static synchronized EtcdNode adopt(CairnProperties properties, Supplier<Credentials> credentials) {
        releaseLogs();
        Started started = STARTED.compute(
                directoryOf(properties),
                (directory, known) -> known == null || known.adopted ? new Started(properties) : known);
        started.adopted = true;
        started.credentials = credentials;
        return started.node;
    }

    static synchronized void releaseLogs() {
        logging.complete(null);
        logging = new CompletableFuture<>();
    }

    static synchronized void forget(EtcdNode node) {
        STARTED.values().removeIf(started -> started.node.equals(node));
    }

    /** Closes the members that an import has started for an application that has then failed. */
    static synchronized void closeUnadopted() {
        releaseLogs();
        STARTED.values().stream().filter(started -> !started.adopted).forEach(started -> started.node.close());
        STARTED.values().removeIf(started -> !started.adopted);
    }

    private static Path directoryOf(CairnProperties properties) {
        CairnProperties.Node node = properties.node();
        if (node == null || node.dataDirectory() == null) {
            throw new SetupException("An embedded member needs a directory.", "Set cairn.node.data-directory.");
        }
        return Path.of(node.dataDirectory());
    }

    private static EtcdNode start(CairnProperties properties, Supplier<Credentials> credentials) {
        CairnProperties.Node node = Objects.requireNonNull(properties.node());
        EtcdNode.Builder builder = EtcdNode.builder().dataDirectory(directoryOf(properties));
        Map<String, String> flags = flagsOf(node.options());
        if (node.name() != null) {
            requireAbsent(flags, "name", "name");
            builder.name(node.name());
        }
        if (node.cluster() != null) {
            requireAbsent(flags, "initial-cluster", "cluster");
            builder.cluster(node.cluster());
        }
        if (node.clientUri() != null) {
            requireAbsent(flags, "advertise-client-urls", "client-uri");
            builder.clientUri(node.clientUri());
        }
        if (node.autoRepair() != null) {
            requireAbsent(flags, "auto-repair", "auto-repair");
            builder.autoRepair(node.autoRepair());
        }
        if (node.memoryBudget() != null) {
            builder.memoryBudget(node.memoryBudget().toBytes());
        }
        if (properties.user() != null) {
            builder.credentials(credentials);
        }
        flags.forEach(builder::option);
        try {
            return builder.start();
        } catch (EmbeddedEtcdException e) {
            throw new SetupException(
                    "The embedded member cannot start: " + e.getMessage(),
                    "Correct the JVM's flags or the properties under cairn.node.",
                    e);
        }
    }

    /** Spring turns the underscores of an environment variable into dots. No flag has a dot in its name. */
    private static Map<String, String> flagsOf(@Nullable Map<String, String> options) {
        Map<String, String> flags = new HashMap<>();
        if (options != null) {
            // Spring lists the source with the highest precedence first.
            options.forEach((name, value) -> flags.putIfAbsent(name.replace('.', '-'), value));
        }
        return flags;
    }

    private static void requireAbsent(Map<String, String> flags, String flag, String property) {
        if (flags.containsKey(flag)) {
            throw new SetupException(
                    "cairn.node." + property + " and cairn.node.options." + flag + " set the same flag.",
                    "Remove one of them.");
        }
    }
}
