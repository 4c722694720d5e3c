package dev.cairn.junit5;

import dev.cairn.embedded.EmbeddedEtcd;
import java.net.URI;
import java.net.URL;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.jupiter.api.extension.TestInstancePreDestroyCallback;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A new cluster for a field with {@code @RegisterExtension}: one for the whole class if the field is static, otherwise
 * one for each test. It provides the same parameters as {@link EtcdTest}. The methods have the names of those in
 * jetcd-test, so a test moves from containers by changing an import. Thread-safe.
 */
public final class EtcdClusterExtension
        implements BeforeAllCallback,
                BeforeEachCallback,
                AfterEachCallback,
                AfterAllCallback,
                ParameterResolver,
                TestInstancePreDestroyCallback,
                ClusterSource {
    private static final Logger LOG = LoggerFactory.getLogger(EtcdClusterExtension.class);
    private static final String DEFAULT_NAME = "etcd-cluster";
    private static final AtomicInteger UNNAMED = new AtomicInteger();

    private final EmbeddedEtcd.Builder settings;
    private final String name;
    private final Object lock = new Object();

    // Guarded by the lock.
    private final Set<String> users = new HashSet<>();
    private @Nullable EtcdCluster etcd;

    private EtcdClusterExtension(EmbeddedEtcd.Builder settings, @Nullable String name) {
        this.settings = settings;
        this.name = name == null ? uniqueName() : name;
    }

    private static String uniqueName() {
        int number = UNNAMED.incrementAndGet();
        return number == 1 ? DEFAULT_NAME : DEFAULT_NAME + "-" + number;
    }

    /** Returns an extension that starts its cluster with this builder. */
    public static EtcdClusterExtension of(EmbeddedEtcd.Builder settings) {
        return new EtcdClusterExtension(settings, null);
    }

    /** Returns a builder for one member. */
    public static Builder builder() {
        return new Builder();
    }

    /** The cluster. It starts now if it does not run yet, so that initializers of fields can use it. */
    @Override
    public EtcdCluster cluster() {
        synchronized (lock) {
            if (etcd == null) {
                etcd = new EtcdCluster(settings, name);
            }
            return etcd;
        }
    }

    /** The running cluster of this name; null if there is none. */
    public static @Nullable EtcdCluster cluster(String clusterName) {
        return EtcdCluster.named(clusterName).orElse(null);
    }

    /** See {@link Builder#withClusterName}. */
    public String clusterName() {
        return name;
    }

    /** See {@link EmbeddedEtcd#clientUris}. */
    public List<URI> clientEndpoints() {
        return cluster().clientUris();
    }

    /** See {@link EtcdCluster#peerEndpoints}. */
    public List<URI> peerEndpoints() {
        return cluster().peerEndpoints();
    }

    /** Kills all members, and starts them again after the delay, with their data and on their ports. */
    public void restart(long delay, TimeUnit unit) {
        try {
            cluster().restart(delay, unit);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted during a restart", e);
        }
    }

    @Override
    public void beforeAll(ExtensionContext context) {
        enter(context);
    }

    @Override
    public void beforeEach(ExtensionContext context) {
        enter(context);
    }

    @Override
    public void afterEach(ExtensionContext context) {
        leave(context);
    }

    @Override
    public void afterAll(ExtensionContext context) {
        leave(context);
    }

    /** A disabled test has no other callback, but its fields and its constructor may have started the cluster. */
    @Override
    public void preDestroyTestInstance(ExtensionContext context) {
        if (context.getTestMethod().isPresent()) {
            leave(context);
        }
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        return EtcdParameters.supports(parameter, context);
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        return EtcdParameters.resolve(parameter.getParameter(), cluster());
    }

    private void enter(ExtensionContext context) {
        synchronized (lock) {
            users.add(context.getUniqueId());
            cluster();
        }
    }

    private void leave(ExtensionContext context) {
        synchronized (lock) {
            users.remove(context.getUniqueId());
            if (users.isEmpty() && etcd != null) {
                etcd.close();
                etcd = null;
            }
        }
    }

    /** The settings of jetcd-test. Not thread-safe. */
    public static final class Builder {
        private @Nullable String name;
        private String prefix = "";
        private int nodes = 1;
        private boolean ssl;
        private List<String> arguments = List.of();

        private Builder() {}

        /** Sets the name in {@code cluster://NAME}, which is unique by default, and {@code --initial-cluster-token}. */
        public Builder withClusterName(String clusterName) {
            name = clusterName;
            return this;
        }

        /** Sets the text before the names of the members, which are {@code etcd0}, {@code etcd1} and so on. */
        public Builder withPrefix(String namePrefix) {
            prefix = namePrefix;
            return this;
        }

        /** Sets the number of members. */
        public Builder withNodes(int count) {
            nodes = count;
            return this;
        }

        /** Serves clients with the test resources {@code ssl/cert/NAME.pem} and {@code NAME-key.pem} of each member. */
        public Builder withSsl(boolean enabled) {
            ssl = enabled;
            return this;
        }

        /** Sets flags of etcd, as on its command line. */
        public Builder withAdditionalArgs(Collection<String> flags) {
            arguments = List.copyOf(flags);
            return this;
        }

        /** Members keep their data through restarts either way; {@code false} logs a warning. */
        public Builder withMountDirectory(boolean keepData) {
            return keepData ? this : withoutEffect("withMountDirectory(false)");
        }

        /** Logs a warning for {@code true}: set the level of the logger {@code dev.cairn} instead. */
        public Builder withDebug(boolean enabled) {
            return enabled ? withoutEffect("withDebug(true)") : this;
        }

        /** Logs a warning: there is no container. */
        public Builder withImage(String image) {
            return withoutEffect("withImage(" + image + ")");
        }

        /** Logs a warning: there is no container. */
        public Builder withUser(String user) {
            return withoutEffect("withUser(" + user + ")");
        }

        /** Returns the extension. It starts nothing yet. */
        public EtcdClusterExtension build() {
            EmbeddedEtcd.Builder etcd = EmbeddedEtcd.builder()
                    .members(nodes)
                    .option("initial-cluster-token", Objects.requireNonNullElse(name, DEFAULT_NAME));
            for (int index = 0; index < nodes; index++) {
                String member = prefix + "etcd" + index;
                etcd.option(index, "name", member);
                if (ssl) {
                    etcd.option(index, "cert-file", resourceFile("ssl/cert/" + member + ".pem"));
                    etcd.option(index, "key-file", resourceFile("ssl/cert/" + member + "-key.pem"));
                }
            }
            return new EtcdClusterExtension(AnnotationFlags.addTo(etcd, arguments), name);
        }

        private Builder withoutEffect(String call) {
            LOG.warn("{} has no effect on an embedded etcd", call);
            return this;
        }

        private static String resourceFile(String resource) {
            URL url = Thread.currentThread().getContextClassLoader().getResource(resource);
            if (url == null || !url.getProtocol().equals("file")) {
                throw new IllegalStateException("withSsl(true) needs the file " + resource + " in the test resources");
            }
            return Path.of(URI.create(url.toString())).toString();
        }
    }
}
