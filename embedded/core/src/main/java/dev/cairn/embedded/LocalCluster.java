package dev.cairn.embedded;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cairn.clientcore.engine.Connection;
import dev.cairn.clientcore.port.Endpoint;
import dev.cairn.config.EtcdUrl;
import dev.cairn.logging.Loggers;
import dev.cairn.member.loop.StatusBoard;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.RaftGroup;
import dev.cairn.peers.PeerRoutes;
import dev.cairn.virtual.VirtualClock;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The members of one {@link EmbeddedEtcd} with their network and clock, and the waits for their agreement. Changes and
 * waits run inside {@link #run} or {@link #call}, which hold the cluster's lock.
 */
final class LocalCluster {
    private static final Logger LOG = LoggerFactory.getLogger(LocalCluster.class);

    /** Short, because tests often end without a quorum. */
    static final Duration REVOCATION_LIMIT = Duration.ofSeconds(1);

    /** Long enough for an election that is under way, which another campaign would disturb. */
    private static final long CAMPAIGN_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(300);

    private final BuilderSettings settings;
    private final List<EtcdMember> members = new CopyOnWriteArrayList<>();
    private final LocalNetwork network = new LocalNetwork();
    private final VirtualClock clock = new VirtualClock(System::nanoTime, 1, 0);
    private final @Nullable DirectoryClaim claim;
    private final SplittableRandom random;
    private final int firstLeader;
    private final Object lock = new Object();
    private final CallFaults callFaults = new CallFaults();
    private final Connection connection;

    @GuardedBy("lock")
    private boolean closed;

    /** Set before the lock is taken for closing. It ends the wait of the lock's holder. */
    private volatile boolean closing;

    private LocalCluster(BuilderSettings settings) {
        this.settings = settings;
        this.random = new SplittableRandom(settings.seed()).split();
        this.firstLeader = random.nextInt(settings.options().size());
        Path directory = settings.dataDirectory();
        this.claim = directory == null ? null : new DirectoryClaim(directory);
        this.connection = new Connection(
                this::port, settings.options().size() > 1, settings.heapBytes(), System::nanoTime, failure -> {});
    }

    static LocalCluster start(BuilderSettings settings) {
        LocalCluster cluster = new LocalCluster(settings);
        try {
            cluster.run(cluster::startMembers);
            return cluster;
        } catch (RuntimeException | Error e) {
            cluster.close();
            throw e;
        }
    }

    private void startMembers() {
        for (int index = 0; index < settings.options().size(); index++) {
            members.add(new EtcdMember(this, settings, index, random.nextLong()));
        }
        members.forEach(network::add);
        for (EtcdMember member : members) {
            member.start();
            checkStoredMembers(member);
        }
        if (settings.hasOutsidePeers()) {
            awaitOutsidePeers(members.getFirst());
        } else {
            settle();
            moveLeadership(members.get(firstLeader));
        }
    }

    /** The peers may be applications that start much later. That is an error only if the caller has set a timeout. */
    private void awaitOutsidePeers(EtcdMember member) {
        Deadline deadline = deadline();
        try {
            catchUp(member);
        } catch (EmbeddedEtcdException e) {
            if (settings.givenTimeout() != null || !deadline.hasPassed() || !member.isActive()) {
                throw e;
            }
            LOG.warn("{} has no quorum yet, and serves clients once it has one", member);
        }
    }

    /** The first member that can serve, or else one that may later. */
    private Optional<Endpoint> port() {
        Optional<Endpoint> any = Optional.empty();
        for (EtcdMember member : members) {
            Optional<Endpoint> port = member.port();
            if (port.isPresent()
                    && member.isActive()
                    && member.server().status().hasLeader()) {
                return port;
            }
            any = any.or(() -> port);
        }
        return any;
    }

    Connection connection() {
        return connection;
    }

    /** The connection to the cluster, and those to single members. */
    List<Connection> connections() {
        return Stream.concat(Stream.of(connection), members.stream().map(EtcdMember::connection))
                .toList();
    }

    CallFaults callFaults() {
        return callFaults;
    }

    /** Whether the member follows a leader that belongs to another JVM or to another {@link EmbeddedEtcd}. */
    boolean isLedFromOutside() {
        EtcdMember member = members.getFirst();
        long leader = member.server().status().leader();
        return settings.hasOutsidePeers() && member.isRunning() && leader != 0 && leader != member.id();
    }

    /** As {@link #awaitLeader}; empty if the leader is outside. */
    Optional<EtcdMember> awaitLocalLeader() {
        if (!settings.hasOutsidePeers()) {
            return Optional.of(awaitLeader());
        }
        EtcdMember member = members.getFirst();
        await(member, deadline(), () -> isLedFromOutside() || isFollowed(member));
        return Optional.of(member).filter(EtcdMember::isLeader);
    }

    /** With the data of another cluster, the members would never agree. */
    private void checkStoredMembers(EtcdMember member) {
        List<Member> stored = member.server().cluster().view().voters();
        boolean restored = stored.stream().anyMatch(each -> !each.clientUrls().isEmpty());
        if (restored && stored.size() != members.size() && !settings.hasOutsidePeers()) {
            throw new EmbeddedEtcdException(member.config().dataDir() + " belongs to a cluster of " + stored.size()
                    + " members, not " + members.size() + "; use members(" + stored.size() + ") or an empty directory");
        }
    }

    /** On a busy machine, another member's election timeout may pass before the chosen one has started. */
    private void moveLeadership(EtcdMember chosen) {
        Deadline deadline = deadline();
        for (EtcdMember leader = awaitLeader(); leader != chosen; leader = awaitLeader()) {
            RaftGroup raft = leader.server().raft();
            deadline.get(chosen + " to lead", Deadline.<Long>send(done -> raft.transferLeadership(chosen.id(), done)));
            deadline.pause(chosen + " to lead");
        }
    }

    List<EtcdMember> members() {
        return Collections.unmodifiableList(members);
    }

    LocalNetwork network() {
        return network;
    }

    VirtualClock clock() {
        return clock;
    }

    PeerRoutes routesOf(EtcdMember member) {
        return settings.hasOutsidePeers() ? PeerRoutes.DIRECT : network.routesOf(member);
    }

    void run(Runnable action) {
        synchronized (lock) {
            checkOpen();
            action.run();
        }
    }

    <T> T call(Supplier<T> action) {
        synchronized (lock) {
            checkOpen();
            return action.get();
        }
    }

    @GuardedBy("lock")
    private void checkOpen() {
        if (closed) {
            throw new IllegalStateException("this EmbeddedEtcd is closed");
        }
    }

    /** Makes a change through the leader, and waits until the members that reach it have applied the change. */
    <T> T administer(Function<Administration, T> change) {
        return call(() -> {
            EtcdMember entry = settings.hasOutsidePeers() ? members.getFirst() : awaitLeader();
            catchUp(entry);
            T result = change.apply(new Administration(entry.server(), deadline()));
            long applied = entry.server().status().committedIndex();
            for (EtcdMember member : reachedBy(entry)) {
                await(member, deadline(), () -> member.server().status().appliedIndex() >= applied);
            }
            return result;
        });
    }

    /** As {@link #administer}, without a result. */
    void change(Consumer<Administration> change) {
        administer(leader -> {
            change.accept(leader);
            return true;
        });
    }

    /** Ends all faults, without waiting for the members to agree. */
    void heal() {
        network.heal();
        callFaults.clear();
        for (EtcdMember member : members) {
            member.latestRun().resume();
            member.latestRun().reconnectClients();
        }
        for (EtcdMember member : members) {
            if (!member.isRunning() && !member.isRemoved()) {
                member.start();
            }
        }
    }

    /** If there can be a leader, waits until the members that reach it serve clients and are up to date. */
    void settle() {
        if (settings.hasOutsidePeers()) {
            catchUp(members.getFirst());
        } else if (hasMajority()) {
            reachedBy(awaitLeader()).forEach(this::catchUp);
        }
    }

    boolean hasMajority() {
        return !electable().isEmpty();
    }

    /** Waits for a leader that a majority follows. Shortens the election timeout while no member knows a leader. */
    EtcdMember awaitLeader() {
        Deadline deadline = deadline();
        long campaignNanos = System.nanoTime();
        int campaigns = 0;
        while (true) {
            List<EtcdMember> electable = electable();
            if (electable.isEmpty()) {
                throw unavailable("there is no leader: no majority of the members can reach each other");
            }
            for (EtcdMember member : electable) {
                if (isFollowed(member)) {
                    return member;
                }
            }
            if (System.nanoTime() - campaignNanos >= 0
                    && members.size() > 1
                    && electable.stream().allMatch(LocalCluster::awaitsElection)) {
                electable
                        .get((firstLeader + campaigns++) % electable.size())
                        .server()
                        .campaign();
                campaignNanos = System.nanoTime() + CAMPAIGN_INTERVAL_NANOS;
            }
            deadline.pause("a leader among " + members);
        }
    }

    /** A member campaigns only after it has applied the changes of membership in its log. */
    private static boolean awaitsElection(EtcdMember member) {
        StatusBoard status = member.server().status();
        return !status.hasLeader() && !status.isAlone() && status.appliedIndex() >= status.committedIndex();
    }

    private boolean isFollowed(EtcdMember leader) {
        List<EtcdMember> following = reachedBy(leader).stream()
                .filter(member -> member.server().status().leader() == leader.id())
                .toList();
        return following.contains(leader)
                && isMajority(following)
                && leader.server().lessor().isPrimary();
    }

    private List<EtcdMember> electable() {
        return members.stream()
                .filter(member -> member.isActive() && isMajority(reachedBy(member)))
                .toList();
    }

    /** Includes the member itself. */
    private List<EtcdMember> reachedBy(EtcdMember member) {
        return members.stream()
                .filter(other -> other.isActive() && network.connects(member, other))
                .toList();
    }

    private boolean isMajority(List<EtcdMember> some) {
        return 2L * some.size()
                > members.stream().filter(member -> !member.isRemoved()).count();
    }

    /** Waits until a linearizable read succeeds on the member. */
    private void catchUp(EtcdMember member) {
        Deadline deadline = deadline();
        await(
                member,
                deadline,
                () -> deadline.get(
                                "a read on " + member,
                                Deadline.<Long>send(member.server().reads()::await))
                        .isEmpty());
    }

    private void await(EtcdMember member, Deadline deadline, BooleanSupplier upToDate) {
        deadline.await(member + " to serve clients", () -> {
            if (!member.isActive()) {
                throw unavailable(member + " has stopped");
            }
            return member.latestRun().isServing() && upToDate.getAsBoolean();
        });
    }

    /** Fails if a client has added, removed or moved a member, or if the cluster extends beyond this JVM. */
    void checkMembership() {
        Map<Long, List<String>> started = new HashMap<>();
        members.forEach(
                member -> started.put(member.id(), EtcdUrl.texts(member.config().initialAdvertisePeerUrls())));
        for (EtcdMember member : members) {
            Map<Long, List<String>> known = new HashMap<>();
            member.server().cluster().view().members().forEach(each -> known.put(each.id(), each.peerUrls()));
            if (!known.equals(started)) {
                throw new EmbeddedEtcdException("the cluster has other members than those that were started here");
            }
        }
    }

    private EmbeddedEtcdException unavailable(String message) {
        for (EtcdMember member : members) {
            Optional<Throwable> failure = member.failure();
            if (failure.isPresent()) {
                return new EmbeddedEtcdException(
                        message + "; " + member + " has failed: " + failure.get(), failure.get());
            }
        }
        return new EmbeddedEtcdException(message);
    }

    private Deadline deadline() {
        return new Deadline(settings.timeout(), () -> closing);
    }

    /** Closes every member even if another one fails to. Only peers outside this JVM need a handover. */
    void close() {
        closing = true;
        connections().forEach(each -> each.close(REVOCATION_LIMIT));
        connections().forEach(Connection::awaitThreads);
        synchronized (lock) {
            if (closed) {
                return;
            }
            closed = true;
            try (claim) {
                closeFrom(0);
            }
        }
        Loggers.flush(Loggers.CLOSE_LIMIT);
    }

    private void closeFrom(int index) {
        if (index < members.size()) {
            try {
                members.get(index).close(settings.hasOutsidePeers());
            } finally {
                closeFrom(index + 1);
            }
        }
    }
}
