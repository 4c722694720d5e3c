package dev.cairn.cluster.bootstrap;

import dev.cairn.cluster.discovery.DiscoveryException;
import dev.cairn.cluster.discovery.DiscoveryFailure;
import dev.cairn.cluster.discovery.SrvDiscovery;
import dev.cairn.cluster.discovery.V2Registry;
import dev.cairn.cluster.discovery.V3Registry;
import dev.cairn.cluster.peer.PeerQueries;
import dev.cairn.config.ConfigException;
import dev.cairn.config.DiscoverySettings;
import dev.cairn.config.DiscoveryUrl;
import dev.cairn.config.EtcdUrl;
import dev.cairn.config.InitialCluster;
import dev.cairn.config.ServerConfig;
import dev.cairn.member.BootstrapMembers;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.stop.Runbook;
import dev.cairn.member.stop.StartException;
import dev.cairn.member.stop.StopException;
import dev.cairn.member.version.ServerVersion;
import dev.cairn.storage.directory.AdvertisedUrls;
import dev.cairn.storage.directory.PeerUrlComparison;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Determines the cluster of a member without a log: the one that {@code --initial-cluster} or discovery describes,
 * either new or already running. Sends the other members the same requests as etcd, and refuses with etcd's messages.
 * Used by the thread that starts the member; blocks.
 */
final class InitialMembership {
    private static final Logger LOG = LoggerFactory.getLogger(InitialMembership.class);

    /** Short, because the other members may not run yet. */
    private static final Duration BOOTSTRAP_LIMIT = Duration.ofSeconds(1);

    /** With little CPU, the first request of a JVM can use up the short limit although the peer responds at once. */
    private static final Duration SECOND_BOOTSTRAP_LIMIT = Duration.ofSeconds(4);

    private static final Duration JOINING_LIMIT = Duration.ofSeconds(10);
    private static final long ROUND_MILLIS = 250;
    private static final int ROUNDS_PER_WARNING = 120;
    private static final String OLDEST_CLUSTER = "3.0.0";

    /**
     * A cluster and the identity of this member in it.
     *
     * @param members initial members in the order of their IDs; members of a running cluster as it reported them
     */
    record Membership(MemberIdentity identity, List<Member> members) {}

    private final ServerConfig config;
    private final BootstrapServices services;
    private final PeerQueries peers;

    InitialMembership(ServerConfig config, BootstrapServices services) {
        this.config = config;
        this.services = services;
        this.peers = services.peers();
    }

    /** The cluster to bootstrap. */
    Membership bootstrap() throws StartException, InterruptedException {
        Map<String, List<EtcdUrl>> named = configured();
        List<EtcdUrl> local = named.get(config.name());
        if (local == null) {
            throw unknownName();
        }
        Optional<String> error = AdvertisedUrls.error(
                config.name(), local, config.initialAdvertisePeerUrls(), new PeerUrlComparison(services.names()));
        if (error.isPresent()) {
            throw new StartException(error.get());
        }
        List<Member> members = BootstrapMembers.of("initial", named, token());
        Member self = self(members);
        PeerQueries.RemoteCluster running = running(members);
        if (running != null && repairsEmptyDirectory() && hasStartedWithout(running, self)) {
            throw StopException.noData(running.members());
        }
        if (running != null && isStarted(running, self)) {
            throw new StartException(
                    "member " + MemberIdentity.hex(self.id()) + " has already been bootstrapped; " + recoveryHint());
        }
        if (discovers()) {
            members = discovered(self.id(), named);
        }
        long clusterId =
                MemberIdentity.clusterId(members.stream().map(Member::id).toList());
        if (running != null && running.clusterId() != clusterId) {
            awaitEndOfOtherCluster(running, clusterId, members);
        }
        return new Membership(new MemberIdentity(clusterId, self.id()), members);
    }

