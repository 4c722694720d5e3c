package dev.cairn.member;

import dev.cairn.auth.AuthStore;
import dev.cairn.config.FeatureGate;
import dev.cairn.config.ServerConfig;
import dev.cairn.loops.NanoClock;
import dev.cairn.member.guard.AppliedStates;
import dev.cairn.member.guard.DivergenceGuard;
import dev.cairn.member.guard.MessageFilter;
import dev.cairn.member.loop.LogLoop;
import dev.cairn.member.loop.LogReader;
import dev.cairn.member.loop.LoggedEntries;
import dev.cairn.member.loop.LoopLimits;
import dev.cairn.member.loop.MeteredProposer;
import dev.cairn.member.loop.PendingRevocations;
import dev.cairn.member.loop.Proposals;
import dev.cairn.member.loop.RaftControl;
import dev.cairn.member.loop.RaftInbox;
import dev.cairn.member.loop.ReadIndexQueue;
import dev.cairn.member.loop.RequestIds;
import dev.cairn.member.loop.StatusBoard;
import dev.cairn.member.loop.TimeoutCause;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.EntrySettings;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.QuorumContact;
import dev.cairn.member.membership.Replica;
import dev.cairn.member.meter.MemberMeter;
import dev.cairn.member.meter.QueueMetrics;
import dev.cairn.member.request.Proposer;
import dev.cairn.raft.message.Message;
import dev.cairn.raft.message.MessageType;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The way into the replicated log: the queues that the Raft loop takes its work from, the log loop, and the connections
 * to the other members. The parts that it returns are thread-safe unless they say otherwise.
 */
public final class Replication {
    /** The time in which a request must reach a quorum is this plus twice the election timeout. */
    private static final long REQUEST_TIMEOUT_MILLIS = 5000;

    private final Cluster cluster;
    private final StatusBoard status;
    private final RequestIds ids;
    private final Duration requestTimeout;
    private final DivergenceGuard divergence;
    private final MessageFilter filter;
    private final RaftInbox inbox;
    private final LogReader logReader;
    private final LoggedEntries loggedEntries;
    private final MemberEnvironment.Peers peers;
    private final Proposals proposals;
    private final Proposer internalProposer;
    private final RaftControl control;
    private final ReadIndexQueue reads;
    private final PendingRevocations revocations = new PendingRevocations();
    private final @Nullable Replica replica;
    private final LogLoop log;

    Replication(
            ServerConfig config,
            RecoveredState state,
            AuthStore users,
            LongSupplier appliedIndex,
            MemberMeter meter,
            MemberEnvironment environment) {
        NanoClock clock = environment.clock();
        long timeoutMillis = REQUEST_TIMEOUT_MILLIS + 2 * config.electionTimeoutMillis();
        requestTimeout = Duration.ofMillis(timeoutMillis);
        cluster = new Cluster(state.identity(), state.store());
        status = new StatusBoard(cluster.localId(), appliedIndex, clock);
        ids = RequestIds.forStart(state.identity().memberId(), environment.wallClockMillis(), environment::randomBelow);
        LoopLimits limits = environment.limits().loops();
        divergence = new DivergenceGuard(
                new AppliedStates(state.store(), cluster, state.committedEntries()),
                cluster,
                state.raftStorage().lastIndex(),
                clock,
                environment::wakeHouse);
        filter = new MessageFilter(
                cluster,
                divergence,
                state.store().quotas(),
                () -> users.snapshot().hasRestrictedUser(),
                state.hardState().term());
        inbox = new RaftInbox(limits, environment::wakeRaft, environment::runRaft, filter::incoming);
        peers = environment.connect(cluster, inbox, filter);
        logReader = new LogReader(state.wal().entries(), environment::wakeLogReader, environment::wakeRaft);
        loggedEntries =
                new LoggedEntries(state.raftStorage(), logReader, config.snapshotCatchupEntries(), limits, clock);
        var settings = new EntrySettings(
                config.maxLearners(), MemberLeases.options(config).minTtlSeconds());
        proposals = new Proposals(
                ids,
                status,
                config.maxRequestBytes(),
                timeoutMillis,
                config.isEnabled(FeatureGate.PRIORITY_REQUEST),
                new TimeoutCause(
                        status, config.electionTimeoutMillis(), new QuorumContact(cluster, status, peers)::heldSince),
                limits,
                settings,
                environment::wakeRaft,
                clock);
        internalProposer = new MeteredProposer(proposals, meter.server());
        control = new RaftControl(
                limits, settings, ids, status, timeoutMillis, environment::removed, environment::wakeRaft, clock);
        reads = new ReadIndexQueue(
                limits, status, ids, timeoutMillis, environment::readExecutor, meter, environment::wakeRaft, clock);
        replica = config.replica() ? new Replica(cluster, status, reads, config.replicaMaxLag(), clock) : null;
        if (replica != null) {
            meter.bind(status, replica);
        }
        log = new LogLoop(
                state.wal(),
                state.hardState(),
                state.snapshots(),
                environment.onDurable(inbox::durable),
                limits,
                environment::wakeLog);
    }

