package dev.cairn.remote;

import com.google.protobuf.ByteString;
import dev.cairn.client.EtcdClient;
import dev.cairn.client.Keys;
import dev.cairn.clientcore.BlockingClient;
import dev.cairn.clientcore.engine.Connection;
import dev.cairn.clientcore.port.Backoff;
import dev.cairn.clientcore.port.Endpoint;
import dev.cairn.clientcore.port.EndpointChooser;
import dev.cairn.crypto.tls.ApplicationTls;
import dev.cairn.proto.Namespace;
import dev.cairn.proto.etcdserverpb.Member;
import dev.cairn.proto.etcdserverpb.ResponseHeader;
import dev.cairn.remote.Probe.Health;
import dev.cairn.remote.TransportState.Event;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a client connected to a member that serves. The client stays with its member for as long as that passes the
 * {@linkplain Probe probes}. When one fails, a {@link Search} begins, and the client moves as soon as another member
 * does better. If its own member recovers first, nothing has happened.
 * {@link TransportState} has the transitions.
 *
 * <p>The methods of {@link EndpointChooser} are for any thread. The state is confined to {@code etcd-io}.
 */
public final class RemoteCluster implements EndpointChooser {
    private static final Logger LOG = LoggerFactory.getLogger(RemoteCluster.class);

    private static final String UNANSWERED =
            "no answer to the connection yet; check the firewall, and whether the member is frozen";

    /** This limit bounds the number of endpoints that are learnt from the cluster. */
    private static final int ADVERTISED_MAX = 64;

    /** The member pays for each check of a wrong password, so the pause between the probes' logins doubles. */
    private static final long LOGIN_PAUSE_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(500);

    private static final long LOGIN_PAUSE_NANOS_MAX = TimeUnit.SECONDS.toNanos(8);

    /**
     * @param tls is asked before each connection with TLS, and may block
     * @param followsMembers whether the URLs that the voting members advertise are used too
     * @param clusterId the only cluster that may be used; 0 for none
     */
    public record Settings(
            List<MemberUrl> endpoints,
            Supplier<SSLContext> tls,
            String keyPrefix,
            boolean followsMembers,
            long clusterId) {}

    private final Settings settings;
    private final Network network;
    private final KeyPrefix prefix;
    private final ClusterIdentity identity;
    private final Events events = new Events();
    private final Connection connection;
    private final AtomicBoolean closed = new AtomicBoolean();

    /** The latest problem of each endpoint. */
    private final Map<MemberUrl, String> problems = new ConcurrentHashMap<>();

    // The state says whether there is a member, and whether there is a search.
    private TransportState state = TransportState.SEARCHING;
    private volatile @Nullable Probe member;
    private @Nullable Search search;

    // These fields are reset when the cluster is replaced.
    private ClusterState cluster = new ClusterState(this::followRollback);
    private EndpointProbe survey;
    private volatile List<MemberUrl> urls;

    private Runnable login = () -> {};
    private long loginNanos;
    private long loginPauseNanos;
    private boolean troubled;
    private int losses;

    RemoteCluster(Settings settings, Network network, Function<EndpointChooser, Connection> engine) {
        this.settings = settings;
        this.network = network;
        this.urls = settings.endpoints();
        this.prefix = new KeyPrefix(new Namespace(ByteString.copyFrom(Keys.bytes(settings.keyPrefix()))));
        this.identity = new ClusterIdentity(settings.endpoints(), settings.clusterId());
        this.survey = new EndpointProbe(network, events, identity);
        this.loginNanos = network.nanoTime();
        this.connection = engine.apply(this);
    }

    /**
     * @param tlsServerName the name in all certificates; null for the host of each endpoint
     * @param setup gives the client its user and its times
     */
    public static EtcdClient connect(
            Settings settings, @Nullable String tlsServerName, UnaryOperator<BlockingClient> setup) {
        long heapBytes = Runtime.getRuntime().maxMemory();
        Network network =
                new SocketNetwork(new Dialer(settings.tls(), tlsServerName, MemberConnection.RESPONSE_BYTES_MAX));
        Function<EndpointChooser, Connection> engine =
                endpoints -> new Connection(endpoints, true, heapBytes, System::nanoTime, failure -> {});
        return new RemoteCluster(settings, network, engine).start(setup);
    }

    BlockingClient start(UnaryOperator<BlockingClient> setup) {
        BlockingClient client = setup.apply(new BlockingClient(connection));
        network.execute(() -> {
            login = client::refreshLogin;
            beginSearch(null);
        });
        return client.asOwner();
    }

