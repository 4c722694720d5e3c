package dev.cairn.remote;

import com.google.protobuf.ByteString;
import dev.cairn.client.EtcdClient;
import dev.cairn.client.Keys;
import dev.cairn.clientcore.BlockingClient;
import dev.cairn.clientcore.Connection;
import dev.cairn.clientcore.port.Endpoint;
import dev.cairn.clientcore.port.Endpoints;
import dev.cairn.proto.Namespace;
import dev.cairn.proto.etcdserverpb.Member;
import dev.cairn.remote.Probe.Health;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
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
 *
 * <table>
 *   <caption>When the client moves to a candidate</caption>
 *   <tr><th>its member</th><th>the candidate must be</th></tr>
 *   <tr><td>none, or lost</td><td>of the right cluster</td></tr>
 *   <tr><td>silent</td><td>serving, or refusing: serializable reads need no quorum</td></tr>
 *   <tr><td>refusing</td><td>serving</td></tr>
 * </table>
 *
 * <p>The methods of {@link Endpoints} are for any thread. The state is confined to {@code etcd-io}.
 */
public final class RemoteCluster implements Endpoints {
    private static final Logger LOG = LoggerFactory.getLogger(RemoteCluster.class);

    private static final String UNANSWERED =
            "no answer to the connection yet; check the firewall, and whether the member is frozen";

    /** Bounds the endpoints that are learnt from the cluster. */
    private static final int ADVERTISED_MAX = 64;

    /**
     * @param tls is asked before each connection with TLS, and may block
     * @param followsMembers whether the URLs that the voting members advertise are used too
     */
    public record Settings(
            List<MemberUrl> endpoints, Supplier<SSLContext> tls, String keyPrefix, boolean followsMembers) {}

    private final Settings settings;
    private final Dialer dialer;
    private final KeyPrefix prefix;
    private final ClusterState cluster = new ClusterState();
    private final Events events = new Events();
    private final Connection connection;
    private final AtomicBoolean closed = new AtomicBoolean();

    /** The latest problem of each endpoint. */
    private final Map<MemberUrl, String> problems = new ConcurrentHashMap<>();

    private volatile @Nullable Probe member;
    private volatile List<MemberUrl> urls;
    private @Nullable Search search;
    private Runnable login = () -> {};
    private boolean loginRequested;
    private boolean troubled;
    private int losses;

    private RemoteCluster(Settings settings) {
        this.settings = settings;
        this.urls = settings.endpoints();
        this.prefix = new KeyPrefix(new Namespace(ByteString.copyFrom(Keys.bytes(settings.keyPrefix()))));
        long heapBytes = Runtime.getRuntime().maxMemory();
        this.dialer = new Dialer(settings.tls(), heapBytes / 4);
        this.connection = new Connection(this, true, heapBytes, System::nanoTime, failure -> {});
    }

    /** @param setup gives the client its user and its times */
    public static EtcdClient connect(Settings settings, UnaryOperator<BlockingClient> setup) {
        RemoteCluster remote = new RemoteCluster(settings);
        BlockingClient client = setup.apply(new BlockingClient(remote.connection));
        remote.dialer.loop.execute(() -> {
            remote.login = client::refreshLogin;
            remote.beginSearch(null);
        });
        return client;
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

    /** The order is random, which spreads a fleet of clients over the members. */
    private void beginSearch(@Nullable MemberUrl last) {
        List<MemberUrl> order = new ArrayList<>(urls);
        Collections.shuffle(order);
        if (last != null && order.remove(last)) {
            // A new connection to the same URL helps if only the old one is dead, or a load balancer is behind it.
            order.add(last);
        }
        search = new Search(dialer, order, losses, events);
        search.start();
    }

    private void endSearch(@Nullable Probe kept) {
        if (search != null) {
            search.end(kept);
            search = null;
        }
    }

    private void reviewMember(Probe own) {
        switch (own.health()) {
            case SERVING -> {
                losses = 0;
                endSearch(own);
                if (troubled) {
                    troubled = false;
                    connection.notifyListener(() -> LOG.info("{} serves this client", own.link.url));
                }
            }
            case LOST -> {
                member = null;
                losses++;
                warnOnce(own.link.url, own.problem());
                if (search == null) {
                    beginSearch(own.link.url);
                } else {
                    search.answering().ifPresent(this::moveTo);
                }
            }
            case REFUSING, SILENT -> {
                if (search == null) {
                    beginSearch(own.link.url);
                }
            }
            case CONNECTING, GREETED -> {}
        }
    }

    private void reviewCandidate(Probe candidate, Search running) {
        Probe own = member;
        boolean better = switch (candidate.health()) {
            case SERVING -> true;
            case GREETED -> own == null;
            case REFUSING -> own == null || own.health() == Health.SILENT;
            case CONNECTING, SILENT, LOST -> false;
        };
        if (better) {
            moveTo(candidate);
        } else if (candidate.health() != Health.GREETED) {
            running.tryNext();
        }
    }

    private void moveTo(Probe next) {
        Probe before = member;
        member = next;
        endSearch(next);
        if (before != null) {
            warnOnce(before.link.url, before.problem());
            before.stop(before.problem());
        }
        reviewMember(next);
    }

    /** Logs on a callback thread, because an appender may block. */
    private void warnOnce(MemberUrl url, String problem) {
        if (!troubled) {
            troubled = true;
            connection.notifyListener(() -> LOG.warn("looking for another member than {}: {}", url, problem));
        }
    }

    /** An endpoint that was given with TLS is never replaced by one without. The given ones always stay. */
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
            dialer.close(() -> {
                Probe own = member;
                endSearch(null);
                if (own != null) {
                    own.stop("the client is closed");
                }
            });
        }
    }

    private final class Events implements Probe.Listener, Search.Listener {
        @Override
        public Probe connect(MemberUrl url, InetSocketAddress address, @Nullable SSLContext tls) {
            Link link = new Link(url, dialer.open(url, address, tls), cluster, prefix);
            return new Probe(link, address, dialer.loop, cluster, this);
        }

        @Override
        public void onProblem(MemberUrl url, String problem) {
            // Watches and elections never time out, so without this line they would wait in silence.
            if (!problem.equals(problems.put(url, problem)) && member == null) {
                troubled = true;
                connection.notifyListener(() -> LOG.warn("cannot use {}: {}", url, problem));
            }
        }

        @Override
        public void onResult(Probe probe) {
            if (probe.problem().isEmpty()) {
                problems.remove(probe.link.url);
            } else {
                onProblem(probe.link.url, probe.problem() + hintFor(probe));
            }
            if (probe == member) {
                reviewMember(probe);
            } else if (search != null) {
                reviewCandidate(probe, search);
            }
        }

        private String hintFor(Probe probe) {
            return probe.health() == Health.LOST && probe.link.url.secure() && settings.tls() instanceof PemFiles files
                    ? files.invalidDates().map(text -> ". " + text).orElse("")
                    : "";
        }

        @Override
        public void onMembers(List<Member> members) {
            loginRequested = false;
            if (settings.followsMembers()) {
                follow(members);
            }
        }

        /** Once until a probe succeeds, because the member pays for each check of a wrong password. */
        @Override
        public void onLoginDue() {
            if (!loginRequested) {
                loginRequested = true;
                login.run();
            }
        }
    }
}
