package dev.cairn.member;

import dev.cairn.auth.AuthStore;
import dev.cairn.config.ServerConfig;
import dev.cairn.loops.Duty;
import dev.cairn.loops.NanoClock;
import dev.cairn.loops.PeriodicDuties;
import dev.cairn.member.access.TokenProvider;
import dev.cairn.member.guard.ForceRearming;
import dev.cairn.member.guard.ReportDuty;
import dev.cairn.member.loop.ElectionTickAdvance;
import dev.cairn.member.loop.LeaderChangeLog;
import dev.cairn.member.loop.LoopLimits;
import dev.cairn.member.loop.RaftLoop;
import dev.cairn.member.loop.Slf4jRaftLogger;
import dev.cairn.member.loop.StallHandOver;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.ClusterListener;
import dev.cairn.member.membership.Replica;
import dev.cairn.member.meter.MemberMeter;
import dev.cairn.member.meter.QueueMetrics;
import dev.cairn.member.restore.RevisionRaise;
import dev.cairn.member.snapshot.DamageHandOver;
import dev.cairn.memory.MemoryPlan;
import dev.cairn.memory.MemoryUse;
import dev.cairn.mvcc.Flusher;
import dev.cairn.raft.RaftConfig;
import dev.cairn.raft.RaftNode;
import dev.cairn.raft.RaftRole;
import dev.cairn.watch.WatchHub;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.LongUnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One member without sockets and threads: its parts, and the Raft loop that connects them. Nothing is started here. The
 * creator must run {@link #raftLoop}, {@link Replication#log} and {@link StateMachine#apply}, together or each on its
 * own thread, {@link #flushing} and {@link #watching} each on another thread, {@link #duties} on the housekeeping
 * thread, {@link Replication#logReader} on a thread that is never interrupted, and {@link #stallHandOver} and
 * {@link #leaseTimers} on a thread that never blocks.
 *
 * <p>Created by one thread; the parts document their own threading rules. It does not own the {@link RecoveredState}.
 */
public final class MemberCore {
    private static final long TOKENS_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long FLUSH_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    /** The first write after a pause is noticed within the usual time between two flushes. */
    private static final long IDLE_FLUSH_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final ServerConfig config;
    private final Path walDirectory;
    private final LoopLimits limits;
    private final NanoClock clock;
    private final MemberMeter meter;
    private final Replication replication;
    private final MemberLeases leases;
    private final AccessControl access;
    private final StateMachine stateMachine;
    private final Housekeeping housekeeping;

    private final ReportDuty reports;
    private final MemberPublisher publisher;
    private final LeaderChangeLog leaderLog;
    private final Runnable onLeader;
    private final RevisionRaise raise;
    private final RaftNode raft;
    private final RaftLoop raftLoop;
    private final CompletableFuture<Void> versionDecided = new CompletableFuture<>();
    private final CompletableFuture<Void> published = new CompletableFuture<>();

    public MemberCore(
            ServerConfig config,
            RecoveredState state,
            TokenProvider tokens,
            MemberMeter meter,
            MemberEnvironment environment) {
        this.config = config;
        this.meter = meter;
        walDirectory = state.walDirectory();
        limits = environment.limits().loops();
        clock = environment.clock();
        MemoryPlan memory = state.store().memory();
        memory.account(MemoryUse.STORE).measure(state.store()::memoryBytes);
        AtomicLong appliedIndex = new AtomicLong(state.store().appliedState().index());
        AuthStore users = new AuthStore(state.store(), tokens.users());
        users.restore();

        replication = new Replication(config, state, users, appliedIndex::get, meter, environment);
        leases = new MemberLeases(config, state.store(), users, replication, meter, environment);
        access = new AccessControl(
                config, users, tokens, leases.lessor(), replication, memory.account(MemoryUse.USERS), clock);
        reports = reportDuty(environment);
        // A new cluster has no version until its first leader has decided one.
        publisher = new MemberPublisher(
                state.identity().clusterId(),
                MemberPublisher.request(replication.memberId(), config),
                replication.internalProposer(),
                () -> versionDecided.thenCompose(decided -> reports.verify()).thenRun(() -> published.complete(null)));
        var neighbours = new StateMachine.Neighbours(replication, leases, access, publisher);
        stateMachine = new StateMachine(config, state, appliedIndex, neighbours, meter, environment);
        housekeeping = new Housekeeping(config, replication, stateMachine, environment);

        raise = new RevisionRaise(
                state.pendingRaise(), state.store(), replication::mayCommitForThisBuild, environment::wallClockMillis);
        onLeader = environment::leaderChanged;
        leaderLog = new LeaderChangeLog(replication.memberId());
        // Must be set before the Raft core can send messages to members.
        replication.cluster().setListener(new MembershipChanges());
        raft = raftNode(state, appliedIndex.get(), environment);
        raftLoop = raftLoop(state);

        meter.bind(replication.status(), replication.proposals(), stateMachine.quota(), access::revision);
        meter.bind(state.store(), stateMachine.watches());
        meter.bind(replication.divergence());
    }

    private ReportDuty reportDuty(MemberEnvironment environment) {
        var parts = new ReportDuty.Parts(
                replication.filter(),
                replication.cluster(),
                replication.peers(),
                replication.status()::hasHadLeader,
                replication.peers()::sendReport,
                environment::wakeHouse);
        return new ReportDuty(parts, Duration.ofMillis(config.electionTimeoutMillis()), clock.nanos());
    }

    private RaftNode raftNode(RecoveredState state, long appliedIndex, MemberEnvironment environment) {
        return new RaftNode(RaftConfig.builder()
                .id(replication.memberId())
                .storage(state.raftStorage())
                .dropped(replication.loggedEntries())
                .maxInflightDropped(limits.droppedInflightMax())
                .applied(appliedIndex)
                .electionTicks(config.electionTicks())
                .asyncStorageWrites(true)
                .maxSizePerMessage(limits.messageBytesMax())
                .maxInflightMessages(limits.inflightMessagesMax())
                .maxPendingReads(limits.leaderReadsMax())
                .preVote(config.preVote())
                .randomBelow(bound -> (int) environment.randomBelow(bound))
                .logger(new Slf4jRaftLogger())
                .build());
    }

    private RaftLoop raftLoop(RecoveredState state) {
        return new RaftLoop(
                replication.memberId(),
                raft,
                state.raftStorage(),
                new RaftLoop.Parts(
                        replication.status(),
                        replication.inbox(),
                        replication.proposals(),
                        replication.control(),
                        replication.reads(),
                        replication.revocations(),
                        replication.log(),
                        stateMachine.apply(),
                        replication::send,
                        this::onRole),
                config.heartbeatIntervalMillis(),
                config.snapshotCatchupEntries(),
                limits,
                state.store().memory().account(MemoryUse.LOG),
                replication.loggedEntries(),
                clock.nanos());
    }

    public Replication replication() {
        return replication;
    }

    public StateMachine stateMachine() {
        return stateMachine;
    }

    public MemberLeases leases() {
        return leases;
    }

    public AccessControl accessControl() {
        return access;
    }

    public Housekeeping housekeeping() {
        return housekeeping;
    }

    public RaftLoop raftLoop() {
        return raftLoop;
    }

    /** Confined to the Raft loop. */
    public RaftNode raft() {
        return raft;
    }

    /** Publishes the member's name and client URLs to the cluster. Call once, after the loops have started. */
    public void publish() {
        publisher.start();
    }

    /** Completes when the member is published and compared, and the cluster has a version: clients may be served. */
    public CompletableFuture<Void> published() {
        return published;
    }

    /** Times out renewals, and stops the clock of the leases while renewals are held up. */
    public List<Duty> leaseTimers() {
        return leases.timers();
    }

    /** The duties of the housekeeping thread. */
    public List<Duty> duties() {
        long now = clock.nanos();
        List<Duty> duties = new ArrayList<>();
        duties.add(leases.role());
        duties.add(reports);
        duties.add(PeriodicDuties.every(TOKENS_NANOS, now, access::doWork));
        duties.add(new ElectionTickAdvance(
                replication.inbox(),
                replication.peers()::activePeers,
                config.initialElectionTickAdvance() ? config.electionTicks() : 0,
                now));

        if (config.forceNewCluster()) {
            duties.add(PeriodicDuties.onlyEvery(
                    ForceRearming.CHECK_NANOS, now, new ForceRearming(config, walDirectory)::run));
        }
        duties.add(stateMachine.snapshots());
        Replica replica = replication.replica();
        if (replica != null) {
            duties.add(PeriodicDuties.onlyEvery(Replica.PROBE_NANOS, now, replica::probe));
        }
        duties.addAll(housekeeping.duties(now));
        duties.add(PeriodicDuties.onlyEvery(MemberPublisher.RETRY_NANOS, now, publisher::retry));
        return duties;
    }

    /**
     * @param writingNanos returns for a given time how long the current write of the log has taken
     * @param stalledNanos how long a loop has been stalled; 0 if none is
     */
    public Duty stallHandOver(LongUnaryOperator writingNanos, LongSupplier stalledNanos) {
        return new StallHandOver(
                replication.cluster(),
                replication.status(),
                replication.control(),
                now -> Math.max(stalledNanos.getAsLong(), raftLoop.isOvertaken() ? writingNanos.applyAsLong(now) : 0),
                replication.peers()::longestActive,
                TimeUnit.MILLISECONDS.toNanos(config.electionTimeoutMillis()),
                clock.nanos());
    }

    /** A duty of the housekeeping thread. */
    public Duty damageHandOver(DamageHandOver.Sender snapshots) {
        DamageHandOver handOver = new DamageHandOver(
                replication.cluster(),
                replication.status(),
                snapshots,
                member -> replication.peers().longestActive(List.of(member)) != null,
                replication.control()::transferLeadership);
        return PeriodicDuties.onlyEvery(
                TimeUnit.SECONDS.toNanos(1), clock.nanos(), () -> handOver.check(clock.nanos()));
    }

    /** The duties of the flushing thread. */
    public List<Duty> flushing() {
        Flusher store = stateMachine.store().flusher();
        Duty flusher = PeriodicDuties.every(
                () -> store.isIdle() ? IDLE_FLUSH_POLL_NANOS : FLUSH_POLL_NANOS, clock.nanos(), store::doWork);
        return Stream.concat(Stream.of(flusher), stateMachine.spaceLimits().stream())
                .toList();
    }

    /** Reads the history for watchers. That can take seconds, so leases and other housekeeping must not wait for it. */
    public Duty watching() {
        WatchHub hub = stateMachine.watches();
        return new Duty() {
            @Override
            public int doWork(long nowNanos) {
                return hub.doWork(nowNanos);
            }

            @Override
            public long nextDeadlineNanos() {
                return hub.nextDeadlineNanos();
            }
        };
    }

    /** Adds the queues of all parts to the metrics. */
    public void register(QueueMetrics metrics) {
        replication.register(metrics);
        housekeeping.register(metrics);
        metrics.register("apply", stateMachine.apply().queue());
        metrics.register(stateMachine.store().memory());
        metrics.register(stateMachine.watches());
        metrics.register(stateMachine.store());
    }

    /** Fails all requests that still wait, after the loops have stopped. */
    public void stop() {
        replication.stop();
        leases.lessor().stop();
    }

    private void onRole(RaftRole role, long leader, long term) {
        if (role == RaftRole.LEADER) {
            replication.filter().leads(term);
            // No other proposal has been given to the core in this term, so no write and no publication precedes it.
            raise.entry().filter(_ -> raft.acceptsProposals()).ifPresent(entry -> raft.propose(List.of(entry)));
            housekeeping.elected();
            leases.role().lead(term);
        } else {
            leases.role().stepDown();
        }
        meter.leaderChanged(leader);
        leaderLog.onLeader(leader, term);
        onLeader.run();
    }

    /** Informs the other parts about changes of the cluster. */
    private final class MembershipChanges implements ClusterListener {
        @Override
        public void member(long id, boolean present) {
            meter.member(id, present);
        }

        @Override
        public void members(Cluster.View now) {
            replication.peers().connectTo(now);
        }

        @Override
        public void version(@Nullable String before, String version) {
            meter.version(before, version);
            versionDecided.complete(null);
        }
    }
}