    /**
     * Keeps this member from bootstrapping a cluster beside another one that a listed member serves. etcd would
     * bootstrap it, and its new members would serve an empty store as soon as they are a quorum.
     *
     * <p>An operator may replace a cluster member by member, at the same addresses and with a new token. Such a member
     * waits until a listed peer runs the new cluster, as the last one to be replaced does. Silence or the loss of the
     * leader would not do: a restored cluster whose members have lost their volumes looks the same.
     */
    private void awaitEndOfOtherCluster(PeerQueries.RemoteCluster other, long clusterId, List<Member> members)
            throws StartException, InterruptedException {
        Member serving = startedAt(other, urlsOfOthers(members));
        if (serving == null) {
            return;
        }
        String reason = serving.name() + " (" + String.join(",", serving.peerUrls())
                + ") of --initial-cluster is a member of cluster " + MemberIdentity.hex(other.clusterId());
        // The ID of an initial member depends on its URLs and the token.
        boolean hasSameToken =
                other.members().stream().anyMatch(old -> members.stream().anyMatch(member -> member.id() == old.id()));
        if (hasSameToken || startedAt(other, self(members).peerUrls()) == null) {
            throw new StartException("refusing to bootstrap a second cluster: " + reason
                    + ", which runs and was bootstrapped with other flags. To join it, start with --auto-join, or"
                    + " run etcdctl member add and start with --initial-cluster-state=existing. To replace it, stop"
                    + " its members first");
        }
        PeerQueries.RemoteCluster running = other;
        for (int round = 0; running == null || running.clusterId() != clusterId; round++) {
            if (round % ROUNDS_PER_WARNING == 0) {
                LOG.warn(
                        "waiting to bootstrap a new cluster until all members are replaced: {}. If that cluster is to"
                                + " stay, add this member to it instead. If it has ended for good, restart this member",
                        reason);
            }
            Thread.sleep(ROUND_MILLIS);
            running = running(members);
        }
    }

    /** A member of the cluster that has one of the peer URLs, and has run. */
    private static @Nullable Member startedAt(PeerQueries.RemoteCluster cluster, List<String> urls) {
        return cluster.members().stream()
                .filter(member -> member.published() && member.hasAnyOf(urls))
                .findFirst()
                .orElse(null);
    }

    private boolean repairsEmptyDirectory() {
        return config.autoRepair() && config.repairEmptyDataDir();
    }

    private boolean discovers() {
        return config.discovery().isPresent() || config.discoveryUrl().isPresent();
    }

    /** The initial members that are registered at the discovery service, including this one. */
    private List<Member> discovered(long self, Map<String, List<EtcdUrl>> local)
            throws StartException, InterruptedException {
        Optional<DiscoverySettings> service = config.discovery();
        Map<String, List<EtcdUrl>> found;
        try {
            String text = InitialCluster.text(local);
            if (service.isPresent()) {
                LOG.info("Bootstrapping cluster using v3 discovery.");
                text = V3Registry.join(service.get(), services.loops(), self, text);
            } else {
                LOG.info("Bootstrapping cluster using v2 discovery.");
                text = V2Registry.join(config.discoveryUrl().orElseThrow(), self, text);
            }
            found = InitialCluster.parse(text);
        } catch (DiscoveryFailure e) {
            throw new DiscoveryException(String.valueOf(e.getMessage()), e);
        } catch (ConfigException e) {
            throw new DiscoveryException("discovery: invalid peer URL", e);
        }
        List<Member> members = BootstrapMembers.of("discovery", found, token());
        if (members.stream().noneMatch(member -> member.id() == self)) {
            // Initial members with the same name were merged into one.
            throw new StartException("discovery cluster " + InitialCluster.text(found)
                    + " does not contain this member; every initial member needs a unique --name");
        }
        return members;
    }

    /** The running cluster to join. */
    Membership join(Duration requestLimit) throws StartException, InterruptedException {
        Map<String, List<EtcdUrl>> named = configured();
        if (named.get(config.name()) == null) {
            throw unknownName();
        }
        List<Member> members = BootstrapMembers.of("initial", named, token());
        if (discovers()) {
            throw new StartException("discovery URL should not be set when joining existing initial cluster");
        }
        PeerQueries.RemoteCluster existing;
        try {
            existing = peers.cluster(urlsOfOthers(members), JOINING_LIMIT, false);
        } catch (IOException e) {
            throw new StartException("cannot fetch cluster info from peer urls: " + e.getMessage(), e);
        }
        if (repairsEmptyDirectory() && startedAt(existing, self(members).peerUrls()) != null) {
            // Before the comparison with the flags, which are out of date if the cluster has grown since.
            throw StopException.noData(existing.members());
        }
        List<Member> matched = match(members, existing, InitialCluster.hintOfSharedNames(named));
        Member found = self(matched);
        if (isStarted(existing, found)) {
            // Allowed, as in etcd, but a member that has lost its hard state may vote twice in one term.
            LOG.atWarn()
                    .setMessage("member has already been started, but has no data; " + recoveryHint())
                    .addKeyValue("local-member-id", MemberIdentity.hex(found.id()))
                    .addKeyValue("data-dir", config.dataDir())
                    .log();
        }
        checkVersions(existing.members(), found.id(), requestLimit);
        long learners = existing.members().stream().filter(Member::learner).count();
        if (learners > config.maxLearners()) {
            throw new StartException("membership: too many learner members in cluster");
        }
        LOG.atInfo()
                .setMessage("joining an existing cluster")
                .addKeyValue("cluster-id", MemberIdentity.hex(existing.clusterId()))
                .addKeyValue("local-member-id", MemberIdentity.hex(found.id()))
                .log();
        return new Membership(new MemberIdentity(existing.clusterId(), found.id()), existing.members());
    }