    @Override
    public Optional<Endpoint> current() {
        Probe used = member;
        return used == null ? Optional.empty() : Optional.of(used.link);
    }

    @Override
    public String obstacle() {
        return urls.stream()
                .map(url -> url + ": " + problems.getOrDefault(url, UNANSWERED))
                .collect(Collectors.joining(". ", "no member can be reached. ", ""));
    }

    @Override
    public boolean isRemote() {
        return true;
    }

    @Override
    public long backoffNanos(int failures) {
        return Backoff.nanosAfter(failures, network.random());
    }

    /** Makes the transition, and ends or begins the work that the next state demands. */
    private void step(Event event) {
        state = state.after(event);
        Probe own = member;
        if (!state.hasMember() && own != null) {
            member = null;
            own.stop(state == TransportState.CLOSED ? "the client is closed" : own.problem());
        }
        if (state.hasSearch() && search == null) {
            beginSearch(own == null ? null : own.link.url);
        } else if (!state.hasSearch() && search != null) {
            search.end();
            search = null;
        }
        if (state == TransportState.SERVED) {
            served(Objects.requireNonNull(own).link.url);
        }
    }

    /** The order is random, which spreads a fleet of clients over the members. */
    private void beginSearch(@Nullable MemberUrl last) {
        List<MemberUrl> order = new ArrayList<>(urls);
        Collections.shuffle(order, network.random());
        if (last != null && order.remove(last)) {
            // A new connection to the same URL helps if only the old one is dead, or a load balancer is behind it.
            order.add(last);
        }
        search = new Search(network, events, identity, order, losses, /* afterLoss= */ last != null);
        search.start();
    }

    private void served(MemberUrl url) {
        losses = 0;
        identity.served();
        survey.runIfDue();
        if (troubled) {
            troubled = false;
            connection.notifyListener(() -> LOG.info("{} serves this client", url));
        }
    }

    private void reviewMember(Probe own) {
        switch (own.health()) {
            case SERVING -> step(Event.MEMBER_SERVES);
            case REFUSING -> step(Event.MEMBER_REFUSES);
            case SILENT -> step(Event.MEMBER_SILENT);
            case LOST -> {
                losses++;
                warnOnce(own.link.url, own.problem());
                step(Event.MEMBER_LOST);
                runningSearch().answering().ifPresent(this::reviewCandidate);
            }
            case CONNECTING, GREETED -> throw new IllegalStateException("a member cannot become " + own.health());
        }
    }

    private Search runningSearch() {
        return Objects.requireNonNull(search, "the search");
    }

    private void reviewCandidate(Probe candidate) {
        switch (candidate.health()) {
            case GREETED -> moveIfBetter(candidate, Event.CANDIDATE_GREETS);
            case SERVING -> moveIfBetter(candidate, Event.CANDIDATE_SERVES);
            case REFUSING -> {
                runningSearch().tryNext();
                moveIfBetter(candidate, Event.CANDIDATE_REFUSES);
            }
            case CONNECTING, SILENT, LOST -> {
                runningSearch().tryNext();
                followSuccessor();
            }
        }
    }

    private void moveIfBetter(Probe candidate, Event event) {
        if (state.after(event) == state) {
            return;
        }
        Probe before = member;
        member = candidate;
        runningSearch().release(candidate);
        if (before != null) {
            warnOnce(before.link.url, before.problem());
            before.stop(before.problem());
        }
        step(event);
    }

    private void followSuccessor() {
        String former = Long.toHexString(identity.id());
        if (!identity.adoptSuccessor(cluster.revision())) {
            return;
        }
        reset("cluster " + Long.toHexString(identity.id()) + " has replaced " + former);
    }

    /**
     * A restore that keeps the ID uses the lost revisions again, so no watch or cache may resume. Any thread may call
     * this.
     */
    private void followRollback(ClusterState rolledBack) {
        network.execute(() -> {
            if (rolledBack == cluster && state != TransportState.CLOSED) {
                reset("the cluster has gone back from revision " + cluster.revision() + ", as after a restore");
            }
        });
    }

    private void reset(String why) {
        connection.notifyListener(
                () -> LOG.warn("{}; this client's locks and leases are lost, and its watches end", why));
        step(Event.CLUSTER_REPLACED);
        survey.end();
        survey = new EndpointProbe(network, events, identity);
        cluster = new ClusterState(this::followRollback);
        urls = settings.endpoints();
        problems.clear();
        losses = 0;
        connection.leaveCluster(() -> network.execute(() -> step(Event.ENGINE_RESET)));
    }