    public long memberId() {
        return cluster.localId();
    }

    /** A number that no other request of this cluster has. */
    public long nextId() {
        return ids.next();
    }

    public Cluster cluster() {
        return cluster;
    }

    public StatusBoard status() {
        return status;
    }

    public Duration requestTimeout() {
        return requestTimeout;
    }

    public RaftInbox inbox() {
        return inbox;
    }

    public MemberEnvironment.Peers peers() {
        return peers;
    }

    /** Whether each other member has shown that it runs Cairn. */
    boolean allRunCairn() {
        return cluster.view().members().stream()
                .allMatch(member -> member.id() == memberId() || filter.runsCairn(member.id()));
    }

    /**
     * Whether a quorum has shown that it applies the entries of this build. etcd gets a snapshot in their place, but an
     * earlier build would get the entries.
     */
    boolean mayCommitForThisBuild() {
        List<Member> voters = cluster.view().voters();
        long able = voters.stream()
                .filter(voter -> voter.id() == memberId() || filter.runsCairn(voter.id()))
                .count();
        return able > voters.size() / 2 && !divergence.hasPeerOfEarlierBuild();
    }

    public DivergenceGuard divergence() {
        return divergence;
    }

    public MessageFilter filter() {
        return filter;
    }

    /** Sends those of the Raft loop's messages that the {@link #filter} lets pass. */
    void send(List<Message> messages) {
        List<Message> passed = new ArrayList<>(messages.size());
        for (Message wanted : messages) {
            Message message = filter.outgoing(wanted);
            if (message != null) {
                passed.add(message);
            } else if (wanted.type() == MessageType.SNAP) {
                inbox.snapshotLost(wanted.to());
            }
        }
        peers.send(passed);
    }

    public Proposals proposals() {
        return proposals;
    }

    /** Proposes requests as they are, without a caller, and counts those that fail. */
    public Proposer internalProposer() {
        return internalProposer;
    }

    public RaftControl control() {
        return control;
    }

    PendingRevocations revocations() {
        return revocations;
    }

    public ReadIndexQueue reads() {
        return reads;
    }

    /** Null without {@code --replica}. */
    public @Nullable Replica replica() {
        return replica;
    }

    /** Whether the member has {@code --replica} and is not a voter. */
    public boolean isReplica() {
        return replica != null && replica.isActive();
    }

    public LogLoop log() {
        return log;
    }

    public LogReader logReader() {
        return logReader;
    }

    LoggedEntries loggedEntries() {
        return loggedEntries;
    }

    void register(QueueMetrics metrics) {
        metrics.register("proposals", proposals.queue());
        metrics.register("large-proposals", proposals.largeQueue());
        metrics.register("member-changes", control.queue());
        metrics.register("linearizable-reads", reads);
        metrics.register("raft-messages", inbox.queue());
        metrics.register("log-appends", log.queue());
    }

    /**
     * Times out requests in place of the Raft loop, which shares its thread with the log in a cluster of one member and
     * then hangs with the disk. Any thread.
     */
    public void failOverdue(long nowNanos) {
        proposals.failOverdue(nowNanos);
        control.failOverdue(nowNanos);
        reads.failOverdue(nowNanos);
    }

    /** Fails everything that waits for the Raft loop. */
    void stop() {
        proposals.stop();
        control.stop();
        reads.stop();
    }
}