    /** The members that the flags name or that discovery by DNS finds, with their peer URLs. */
    private Map<String, List<EtcdUrl>> configured() throws StartException {
        if (discovers()) {
            // The discovery service provides the other members later.
            return Map.of(config.name(), config.initialAdvertisePeerUrls());
        }
        try {
            return config.discoverySrv().isEmpty() ? config.initialClusterMembers() : bySrv();
        } catch (ConfigException | SrvDiscovery.NobodyFound e) {
            throw new StartException("error setting up initial cluster: " + e.getMessage(), e);
        }
    }

    private Map<String, List<EtcdUrl>> bySrv() throws SrvDiscovery.NobodyFound {
        String domain = config.discoverySrv();
        List<String> nodes = new SrvDiscovery(
                        services.names(),
                        config.name(),
                        domain,
                        config.discoverySrvName(),
                        config.initialAdvertisePeerUrls())
                .nodes();
        String text = String.join(",", nodes);
        if (text.contains("https://") && config.peerTrustedCaFile().isEmpty()) {
            // Without a configured CA, certificates are verified by public CAs, which sign certificates for any host.
            // So the members' certificates must be issued for this domain.
            services.expectName().accept(domain);
        }
        Map<String, List<EtcdUrl>> named;
        try {
            named = InitialCluster.parse(text);
        } catch (ConfigException e) {
            named = Map.of();
        }
        if (!nodes.isEmpty() && !named.containsKey(config.name())) {
            throw new SrvDiscovery.NobodyFound(
                    "cannot find local etcd member \"" + config.name() + "\" in SRV records");
        }
        return named;
    }

    private StartException unknownName() {
        return new StartException(
                "couldn't find local name \"" + config.name() + "\" in the initial cluster configuration");
    }

    /** What makes the IDs of this cluster differ from those of another one at the same URLs. */
    private String token() {
        return config.discovery()
                .map(DiscoverySettings::token)
                .or(() -> config.discoveryUrl().map(DiscoveryUrl::url))
                .orElse(config.initialClusterToken());
    }

    private Member self(List<Member> members) {
        return members.stream()
                .filter(member -> member.name().equals(config.name()))
                .findFirst()
                .orElseThrow();
    }

    private List<String> urlsOfOthers(List<Member> members) {
        return members.stream()
                .filter(member -> !member.name().equals(config.name()))
                .flatMap(member -> member.peerUrls().stream())
                .sorted()
                .toList();
    }

    /** The cluster that the other members already run; null if none of them responds. */
    private PeerQueries.@Nullable RemoteCluster running(List<Member> members) throws InterruptedException {
        long begunNanos = System.nanoTime();
        PeerQueries.RemoteCluster running = running(members, BOOTSTRAP_LIMIT);
        boolean timedOut = running == null && System.nanoTime() - begunNanos >= BOOTSTRAP_LIMIT.toNanos();
        return timedOut ? running(members, SECOND_BOOTSTRAP_LIMIT) : running;
    }

    private PeerQueries.@Nullable RemoteCluster running(List<Member> members, Duration limit)
            throws InterruptedException {
        try {
            return peers.cluster(urlsOfOthers(members), limit, true);
        } catch (IOException e) {
            return null;
        }
    }

    /** Whether the cluster serves, and does not wait for this initial member: its ID has started or is gone. */
    private static boolean hasStartedWithout(PeerQueries.RemoteCluster cluster, Member self) {
        return cluster.members().stream().anyMatch(Member::published)
                && cluster.members().stream().noneMatch(member -> member.id() == self.id() && !member.published());
    }

    /** Whether the cluster knows this member as started, which means that its data directory was lost. */
    private static boolean isStarted(PeerQueries.RemoteCluster cluster, Member self) {
        return cluster.members().stream().anyMatch(member -> member.id() == self.id() && member.published());
    }