    /** Logs on a callback thread, because an appender may block. */
    private void warnOnce(MemberUrl url, String problem) {
        if (!troubled) {
            troubled = true;
            connection.notifyListener(() -> LOG.warn("looking for another member than {}: {}", url, problem));
        }
    }

    /** An endpoint that was given with TLS is never replaced by one without. The given endpoints always stay. */
    private void follow(List<Member> members) {
        boolean secure = settings.endpoints().stream().anyMatch(MemberUrl::secure);
        Stream<MemberUrl> advertised = members.stream()
                .filter(each -> !each.getIsLearner())
                .flatMap(each -> each.getClientURLsList().stream())
                .flatMap(RemoteCluster::parsed)
                .filter(url -> url.secure() == secure)
                .limit(ADVERTISED_MAX);
        urls = Stream.concat(settings.endpoints().stream(), advertised)
                .distinct()
                .toList();
        problems.keySet().retainAll(urls);
    }

    private static Stream<MemberUrl> parsed(String advertised) {
        try {
            return Stream.of(MemberUrl.parse(advertised, false));
        } catch (IllegalArgumentException e) {
            // A member may also advertise a Unix socket.
            return Stream.empty();
        }
    }

    @Override
    public void close() {
        if (closed.compareAndSet(false, true)) {
            network.close(() -> {
                survey.end();
                step(Event.CLOSE);
            });
        }
    }

    private final class Events implements Probe.Listener, Probe.Factory {
        @Override
        public void resolve(MemberUrl url, Consumer<Dialer.Route> then) {
            network.prepare(url, route -> {
                identity.resolved(url, route.addresses());
                if (route.addresses().isEmpty() && state.hasSearch()) {
                    onProblem(url, route.problem());
                }
                then.accept(route);
            });
        }

        @Override
        public Probe connect(MemberUrl url, Dialer.Route route, InetSocketAddress address) {
            MemberConnection link =
                    new MemberConnection(url, network.open(url, route, address), network, cluster, prefix);
            Probe probe = new Probe(link, address, network, cluster, this);
            probe.start();
            return probe;
        }

        @Override
        public Optional<String> onGreeting(Probe probe, ResponseHeader header) {
            Optional<String> refusal = identity.greeted(probe.link.url, probe.address, header);
            return survey.owns(probe) ? Optional.of("the survey has its answer") : refusal;
        }

        @Override
        public void onUnreachable(Probe probe) {
            identity.unreachable(probe.link.url, probe.address);
        }

        private void onProblem(MemberUrl url, String problem) {
            // Watches and elections never time out, so without this line they would wait in silence.
            if (!problem.equals(problems.put(url, problem)) && member == null) {
                troubled = true;
                connection.notifyListener(() -> LOG.warn("cannot use {}: {}", url, problem));
            }
        }

        @Override
        public void onResult(Probe probe) {
            if (survey.forget(probe)) {
                return;
            }
            if (probe.problem().isEmpty()) {
                problems.remove(probe.link.url);
            } else {
                onProblem(probe.link.url, probe.problem() + hintFor(probe));
            }
            if (probe == member) {
                reviewMember(probe);
            } else {
                reviewCandidate(probe);
            }
        }

        private String hintFor(Probe probe) {
            return probe.health() == Health.LOST
                            && probe.link.url.secure()
                            && settings.tls() instanceof ApplicationTls files
                    ? files.invalidDates().map(text -> ". " + text).orElse("")
                    : "";
        }

        @Override
        public void onMembers(List<Member> members) {
            loginPauseNanos = 0;
            if (settings.followsMembers()) {
                follow(members);
            }
        }

        @Override
        public void onLoginDue() {
            if (network.nanoTime() - loginNanos >= loginPauseNanos) {
                loginNanos = network.nanoTime();
                loginPauseNanos = Math.clamp(2 * loginPauseNanos, LOGIN_PAUSE_NANOS_MIN, LOGIN_PAUSE_NANOS_MAX);
                login.run();
            }
        }

        /**
         * A simple token names an index of the log, and etcd holds its calls until it has applied that index. After a
         * restore that keeps the cluster's ID, that may never happen.
         */
        @Override
        public void onUnanswered(Probe probe, String token) {
            if (probe == member && !token.isEmpty()) {
                cluster.forgetToken(token);
                connection.forgetTokens();
            }
        }
    }
}
