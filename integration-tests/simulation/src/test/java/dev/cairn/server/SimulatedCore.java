package dev.cairn.server;

import com.google.protobuf.MessageLite;
import dev.cairn.lease.Lessor;
import dev.cairn.mvcc.MvccStore;
import dev.cairn.proto.cairnpb.QuotaRefusal;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.raft.RaftNode;
import dev.cairn.server.access.TokenProviders;
import dev.cairn.server.api.Completion;
import dev.cairn.server.api.EtcdError;
import dev.cairn.server.api.LeaseRenewals;
import dev.cairn.server.api.Proposer;
import dev.cairn.server.apply.Alarms;
import dev.cairn.server.apply.ApplyLoop;
import dev.cairn.server.apply.NoSpaceAlarmRelease;
import dev.cairn.server.bootstrap.Bootstrap;
import dev.cairn.server.config.ServerConfig;
import dev.cairn.server.loop.LogLoop;
import dev.cairn.server.loop.Proposals;
import dev.cairn.server.loop.RaftControl;
import dev.cairn.server.loop.RaftInbox;
import dev.cairn.server.loop.RaftLoop;
import dev.cairn.server.loop.ReadIndexQueue;
import dev.cairn.server.loop.StatusBoard;
import dev.cairn.server.membership.Cluster;
import dev.cairn.server.metrics.Metrics;
import dev.cairn.server.thread.Duty;
import dev.cairn.watch.WatchHub;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongUnaryOperator;

/**
 * Gives a simulation access to the server's own core of a member, which is package-private because production code
 * outside the package does not need it. The fields are those of {@link MemberCore} and are confined like there.
 */
public final class SimulatedCore {
    public final MvccStore store;
    public final Cluster cluster;
    public final StatusBoard status;
    public final Proposals proposals;
    /** Proposes on behalf of the member itself. */
    public final Proposer own;

    public final RaftControl control;
    public final ReadIndexQueue reads;
    public final Alarms alarms;
    public final Lessor lessor;
    public final LeaseRenewals renewals;
    public final WatchHub watches;
    public final RaftInbox inbox;
    public final RaftNode raft;
    public final RaftLoop raftLoop;
    public final LogLoop log;
    public final ApplyLoop apply;

    private final MemberCore core;
    private final MemberEnvironment surroundings;
    private final MemberPublisher publication;

    /** @param metrics are only written, never read */
    public SimulatedCore(
            ServerConfig config,
            Bootstrap.Result boot,
            SecureRandom random,
            Metrics metrics,
            MemberEnvironment surroundings,
            long wallClockMillis) {
        this.surroundings = surroundings;
        core = new MemberCore(
                config,
                boot,
                TokenProviders.none(),
                random,
                new MetricsBinder(metrics),
                metrics.server,
                surroundings,
                wallClockMillis);
        store = core.store;
        cluster = core.cluster;
        status = core.status;
        proposals = core.proposals;
        own = core.own;
        control = core.control;
        reads = core.reads;
        alarms = core.alarms;
        lessor = core.lessor;
        renewals = core.renewals;
        watches = core.watches;
        inbox = core.inbox;
        raft = core.raft;
        raftLoop = core.raftLoop;
        log = core.log;
        apply = core.apply;
        publication = new MemberPublisher(
                boot.identity().clusterId(),
                MemberPublisher.request(boot.identity().memberId(), config),
                core.own,
                () -> {});
    }

    /** Publishes the member's attributes to the cluster. Called after the loops have started. */
    public void publish() {
        publication.start();
    }

    /** Publishes the attributes again after the store has been replaced. */
    public void publishAgain() {
        publication.republish();
    }

    /**
     * Proposes like the services do: rejects the request immediately if there is no room, and adds the user if
     * authentication is enabled.
     */
    public void propose(
            InternalRaftRequest.Builder request,
            String user,
            Completion<MessageLite> completion,
            Runnable onQuotaRefusal) {
        EtcdError refusal = core.admission.refusal(request);
        if (refusal != null) {
            completion.fail(refusal);
            return;
        }
        if (core.authentication.access().isOn()) {
            request.getHeaderBuilder().setUsername(user).setAuthRevision(authRevision());
        }
        proposals.propose(request, completion.after(result -> {
            if (result instanceof QuotaRefusal) {
                // To the clients it is like this error: a refusal without any effect.
                onQuotaRefusal.run();
                completion.fail(EtcdError.REQUEST_TOO_LARGE);
            } else {
                completion.complete(result);
            }
        }));
    }

    /** The revision of users and permissions. */
    public long authRevision() {
        return core.authentication.revision();
    }

    /** The work of the flush thread. */
    public Duty flushing() {
        return core.flushing();
    }

    /**
     * The work of the housekeeping thread, except for tasks that need connections of their own.
     *
     * @param logBusyNanos returns how long the log has been busy with the same write, at a given time
     */
    public List<Duty> duties(LongUnaryOperator logBusyNanos) {
        long self = cluster.identity().memberId();
        List<Duty> duties = new ArrayList<>(core.duties());
        duties.add(core.stallHandOver(logBusyNanos));
        duties.add(new NoSpaceAlarmRelease(
                core.quota,
                core.alarms,
                core.own,
                self,
                () -> status.leader() == self,
                surroundings.clock().nanos()));
        duties.add(PeriodicDuties.onlyEvery(
                MemberPublisher.RETRY_NANOS, surroundings.clock().nanos(), publication::retry));
        return duties;
    }
}
