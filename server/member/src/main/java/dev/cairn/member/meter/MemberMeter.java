package dev.cairn.member.meter;

import dev.cairn.config.FeatureGate;
import dev.cairn.config.ServerConfig;
import dev.cairn.lease.LeaseMeter;
import dev.cairn.member.apply.Alarms;
import dev.cairn.member.apply.BackendQuota;
import dev.cairn.member.guard.DivergenceGuard;
import dev.cairn.member.guard.PeerState;
import dev.cairn.member.loop.Proposals;
import dev.cairn.member.loop.ReadIndexListener;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.membership.Reconfiguration;
import dev.cairn.member.membership.Replica;
import dev.cairn.member.request.MemberStatus;
import dev.cairn.member.version.ServerVersion;
import dev.cairn.mvcc.store.SharedStore;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.EtcdVersion;
import dev.cairn.proto.etcdserverpb.AlarmType;
import dev.cairn.telemetry.metrics.Metrics;
import dev.cairn.telemetry.metrics.ServerMetrics;
import dev.cairn.watch.WatchHub;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Connects the parts of the member with its metrics: counts the events that they report, and reads their gauges at each
 * scrape. Thread-safe.
 */
public final class MemberMeter
        implements ReadIndexListener, LeaseMeter, Reconfiguration.PromotionListener, Alarms.Listener {
    private final Metrics metrics;
    private final long memberId;
    /** Confined to the Raft loop. */
    private long lastLeader;

    public MemberMeter(Metrics metrics, long memberId, ServerConfig config) {
        this.metrics = metrics;
        this.memberId = memberId;
        setFeatures(config);
    }

    /** For the parts that count by themselves. */
    public ServerMetrics server() {
        return metrics.server;
    }

    /** Connects the gauges of the server with their sources. */
    public void bind(MemberStatus status, Proposals proposals, BackendQuota quota, LongSupplier authRevision) {
        metrics.server.id.with(MemberIdentity.hex(memberId)).set(1);
        metrics.server.version.with(EtcdVersion.SERVER).set(1);
        metrics.server.goVersion.with("java" + Runtime.version().feature()).set(1);
        metrics.server.hasLeader.setSupplier(() -> status.hasLeader() ? 1 : 0);
        metrics.server.isLeader.setSupplier(() -> status.isLeader() ? 1 : 0);
        metrics.server.isLearner.setSupplier(() -> status.isLearner() ? 1 : 0);
        metrics.server.proposalsCommittedTotal.setSupplier(status::committedIndex);
        metrics.server.proposalsAppliedTotal.setSupplier(status::appliedIndex);
        metrics.server.proposalsPending.setSupplier(proposals::pending);
        metrics.server.quotaBackendBytes.set(quota.limitBytes());
        metrics.server.authRevision.setSupplier(authRevision::getAsLong);
    }

    /** Connects the gauges of the comparison with the peers with their source. */
    public void bind(DivergenceGuard divergence) {
        metrics.cairn.matchingPeers.setSupplier(
                () -> divergence.peers().stream().filter(PeerState::matches).count());
        metrics.cairn.differingPeers.setSupplier(
                () -> divergence.peers().stream().filter(PeerState::differs).count());
    }

    /** Connects the gauges of the store with their sources. */
    public void bind(SharedStore store, WatchHub watches) {
        metrics.mvcc.currentRevision.setSupplier(store::currentRevision);
        // -1 before the first compaction, as in etcd.
        metrics.mvcc.compactRevision.setSupplier(() -> store.compactedRevision() <= 0 ? -1 : store.compactedRevision());
        metrics.mvcc.keysTotal.setSupplier(store::keys);
        metrics.mvcc.dbTotalSizeInBytes.setSupplier(store::totalSize);
        metrics.mvcc.dbTotalSizeInUseInBytes.setSupplier(store::sizeInUse);
        metrics.mvcc.watchStreamTotal.setSupplier(watches::streams);
        metrics.mvcc.watcherTotal.setSupplier(watches::watchers);
        metrics.mvcc.slowWatcherTotal.setSupplier(watches::slowWatchers);
        metrics.mvcc.pendingEventsTotal.setSupplier(watches::eventsPending);
        metrics.mvcc.eventsTotal.setSupplier(watches::eventsSent);
        metrics.mvcc.dbOpenReadTransactions.setSupplier(
                () -> store.backendStats().readers());
    }

    /** Connects the gauges of a member with {@code --replica} with their sources. */
    public void bind(MemberStatus status, Replica replica) {
        metrics.cairn.replica.setSupplier(() -> status.isLearner() ? 1 : 0);
        metrics.cairn.replicaLagSeconds.setSupplier(() -> replica.lag().toMillis() / 1000.0);
    }

    private void setFeatures(ServerConfig config) {
        for (FeatureGate gate : FeatureGate.values()) {
            metrics.server
                    .featureEnabled
                    .with(gate.gateName(), gate.stage().name())
                    .set(config.isEnabled(gate));
        }
        for (FeatureGate.Stage stage : FeatureGate.Stage.values()) {
            metrics.server.featureEnabled.with(stage.all(), stage.name()).set(config.isEnabled(stage));
        }
    }

    @Override
    public void onGrant(long ttlSeconds) {
        metrics.server.leaseGrantedTotal.increment();
        metrics.server.leaseTtlTotal.observe(ttlSeconds);
    }

    @Override
    public void onRenew() {
        metrics.server.leaseRenewedTotal.increment();
    }

    @Override
    public void onRevoke() {
        metrics.server.leaseRevokedTotal.increment();
    }

    /** Called when the member's role or the leader known to it has changed. */
    public void leaderChanged(long leader) {
        if (leader != 0 && leader != lastLeader) {
            metrics.server.leaderChangesSeenTotal.increment();
        }
        lastLeader = leader;
    }

    /** A member was added or removed. */
    public void member(long id, boolean present) {
        metrics.network
                .knownPeers
                .with(MemberIdentity.hex(memberId), MemberIdentity.hex(id))
                .set(present ? 1 : 0);
    }

    /** The cluster's version was decided or has changed. */
    public void version(@Nullable String before, String now) {
        if (before != null) {
            metrics.server
                    .clusterVersion
                    .with(ServerVersion.require(before).shortText())
                    .set(0);
        }
        metrics.server
                .clusterVersion
                .with(ServerVersion.require(now).shortText())
                .set(1);
    }

    @Override
    public void onAlarm(long member, AlarmType type, boolean raised) {
        metrics.server.alarms.with(MemberIdentity.hex(member), type.name()).set(raised);
    }

    @Override
    public void promoted(@Nullable EtcdError error) {
        if (error == null) {
            metrics.server.learnerPromoteSuccesses.increment();
        } else if (error != EtcdError.NO_LEADER) {
            metrics.server.learnerPromoteFailures.with(reason(error)).increment();
        }
    }

    /** etcd uses the messages of its inner errors as labels. */
    private static String reason(EtcdError error) {
        return switch (error) {
            case MEMBER_NOT_FOUND -> "membership: ID not found";
            case MEMBER_NOT_LEARNER -> "membership: can only promote a learner member";
            default -> error.message();
        };
    }

    @Override
    public void retried() {
        metrics.server.slowReadIndexesTotal.increment();
    }

    @Override
    public void failed() {
        metrics.server.readIndexesFailedTotal.increment();
    }
}
