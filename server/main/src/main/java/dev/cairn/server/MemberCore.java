package dev.cairn.server;

import dev.cairn.auth.AuthStore;
import dev.cairn.lease.Lessor;
import dev.cairn.lease.LessorOptions;
import dev.cairn.mvcc.MvccStore;
import dev.cairn.peers.SnapshotSink;
import dev.cairn.peers.SnapshotSource;
import dev.cairn.raft.RaftConfig;
import dev.cairn.raft.RaftNode;
import dev.cairn.raft.RaftRole;
import dev.cairn.raft.message.Message;
import dev.cairn.server.access.RootProposer;
import dev.cairn.server.access.TokenProvider;
import dev.cairn.server.api.LeaseRenewals;
import dev.cairn.server.api.Proposer;
import dev.cairn.server.apply.Alarms;
import dev.cairn.server.apply.Applier;
import dev.cairn.server.apply.ApplyLoop;
import dev.cairn.server.apply.ApplyMeter;
import dev.cairn.server.apply.ClusterChanges;
import dev.cairn.server.apply.LeaseMemory;
import dev.cairn.server.apply.Quota;
import dev.cairn.server.apply.QuotaNotice;
import dev.cairn.server.apply.StoreAdmission;
import dev.cairn.server.backup.OutgoingSnapshots;
import dev.cairn.server.bootstrap.Bootstrap;
import dev.cairn.server.config.FeatureGate;
import dev.cairn.server.config.ServerConfig;
import dev.cairn.server.install.IncomingSnapshots;
import dev.cairn.server.install.SnapshotInstaller;
import dev.cairn.server.lease.LeaseExpiry;
import dev.cairn.server.lease.LeaseRole;
import dev.cairn.server.loop.ElectionTickAdvance;
import dev.cairn.server.loop.LeaderChangeLog;
import dev.cairn.server.loop.LogLoop;
import dev.cairn.server.loop.LogPins;
import dev.cairn.server.loop.MeteredProposer;
import dev.cairn.server.loop.Proposals;
import dev.cairn.server.loop.RaftControl;
import dev.cairn.server.loop.RaftInbox;
import dev.cairn.server.loop.RaftLoop;
import dev.cairn.server.loop.ReadIndexQueue;
import dev.cairn.server.loop.RequestIds;
import dev.cairn.server.loop.Slf4jRaftLogger;
import dev.cairn.server.loop.StallHandOver;
import dev.cairn.server.loop.StatusBoard;
import dev.cairn.server.loop.TimeoutCause;
import dev.cairn.server.membership.Cluster;
import dev.cairn.server.membership.ClusterListener;
import dev.cairn.server.membership.QuorumContact;
import dev.cairn.server.metrics.ServerMetrics;
import dev.cairn.server.peer.SnapshotExchange;
import dev.cairn.server.rpc.ResponseHeaders;
import dev.cairn.server.snapshot.SnapshotDuty;
import dev.cairn.server.thread.Duty;
import dev.cairn.server.thread.NanoClock;
import dev.cairn.server.version.VersionMonitor;
import dev.cairn.watch.WatchHub;
import dev.cairn.watch.WatchOptions;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One member without sockets and threads: the stores, the Raft core and the loops, which the creator runs as duties.
 * Nothing is started here. The creator must run {@link #raftLoop}, {@link #log} and {@link #apply}, together or each on
 * its own thread, {@link #flushing} on another thread, {@link #duties} on the housekeeping thread, and
 * {@link #stallHandOver} on a thread that never blocks.
 *
 * <p>Created by one thread; the parts document their own threading rules. It does not own what {@link Bootstrap} has
 * opened.
 */
final class MemberCore {
    private static final Logger LOG = LoggerFactory.getLogger(MemberCore.class);

    /** The time in which a request must reach a quorum is this plus twice the election timeout. */
    private static final long REQUEST_TIMEOUT_MILLIS = 5000;

    /** The maximum size of a message between members, and of a batch to apply. */
    private static final long MESSAGE_BYTES_MAX = 1 << 20;

    private static final long HOUSEKEEPING_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final long TOKENS_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long FLUSH_LOOK_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private final LeaderChangeLog leaderLines;
    final MvccStore store;
    final Cluster cluster;
    final StatusBoard status;
    final RequestIds ids;
    final long timeoutMillis;
    final MemberEnvironment.Peers peers;
    final Proposals proposals;
    final RaftControl control;
    final ReadIndexQueue reads;
    /** Proposes requests of this member itself. */
    final Proposer own;

    final Alarms alarms;
    final Quota quota;
    final StoreAdmission admission;
    final Authentication authentication;
    final AuthStore users;
    final Lessor lessor;
    final LeaseRenewals renewals;
    final ResponseHeaders headers;
    final WatchHub watches;
    final LogLoop log;
    final ApplyLoop apply;
    final RaftLoop raftLoop;
    final SnapshotDuty snapshots;
    final IncomingSnapshots incoming;
    final VersionMonitor versions;
    final LeaseRole leases;
    final RaftInbox inbox;
    /** Confined to the Raft loop. */
    final RaftNode raft;

    /** Completes when the cluster has a version. */
    final CompletableFuture<Void> versionDecided = new CompletableFuture<>();

    private final LeaseMemory leaseMemory;
    private final MetricsBinder instruments;
    private final MemberEnvironment environment;
    private final ServerConfig config;

    MemberCore(
            ServerConfig config,
            Bootstrap.Result boot,
            TokenProvider tokens,
            SecureRandom random,
            MetricsBinder instruments,
            ServerMetrics metrics,
            MemberEnvironment environment,
            long wallClockMillis) {
        this.instruments = instruments;
        this.environment = environment;
        this.config = config;
        NanoClock clock = environment.clock();
        long now = clock.nanos();
        store = boot.store();
        cluster = new Cluster(boot.identity(), store);
        long memberId = boot.identity().memberId();
        long appliedIndex = store.appliedState().index();
        status = new StatusBoard(appliedIndex);
        status.useClock(clock);
        ids = new RequestIds(memberId, wallClockMillis);
        timeoutMillis = REQUEST_TIMEOUT_MILLIS + 2 * config.electionTimeoutMillis();
        inbox = new RaftInbox(environment::wakeRaft, environment::runRaft);
        LogPins logPins = new LogPins();
        incoming = environment.incoming(instruments);
        OutgoingSnapshots outgoing =
                new OutgoingSnapshots(boot.identity(), store, logPins, environment.storeWork(), inbox::snapshotLost);
        outgoing.useClock(clock);
        peers = environment.connect(cluster, inbox, new SnapshotExchange() {
            @Override
            public void send(Message message, Consumer<SnapshotSource> transport) {
                outgoing.send(message, transport);
            }

            @Override
            public SnapshotSink sink(Message message) throws IOException {
                return incoming.receive(message);
            }
        });
        proposals = new Proposals(
                ids,
                status,
                config.maxRequestBytes(),
                timeoutMillis,
                config.isEnabled(FeatureGate.PRIORITY_REQUEST),
                new TimeoutCause(
                        status, config.electionTimeoutMillis(), new QuorumContact(cluster, status, peers)::heldSince),
                environment::wakeRaft);
        proposals.useClock(clock);
        control = new RaftControl(ids, status, timeoutMillis, environment::removed, environment::wakeRaft);
        control.useClock(clock);
        own = new MeteredProposer(proposals, metrics);
        reads = new ReadIndexQueue(
                status, ids, timeoutMillis, environment::readExecutor, instruments, environment::wakeRaft);
        reads.useClock(clock);

        alarms = new Alarms(store, instruments);
        quota = new Quota(
                config.quotaBackendBytes(), store::sizeInUse, store.storage().mapBytes());
        QuotaNotice.write(quota, config.quotaIsDefault());

        users = Authentication.restore(config, tokens, random, store);
        lessor = new Lessor(
                store,
                leaseOptions(config),
                new LeaseExpiry(
                        new RootProposer(own, users),
                        reads,
                        () -> status.leader() == memberId,
                        this::promotedTerm,
                        environment::wakeHouse,
                        clock,
                        lease -> {
                            metrics.leaseExpiredTotal.increment();
                            environment.leaseExpired(lease, store.currentRevision());
                        }),
                instruments,
                now);
        lessor.useSkippedTime(environment::skippedNanos);
        lessor.restore();
        leases = new LeaseRole(
                lessor, TimeUnit.MILLISECONDS.toNanos(config.electionTimeoutMillis()), environment::wakeHouse);
        store.setLeases(lessor);
        leaseMemory = LeaseMemory.ofHeap(lessor);
        admission = new StoreAdmission(quota, leaseMemory, alarms, proposals, memberId);
        renewals = new LeaseRenewals(lessor, status, reads, clock);
        authentication = new Authentication(
                config, users, tokens, random, store, lessor, status, own, timeoutMillis, environment.threads());
        headers = new ResponseHeaders(boot.identity().clusterId(), memberId, status::term, store::currentRevision);
        watches = new WatchHub(
                store,
                WatchOptions.of(config.watchProgressNotifyInterval().toNanos(), config.maxRequestBytes()),
                headers,
                environment::randomBelow,
                environment::wakeHouse);
        store.setListener(watches);

        log = new LogLoop(
                boot.wal(),
                boot.hardState(),
                boot.snapshots(),
                environment.onDurable(inbox::durable),
                environment::wakeLog);
        snapshots = new SnapshotDuty(
                cluster,
                store.flusher(),
                boot.snapshots(),
                log,
                config.snapshotCount(),
                config.maxSnapshots(),
                environment.walDirectory(),
                boot.wal(),
                config.maxWals(),
                boot.snapshotIndex(),
                now);
        ClusterChanges clusterChanges = new ClusterChanges(cluster, config.maxLearners(), control, snapshots::force);
        Applier applier = new Applier(
                store,
                lessor,
                clusterChanges,
                alarms,
                quota,
                authentication.applier(),
                proposals::settle,
                admission::raiseNoSpace,
                new ApplyMeter(metrics, config.warningApplyDuration()));
        applier.useClock(clock);
        ApplyLoop.EntryListener onEntry = (index, term) -> {
            snapshots.onApplied(index, term);
            incoming.onApplied(index);
            authentication.applied(index);
            leases.applied(term);
        };
        apply = new ApplyLoop(
                applier, appliedIndex, environment.onApplied(onEntry), inbox::applied, environment::wakeApply);
        apply.installBy(
                instruments.measured(new SnapshotInstaller(
                        new SnapshotInstaller.Parts(store, lessor, users, alarms, cluster, watches, snapshots),
                        incoming,
                        environment.storeWork(),
                        environment::removed)),
                append -> {
                    inbox.installed(append);
                    environment.storeReplaced();
                });
        status.followApplied(apply::appliedIndex);
        versions = new VersionMonitor(
                cluster,
                status,
                own,
                environment.versions(),
                config.downgradeCheckTime().toNanos(),
                now);
        // Must be set before the Raft core can send messages to members.
        cluster.setListener(new Following());
        raft = new RaftNode(RaftConfig.builder()
                .id(memberId)
                .storage(boot.raftStorage())
                .applied(appliedIndex)
                .electionTicks(config.electionTicks())
                .asyncStorageWrites(true)
                .maxSizePerMessage(MESSAGE_BYTES_MAX)
                .preVote(config.preVote())
                .randomBelow(bound -> (int) environment.randomBelow(bound))
                .logger(new Slf4jRaftLogger())
                .build());
        RaftLoop.Parts parts =
                new RaftLoop.Parts(status, inbox, proposals, control, reads, log, apply, peers, this::onRole);
        raftLoop = new RaftLoop(
                memberId,
                raft,
                boot.raftStorage(),
                parts,
                config.heartbeatIntervalMillis(),
                config.snapshotCatchupEntries(),
                logPins,
                now);
        leaderLines = new LeaderChangeLog(cluster.identity().memberId());
        instruments.follow(boot.identity(), store, status, proposals, watches, quota);
        instruments.followUsers(authentication::revision);
        instruments.followFeatures(config);
    }

    /** The duties of the housekeeping thread. */
    List<Duty> duties() {
        long now = environment.clock().nanos();
        return List.of(
                leases,
                PeriodicDuties.every(HOUSEKEEPING_NANOS, now, watches::doWork),
                PeriodicDuties.every(TOKENS_NANOS, now, authentication::doWork),
                new ElectionTickAdvance(
                        inbox,
                        peers::activePeers,
                        config.initialElectionTickAdvance() ? config.electionTicks() : 0,
                        now),
                versions,
                snapshots);
    }

    /** @param stalledNanos returns for a given time how long the member has been stalled */
    Duty stallHandOver(LongUnaryOperator stalledNanos) {
        return new StallHandOver(
                cluster,
                status,
                control,
                stalledNanos,
                peers::longestActive,
                TimeUnit.MILLISECONDS.toNanos(config.electionTimeoutMillis()),
                environment.clock().nanos());
    }

    /** The duty of the flushing thread. */
    Duty flushing() {
        return PeriodicDuties.every(FLUSH_LOOK_NANOS, environment.clock().nanos(), store.flusher()::doWork);
    }

    /** Adds the core's queues to the metrics. */
    void show(QueueMetrics queueMetrics) {
        queueMetrics.follow("proposals", proposals.queue());
        queueMetrics.follow("large-proposals", proposals.largeQueue());
        queueMetrics.follow("member-changes", control.queue());
        queueMetrics.follow("linearizable-reads", reads.queue());
        queueMetrics.follow("raft-messages", inbox.queue());
        queueMetrics.follow("log-appends", log.queue());
        queueMetrics.follow("apply", apply.queue());
        queueMetrics.follow(leaseMemory);
        queueMetrics.follow(watches);
        queueMetrics.follow(store);
        authentication.show(queueMetrics);
    }

    private long promotedTerm() {
        return leases.promotedTerm();
    }

    private static LessorOptions leaseOptions(ServerConfig config) {
        LessorOptions options =
                LessorOptions.forElection(config.electionTicks(), (int) config.heartbeatIntervalMillis());
        return config.isEnabled(FeatureGate.LEASE_CHECKPOINT)
                ? options.withCheckpointInterval(LessorOptions.DEFAULT_CHECKPOINT_INTERVAL_SECONDS)
                : options;
    }

    private void onRole(RaftRole role, long leader, long term) {
        if (role == RaftRole.LEADER) {
            versions.elected();
            leases.lead(term);
        } else {
            leases.follow();
        }
        instruments.leaderChanged(role, leader);
        leaderLines.onLeader(leader, term);
    }

    /** Informs the other parts about changes of the cluster. */
    private final class Following implements ClusterListener {
        @Override
        public void member(long id, boolean present) {
            instruments.member(id, present);
        }

        @Override
        public void members(Cluster.View now) {
            peers.follow(now);
        }

        @Override
        public void version(@Nullable String before, String version) {
            instruments.version(before, version);
            versionDecided.complete(null);
        }
    }
}
