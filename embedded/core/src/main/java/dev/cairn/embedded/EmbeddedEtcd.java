package dev.cairn.embedded;

import dev.cairn.client.EtcdClient;
import dev.cairn.clientcore.BlockingClient;
import io.grpc.MethodDescriptor;
import io.grpc.ServerInterceptor;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * An etcd cluster of one or more members in this JVM, for tests. Any etcd client can connect to it. For a member of an
 * application, see {@link EtcdNode}.
 *
 * <pre>{@code
 * try (var etcd = EmbeddedEtcd.start();
 *         var client = Client.builder().endpoints(etcd.clientUri()).build()) {
 *     client.getKVClient().put(key, value).get();
 * }
 * }</pre>
 *
 * <p>Thread-safe. Methods that change the cluster run one at a time and return after the change has taken effect. They
 * throw {@link EmbeddedEtcdException} if that takes longer than the {@linkplain Builder#timeout timeout}, and
 * {@link IllegalStateException} after {@link #close}.
 */
public class EmbeddedEtcd implements AutoCloseable {
    private final LocalCluster cluster;
    private final EtcdClock clock;
    private final long seed;

    /** Guarded by the cluster's lock. */
    private SplittableRandom faults;

    /** Starts a cluster, as {@link Builder#start} does. For the libraries that adapt it to test frameworks. */
    protected EmbeddedEtcd(Builder builder) {
        Platform.checkLogging();
        BuilderSettings settings = builder.settings();
        cluster = LocalCluster.start(settings);
        clock = new EtcdClock(cluster);
        seed = settings.seed();
        faults = new SplittableRandom(seed);
    }

    /** Starts one member that keeps its data in memory and listens on a free loopback port. */
    public static EmbeddedEtcd start() {
        return builder().start();
    }

    /** Returns a builder with the settings of {@link #start()}. */
    public static Builder builder() {
        return new Builder();
    }

    /** The address of the first member for clients, such as {@code http://127.0.0.1:43117}. */
    public URI clientUri() {
        return member(0).clientUri();
    }

    /** The addresses of all members for clients, whether they run or not. */
    public List<URI> clientUris() {
        return members().stream().map(EtcdMember::clientUri).toList();
    }

    /** A client in this JVM. Each call goes to the first member that has a leader. */
    public EtcdClient client() {
        return new BlockingClient(cluster.connection());
    }

    /** All members, whether they run or not. */
    public List<EtcdMember> members() {
        return cluster.members();
    }

    /** The member with this index, counted from 0. */
    public EtcdMember member(int index) {
        return members().get(index);
    }

    /**
     * Returns the leader, after an election if one is due.
     *
     * @throws EmbeddedEtcdException if no majority of the members can reach each other, or if the leader is not one of
     *     the {@link #members}
     */
    public EtcdMember leader() {
        return cluster.call(cluster::awaitLocalLeader)
                .orElseThrow(() -> new EmbeddedEtcdException(
                        "the leader is not a member of this EmbeddedEtcd; see EtcdMember.isLeader()"));
    }

    /** The running members other than the {@link #leader}. */
    public List<EtcdMember> followers() {
        EtcdMember leader = cluster.call(cluster::awaitLocalLeader).orElse(null);
        return members().stream()
                .filter(member -> member != leader && member.isRunning())
                .toList();
    }

    /** The clock by which leases and tokens expire. */
    public EtcdClock clock() {
        return clock;
    }

    /** The seed that was {@linkplain Builder#seed given} or drawn. */
    public long seed() {
        return seed;
    }

    /** Cuts the link between two members, in both directions, until {@link #heal}. Clients still reach both. */
    public void partition(EtcdMember one, EtcdMember other) {
        if (one == other || !members().contains(one) || !members().contains(other)) {
            throw new IllegalArgumentException("expected two different members of this cluster: " + one + ", " + other);
        }
        cluster.run(() -> cluster.network().partition(one, other));
    }

    /** Cuts the links between this member and all others until {@link #heal}. */
    public void isolate(EtcdMember member) {
        cluster.run(
                () -> members().stream().filter(other -> other != member).forEach(other -> partition(member, other)));
    }

    /**
     * Kills, pauses or isolates one member. The sequence of faults depends only on the {@link #seed}. Faults add up
     * until {@link #heal}.
     */
    public Fault injectFault() {
        return cluster.call(() -> {
            List<Fault.Kind> kinds =
                    members().size() == 1 ? List.of(Fault.Kind.KILL, Fault.Kind.PAUSE) : List.of(Fault.Kind.values());
            Fault fault = new Fault(
                    kinds.get(faults.nextInt(kinds.size())),
                    member(faults.nextInt(members().size())));
            switch (fault.kind()) {
                case KILL -> fault.member().kill();
                case PAUSE -> fault.member().pause();
                case ISOLATE -> isolate(fault.member());
            }
            return fault;
        });
    }

    /**
     * Refuses the next call of this method, from any client to any member. Each plan hits one call.
     *
     * @param method as in etcd's API, such as {@code Put}, {@code Range}, {@code Txn} or {@code LeaseGrant}
     */
    public void failNext(String method, CallError error) {
        plan(method, false, new CallFaults.Refusal(error));
    }

    /** Holds the next request of this method back before it is served. Not for streams. */
    public void delayNext(String method, Duration delay) {
        plan(method, true, new CallFaults.Delay(delay));
    }

    /** Serves the next request of this method, but answers it with {@link CallError#TIMEOUT}. Not for streams. */
    public void loseNextResponse(String method) {
        plan(method, true, new CallFaults.LostResponse());
    }

    private void plan(String method, boolean unaryOnly, ServerInterceptor fault) {
        cluster.run(() -> {
            List<String> known = member(0).server().services().stream()
                    .flatMap(service -> service.getServiceDescriptor().getMethods().stream())
                    .filter(each -> !unaryOnly || each.getType() == MethodDescriptor.MethodType.UNARY)
                    .map(each -> String.valueOf(each.getBareMethodName()))
                    .sorted()
                    .toList();
            if (!known.contains(method)) {
                throw new IllegalArgumentException("expected one of " + known + ": " + method);
            }
            cluster.callFaults().plan(method, fault);
        });
    }

    /** Ends all open watch streams with {@code UNAVAILABLE}, so that their clients have to resume. */
    public void dropWatches() {
        cluster.run(cluster.callFaults()::dropWatches);
    }

    /** Ends all faults, also the planned ones, and waits until all members run and are up to date. */
    public void heal() {
        cluster.run(() -> {
            cluster.heal();
            cluster.settle();
        });
    }

    /** Discards the history before the current revision, and returns that revision. */
    public long compact() {
        return cluster.administer(Administration::compact);
    }

    /** Raises the NOSPACE alarm, as a full store does: puts and lease grants fail until {@link #clearAlarms}. */
    public void raiseNoSpace() {
        cluster.change(Administration::raiseNoSpace);
    }

    /** Disarms all alarms. */
    public void clearAlarms() {
        cluster.change(Administration::clearAlarms);
    }

    /**
     * Prepares the cluster for the next test: {@linkplain #heal heals} it, turns authentication off, and removes all
     * keys, history, leases, users, roles, quotas and alarms. It ends the watches and locks of {@link #client}.
     * Addresses and connections stay valid. Revisions keep counting, because clients rely on that.
     *
     * @throws EmbeddedEtcdException if the cluster has other members than those that were started here
     */
    public void reset() {
        cluster.run(() -> {
            cluster.checkMembership();
            cluster.heal();
            cluster.connections().forEach(each -> each.reset(LocalCluster.REVOCATION_LIMIT));
            cluster.change(Administration::removeEverything);
            cluster.checkMembership();
            members().forEach(member -> member.server().store().flusher().finishCompactions());
            faults = new SplittableRandom(seed);
        });
    }

    /** Stops all members and releases their threads, ports and files. A data directory is kept. Idempotent. */
    @Override
    public void close() {
        cluster.close();
    }

    @Override
    public String toString() {
        return "EmbeddedEtcd" + clientUris() + " with seed " + seed;
    }

    /** The settings of a cluster. Not thread-safe. One builder can start any number of clusters. */
    public static final class Builder {
        private final Map<String, String> options = new LinkedHashMap<>();
        private final Map<Integer, Map<String, String>> memberOptions = new HashMap<>();
        private int members = 1;
        private @Nullable Path dataDirectory;
        private @Nullable Long seed;
        private @Nullable Duration timeout;

        private Builder() {}

        /** Sets the number of members. They are named {@code etcd0}, {@code etcd1} and so on. The default is 1. */
        public Builder members(int count) {
            if (count < 1) {
                throw new IllegalArgumentException("members must be at least 1: " + count);
            }
            members = count;
            return this;
        }

        /**
         * Keeps the data durably on disk, in one subdirectory for each member, and continues with what is there. This
         * needs Linux or macOS.
         */
        public Builder dataDirectory(Path directory) {
            dataDirectory = directory.toAbsolutePath();
            return this;
        }

        /**
         * Sets one of etcd's flags for all members. Options for certificates turn TLS on. Options for logging are
         * refused at the start, because members log through the application's SLF4J.
         *
         * @param name without dashes, such as {@code quota-backend-bytes}
         */
        public Builder option(String name, String value) {
            options.put(MemberOptions.checkedName(name), Objects.requireNonNull(value, "value"));
            return this;
        }

        /** Sets a flag for the member with this index. It takes precedence over the one for all members. */
        public Builder option(int member, String name, String value) {
            memberOptions
                    .computeIfAbsent(member, index -> new LinkedHashMap<>())
                    .put(MemberOptions.checkedName(name), Objects.requireNonNull(value, "value"));
            return this;
        }

        /**
         * Sets the seed for the first leader, the election timeouts and {@link EmbeddedEtcd#injectFault}. The default
         * is random. It does not decide how threads interleave.
         */
        public Builder seed(long value) {
            seed = value;
            return this;
        }

        /** Sets how long to wait for the start, an election or a change. The default is 30 seconds. */
        public Builder timeout(Duration limit) {
            if (limit.isNegative() || limit.isZero()) {
                throw new IllegalArgumentException("timeout must be positive: " + limit);
            }
            timeout = limit;
            return this;
        }

        /**
         * Starts the members and returns when all of them serve clients. A member whose peers are elsewhere
         * and have not come after 30 seconds goes on waiting in the background, unless a {@link #timeout} was set.
         *
         * @throws EmbeddedEtcdException if that fails; nothing keeps running then
         */
        public EmbeddedEtcd start() {
            return new EmbeddedEtcd(this);
        }

        private BuilderSettings settings() {
            for (int index : memberOptions.keySet()) {
                if (index < 0 || index >= members) {
                    throw new EmbeddedEtcdException(
                            "option for member " + index + ", but the members are 0 to " + (members - 1));
                }
            }
            List<Map<String, String>> merged = new ArrayList<>();
            for (int index = 0; index < members; index++) {
                Map<String, String> own = new LinkedHashMap<>(Map.of("name", "etcd" + index));
                own.putAll(options);
                own.putAll(memberOptions.getOrDefault(index, Map.of()));
                merged.add(own);
            }
            return new BuilderSettings(
                    merged,
                    dataDirectory,
                    seed == null ? ThreadLocalRandom.current().nextLong() : seed,
                    timeout);
        }
    }
}
