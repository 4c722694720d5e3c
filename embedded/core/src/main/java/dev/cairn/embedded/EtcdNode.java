package dev.cairn.embedded;

import dev.cairn.client.Credentials;
import dev.cairn.client.EtcdClient;
import dev.cairn.clientcore.BlockingClient;
import dev.cairn.config.ServerConfig;
import dev.cairn.gotext.GoDuration;
import dev.cairn.logging.Loggers;
import dev.cairn.member.membership.Member;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * One durable member of an etcd cluster, inside an application. Each instance of the application runs one.
 *
 * <pre>{@code
 * try (var node = EtcdNode.builder().name("a").dataDirectory(dir).cluster(peers).start()) {
 *     node.ready().get();
 *     node.client().put("/config/limit", "10");
 *     try (var lock = node.client().lock("/jobs/report")) { ... }
 * }
 * }</pre>
 *
 * <p>Thread-safe. Listeners run on the pool of the {@link #client}, and may block. For tests, see {@link EmbeddedEtcd}.
 */
public final class EtcdNode implements AutoCloseable {
    private final ServerConfig config;
    private final NodeSupervisor supervisor;
    private final BlockingClient client;

    private EtcdNode(ServerConfig config, UnaryOperator<BlockingClient> login) {
        this.config = config;
        supervisor = new NodeSupervisor(config);
        client = login.apply(new BlockingClient(supervisor.connection));
    }

    /** Returns a builder. Only the data directory is required. */
    public static Builder builder() {
        return new Builder();
    }

    /**
     * Holds back what all members in this JVM log from now on, until the future completes, and for at most five
     * minutes. This is for a member that starts before the application has set its logging up. Up to 4,096 lines are
     * kept.
     */
    public static void holdLogsUntil(Future<?> ready) {
        Loggers.holdUntil(ready);
    }

    /** The name in etcd's list of members. */
    public String name() {
        return config.name();
    }

    /** Completes when the member has reached a quorum for the first time. Fails if it fails or is closed before. */
    public CompletableFuture<Void> ready() {
        return supervisor.ready.newFuture();
    }

    /** The client of this member. Its calls wait for {@link #ready}, within their timeout. */
    public EtcdClient client() {
        return client;
    }

    /**
     * Whether this member is the leader of Raft, as far as it knows. Two members can believe that for a moment, so work
     * that must have a single owner needs {@link EtcdClient#elect}. To learn whether this member is cut off, use
     * {@link EtcdClient#addQuorumListener}.
     */
    public boolean isLeader() {
        return supervisor.isLeader();
    }

    /** The leader of Raft, as far as this member knows. Does not block. */
    public Optional<ClusterMember> leader() {
        long leader =
                supervisor.running().map(run -> run.server().status().leader()).orElse(0L);
        return members().stream().filter(member -> member.id() == leader).findFirst();
    }

    /** All members, as far as this one knows. Does not block. */
    public List<ClusterMember> members() {
        return supervisor.latest().stream()
                .flatMap(run -> run.server().cluster().view().members().stream())
                .map(EtcdNode::describe)
                .toList();
    }

    private static ClusterMember describe(Member member) {
        return new ClusterMember(
                member.id(), member.name(), uris(member.peerUrls()), uris(member.clientUrls()), member.learner());
    }

    private static List<URI> uris(List<String> urls) {
        return urls.stream()
                .filter(url -> !MemberOptions.isNominal(url))
                .map(URI::create)
                .toList();
    }

    /** Passes {@link #isLeader} to the listener now, and when it differs. A slow listener skips to the latest state. */
    public void addLeadershipListener(Consumer<Boolean> listener) {
        supervisor.leadership.add(listener);
    }

    /** Removes a listener. A call that has begun may still run. */
    public void removeLeadershipListener(Consumer<Boolean> listener) {
        supervisor.leadership.remove(listener);
    }

    /**
     * Calls the listener once if the member stops for good, or has stopped: after a failed write to its disk, damage
     * that it cannot repair, its removal from the cluster, or an {@link OutOfMemoryError} on one of the node's threads.
     * The application keeps running, and should usually exit. After the failure, this thread calls the listener.
     */
    public void addFailureListener(Consumer<? super Throwable> listener) {
        supervisor.failure.newFuture().thenAccept(listener);
    }

    /** Passes each time series to the listener once: existing ones now, others when they come into use. */
    public void addMetricListener(Consumer<? super Metric> listener) {
        supervisor.metrics.addListener(listener);
    }

    /** Removes a listener. It is not called after this returns. */
    public void removeMetricListener(Consumer<? super Metric> listener) {
        supervisor.metrics.removeListener(listener);
    }

    /**
     * Adds a member that does not vote yet, and returns its ID. Start it with {@link Builder#join}. Then
     * {@link #promote} it, unless it is a {@linkplain Builder#replica replica}.
     *
     * @throws dev.cairn.client.EtcdException as the client's calls do
     */
    public long addLearner(URI peerUri) {
        if (config.listenPeerUrls().isEmpty()) {
            throw new IllegalStateException(name() + " has no peer port; start it with peerUri() or cluster()");
        }
        return client.admin().addLearner(List.of(peerUri.toString()));
    }

    /** Lets a learner vote. Waits within the client's timeout until it has caught up. */
    public void promote(long memberId) {
        client.admin().promote(memberId);
    }

    /** Removes a member from the cluster. If it runs, it stops and reports a failure. */
    public void removeMember(long memberId) {
        client.admin().removeMember(memberId);
    }

    /**
     * Saves a snapshot with every write that was acknowledged before this call, for {@link Builder#restore},
     * {@code etcdutl} or etcd. It replaces the file only once it is complete and synced.
     */
    public void snapshot(Path file) throws IOException, InterruptedException {
        client.admin().snapshot(file);
    }

    /**
     * Gives up the client's locks and leases, hands leadership over, and stops the member. It stays in its cluster, and
     * continues with the next start. Idempotent.
     */
    @Override
    public void close() {
        supervisor.close();
    }

    @Override
    public String toString() {
        return "EtcdNode " + name() + " in " + config.dataDir();
    }

    /** The settings of a member. Not thread-safe. Of two settings for the same flag, the later one counts. */
    public static final class Builder {
        private static final long MEMORY_BYTES_MIN = 32 << 20;

        private final Map<String, String> options = new LinkedHashMap<>(Map.of("name", "default"));
        private @Nullable Path dataDirectory;
        private long memoryBytes = 256 << 20;
        private UnaryOperator<BlockingClient> login = UnaryOperator.identity();

        private Builder() {}

        /** Sets the name, which is unique in the cluster. The default is {@code default}. */
        public Builder name(String name) {
            return option("name", name);
        }

        /**
         * Sets the member's own directory, which {@code etcd} and {@code etcdutl} can use too. This needs Linux or
         * macOS.
         */
        public Builder dataDirectory(Path directory) {
            dataDirectory = directory.toAbsolutePath();
            return this;
        }

        /**
         * Names the initial members of the cluster with their peer URIs, including this member. It listens at its own
         * URI; for a host name, on all addresses. Later starts take the other members from the data directory. Without
         * this or {@link #peerUri}, the member is alone and has no peer port.
         */
        public Builder cluster(Map<String, URI> peers) {
            return cluster(new TreeMap<>(peers)
                    .entrySet().stream()
                            .map(peer -> peer.getKey() + "=" + peer.getValue())
                            .collect(Collectors.joining(",")));
        }

        /** As {@link #cluster(Map)}, in the form {@code a=http://10.0.0.1:2380,b=http://10.0.0.2:2380}. */
        public Builder cluster(String peers) {
            return option(
                    "initial-cluster", peers.replaceAll("\\s*([,=])\\s*", "$1").strip());
        }

        /** As {@link #cluster(Map)}, for a cluster that has {@linkplain EtcdNode#addLearner added} this member. */
        public Builder join(Map<String, URI> peers) {
            return cluster(peers).option("initial-cluster-state", "existing");
        }

        /** Opens a peer port for a single member, so that others can join it later. */
        public Builder peerUri(URI uri) {
            return option("initial-advertise-peer-urls", uri.toString());
        }

        /** Opens a port for {@code etcdctl} and other clients, with health and metrics. By default there is none. */
        public Builder clientUri(URI uri) {
            return option("advertise-client-urls", uri.toString());
        }

        /** Sets the PEM files for {@code https} peer URIs. Peers must show a certificate of the authority. */
        public Builder peerTls(Path certificate, Path key, Path authority) {
            return tls("peer-", certificate, key, authority);
        }

        /** Sets the PEM files for an {@code https} client URI. Clients must show a certificate of the authority. */
        public Builder clientTls(Path certificate, Path key, Path authority) {
            return tls("", certificate, key, authority);
        }

        private Builder tls(String prefix, Path certificate, Path key, Path authority) {
            return option(prefix + "cert-file", certificate.toString())
                    .option(prefix + "key-file", key.toString())
                    .option(prefix + "trusted-ca-file", authority.toString())
                    .option(prefix + "client-cert-auth", "true");
        }

        /** Sets the user of the node's client, membership changes and snapshots, for when authentication is on. */
        public Builder user(String name, String password) {
            login = client -> client.as(name, password);
            return this;
        }

        /** Like {@link #user}, for a password that can change. The supplier is asked before each login. */
        public Builder credentials(Supplier<Credentials> credentials) {
            Objects.requireNonNull(credentials, "credentials");
            login = client -> client.as(credentials);
            return this;
        }

        /**
         * Sets the part of the heap by which the member sizes its queues and caches, as a process does by its whole
         * heap. The data is not on the heap. The default is 256 MiB, and the least 32 MiB.
         */
        public Builder memoryBudget(long bytes) {
            if (bytes < MEMORY_BYTES_MIN) {
                throw new IllegalArgumentException("the memory budget must be at least 32 MiB: " + bytes);
            }
            memoryBytes = bytes;
            return this;
        }

        /** Sets the size of the store at which writes are refused. The default is 2 GiB. */
        public Builder quota(long bytes) {
            return option("quota-backend-bytes", Long.toString(bytes));
        }

        /** Sets how long old revisions are kept. The default is an hour; zero keeps all. */
        public Builder history(Duration retention) {
            return option("auto-compaction-retention", GoDuration.format(retention));
        }

        /** Lets a member whose directory is damaged replace itself, with the data of the others. */
        public Builder autoRepair(boolean enabled) {
            return option("auto-repair", Boolean.toString(enabled));
        }

        /**
         * With {@link #autoRepair}, lets a member whose directory is empty replace itself too. Use it only if the
         * application cannot start without its volume, as with a PersistentVolumeClaim in Kubernetes.
         */
        public Builder repairEmptyDataDir(boolean enabled) {
            return option("repair-empty-data-dir", Boolean.toString(enabled));
        }

        /** Lets a learner serve all calls of its clients, so that an instance has the data without voting. */
        public Builder replica(boolean enabled) {
            return option("replica", Boolean.toString(enabled));
        }

        /**
         * Sets any of etcd's flags, except those for logging.
         *
         * @param name without dashes, such as {@code election-timeout}
         */
        public Builder option(String name, String value) {
            options.put(MemberOptions.checkedName(name), Objects.requireNonNull(value, "value"));
            return this;
        }

        /**
         * Creates the data directory from a snapshot, now. The directory must be empty. Restore the same snapshot for
         * every member of the {@link #cluster(Map)}, then start them. Revisions continue at least a billion higher, so
         * that fencing tokens keep growing and watches start over. They also rise with the date, so a second restore
         * goes above the first.
         *
         * @throws EmbeddedEtcdException if that fails
         */
        public Builder restore(Path snapshot) throws InterruptedException {
            return restoreAt(snapshot, Optional.empty());
        }

        /**
         * Like {@link #restore(Path)}, but revisions rise with this date instead of the clock.
         * Take the present time once, and give it to every member. Members with different dates form no
         * cluster.
         *
         * @throws EmbeddedEtcdException if that fails
         */
        public Builder restore(Path snapshot, Instant date) throws InterruptedException {
            return restoreAt(snapshot, Optional.of(date));
        }

        private Builder restoreAt(Path snapshot, Optional<Instant> date) throws InterruptedException {
            ServerConfig config = config();
            DirectoryClaim claim = new DirectoryClaim(config.dataDir());
            try (claim) {
                NodeSettings.restore(config, snapshot, date);
            }
            return this;
        }

        /**
         * Opens the ports and the data directory. It does not wait for other members; {@link EtcdNode#ready} does.
         * A start that takes more than ten seconds, for example to apply a long log, goes on in the background.
         *
         * @throws EmbeddedEtcdException if the start fails; nothing keeps running then
         */
        public EtcdNode start() {
            EtcdNode node = new EtcdNode(config(), login);
            node.supervisor.start();
            return node;
        }

        private ServerConfig config() {
            Platform.checkLogging();
            if (dataDirectory == null) {
                throw new EmbeddedEtcdException("a node needs dataDirectory(); for data in memory, use EmbeddedEtcd");
            }
            return NodeSettings.config(
                    options,
                    dataDirectory,
                    Math.min(memoryBytes, Runtime.getRuntime().maxMemory()));
        }
    }
}