    /** The hint how to recover a member that the cluster knows but that has lost its data. */
    private static String recoveryHint() {
        return "if its data is lost, stop it, run 'etcdutl member replace', and start it again; see "
                + Runbook.REPLACE_A_MEMBER.link();
    }

    /** The configured members with the IDs of the running cluster, matched by their peer URLs. */
    private List<Member> match(List<Member> configured, PeerQueries.RemoteCluster existing, String hint)
            throws StartException, InterruptedException {
        if (configured.size() != existing.members().size()) {
            throw new StartException(refusal(existing, "member count is unequal") + hint);
        }
        PeerUrlComparison comparison = new PeerUrlComparison(services.names());
        List<Member> matched = new ArrayList<>();
        for (Member member : inOrder(existing.members())) {
            Member same = null;
            String difference = "";
            // Equal URLs need no lookup, so the name of a member that is down need not resolve.
            List<Member> candidates = configured.stream()
                    .sorted(Comparator.comparing(
                            candidate -> !candidate.peerUrls().equals(member.peerUrls())))
                    .toList();
            for (Member candidate : candidates) {
                Optional<String> found = comparison.difference(member.peerUrls(), candidate.peerUrls());
                if (found.isEmpty()) {
                    same = candidate;
                    break;
                }
                difference = found.get();
            }
            if (same == null) {
                throw new StartException(refusal(
                        existing,
                        "PeerURLs: no match found for existing member (" + MemberIdentity.hex(member.id()) + ", ["
                                + String.join(" ", member.peerUrls()) + "]), last resolver error (" + difference
                                + ")"));
            }
            matched.add(new Member(member.id(), member.peerUrls(), member.learner(), same.name(), List.of()));
        }
        return matched;
    }

    private static List<Member> inOrder(List<Member> members) {
        return members.stream()
                .sorted((x, y) -> Long.compareUnsigned(x.id(), y.id()))
                .toList();
    }

    private static String refusal(PeerQueries.RemoteCluster existing, String reason) {
        String members = inOrder(existing.members()).stream()
                .map(member -> "&{ID:" + MemberIdentity.hex(member.id()) + " RaftAttributes:{PeerURLs:["
                        + String.join(" ", member.peerUrls()) + "] IsLearner:" + member.learner()
                        + "} Attributes:{Name:" + member.name() + " ClientURLs:["
                        + String.join(" ", member.clientUrls()) + "]}}")
                .collect(Collectors.joining(" "));
        return "error validating peerURLs {ClusterID:" + MemberIdentity.hex(existing.clusterId()) + " Members:["
                + members + "] RemovedMemberIDs:[]}: " + reason;
    }

    /**
     * Whether the other members are a quorum without this one. Otherwise they cannot answer the linearizable read that
     * tells whether a downgrade is enabled.
     */
    private static boolean haveQuorum(List<Member> members, List<Member> others) {
        return others.stream().filter(member -> !member.learner()).count()
                > members.stream().filter(member -> !member.learner()).count() / 2;
    }

    /** At least one member must report a compatible cluster version, and none an incompatible one. */
    private void checkVersions(List<Member> members, long self, Duration limit)
            throws StartException, InterruptedException {
        List<Member> others =
                members.stream().filter(member -> member.id() != self).toList();
        ServerVersion local = ServerVersion.current();
        ServerVersion highest = local;
        ServerVersion lowest = ServerVersion.require(OLDEST_CLUSTER);
        if (haveQuorum(members, others) && peers.downgradeEnabled(others, limit)) {
            // During a downgrade, only the next minor release, from which the cluster is downgraded to this one, is
            // compatible.
            highest = ServerVersion.require(local.major() + "." + (local.minor() + 1) + ".0");
            lowest = highest;
        }
        boolean fits = false;
        for (Member member : others) {
            PeerQueries.Versions versions = peers.versions(member, limit);
            ServerVersion cluster = versions == null ? null : ServerVersion.parse(versions.cluster());
            if (cluster == null) {
                continue;
            }
            if (cluster.isOlderThan(lowest) || highest.isOlderThan(cluster)) {
                LOG.atWarn()
                        .setMessage("cluster version of remote member is not compatible; too "
                                + (cluster.isOlderThan(lowest) ? "low" : "high"))
                        .addKeyValue("remote-member-id", MemberIdentity.hex(member.id()))
                        .addKeyValue("remote-member-cluster-version", cluster)
                        .log();
                fits = false;
                break;
            }
            fits = true;
        }
        if (!fits) {
            throw new StartException("incompatible with current running cluster");
        }
    }
}
