package dev.cairn.member.version;

import dev.cairn.loops.Duty;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.request.Completion;
import dev.cairn.member.request.MemberStatus;
import dev.cairn.member.request.Proposer;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.proto.membershippb.ClusterVersionSetRequest;
import dev.cairn.proto.membershippb.DowngradeInfoSetRequest;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sets the cluster version while this member is the leader: at once when none has been decided, otherwise at intervals.
 * The version is that of the oldest member or, while a downgrade is enabled, its target. A downgrade ends when every
 * member runs the target version.
 *
 * <p>A duty of the housekeeping thread. At most one query or proposal is in flight.
 */
public final class VersionMonitor implements Duty {
    private static final Logger LOG = LoggerFactory.getLogger(VersionMonitor.class);
    private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** Determines the releases of all members. Must not block. */
    public interface MemberVersions {
        /**
         * Queries every member.
         *
         * @param answer called once, on any thread, with the release of the oldest member; null when one of them cannot
         *     be queried
         */
        void oldest(Cluster.View members, Consumer<@Nullable ServerVersion> answer);
    }

    private final Cluster cluster;
    private final MemberStatus status;
    private final Proposer proposer;
    private final MemberVersions versions;
    private final long downgradeCheckNanos;
    /** Set from a query to the members until the resulting proposal has completed. */
    private final AtomicBoolean busy = new AtomicBoolean();
    /** Set when this member has become the leader, for an immediate check. */
    private final AtomicBoolean elected = new AtomicBoolean();

    private long nextNanos;
    private long nextDowngradeNanos;

    /** @param downgradeCheckNanos the interval at which to check whether a downgrade has finished; 0 for never */
    public VersionMonitor(
            Cluster cluster,
            MemberStatus status,
            Proposer proposer,
            MemberVersions versions,
            long downgradeCheckNanos,
            long nowNanos) {
        this.cluster = cluster;
        this.status = status;
        this.proposer = proposer;
        this.versions = versions;
        this.downgradeCheckNanos = downgradeCheckNanos;
        this.nextNanos = nowNanos + INTERVAL_NANOS;
        this.nextDowngradeNanos = nowNanos + downgradeCheckNanos;
    }

    /** This member has become the leader. Any thread. The caller must wake the housekeeping thread. */
    public void elected() {
        elected.set(true);
    }

    @Override
    public int doWork(long nowNanos) {
        int work = 0;
        Cluster.View now = cluster.view();
        if (elected.getAndSet(false) || nowNanos - nextNanos >= 0) {
            nextNanos = nowNanos + INTERVAL_NANOS;
            work += decide(now);
        }
        if (downgradeCheckNanos > 0 && nowNanos - nextDowngradeNanos >= 0) {
            nextDowngradeNanos = nowNanos + downgradeCheckNanos;
            work += endDowngrade(now);
        }
        return work;
    }

    @Override
    public long nextDeadlineNanos() {
        return downgradeCheckNanos > 0 && nextDowngradeNanos - nextNanos < 0 ? nextDowngradeNanos : nextNanos;
    }

    private int decide(Cluster.View now) {
        if (!status.isLeader() || !busy.compareAndSet(false, true)) {
            return 0;
        }
        versions.oldest(now, oldest -> decide(now, oldest));
        return 1;
    }

    private void decide(Cluster.View now, @Nullable ServerVersion oldest) {
        ServerVersion next = decision(now, oldest);
        if (next == null || !status.isLeader()) {
            busy.set(false);
            return;
        }
        String current = now.version();
        if (current == null) {
            LOG.atInfo()
                    .setMessage("setting up initial cluster version using v3 API")
                    .addKeyValue("cluster-version", next.shortText())
                    .log();
        } else {
            LOG.atInfo()
                    .setMessage("updating cluster version using v3 API")
                    .addKeyValue("from", ServerVersion.require(current).shortText())
                    .addKeyValue("to", next.shortText())
                    .log();
        }
        ClusterVersionSetRequest set =
                ClusterVersionSetRequest.newBuilder().setVer(next.toString()).build();
        propose(InternalRaftRequest.newBuilder().setClusterVersionSet(set), "failed to update cluster version");
    }

    /** The new cluster version; null when it need not change. */
    private static @Nullable ServerVersion decision(Cluster.View now, @Nullable ServerVersion oldest) {
        String decided = now.version();
        if (decided == null) {
            return oldest != null ? oldest : ServerVersion.OLDEST;
        }
        if (oldest == null) {
            return null;
        }
        ServerVersion current = ServerVersion.require(decided);
        String downgrade = now.downgradeTarget();
        if (downgrade == null) {
            return current.isOlderThan(oldest) && current.major() == oldest.major() ? oldest : null;
        }
        ServerVersion target = ServerVersion.require(downgrade);
        if (target.equals(current)) {
            return null;
        }
        if (!current.mayDowngradeTo(target) || !oldest.mayDowngradeTo(target)) {
            LOG.atError()
                    .setMessage("Failed to monitor cluster version: invalid downgrade target")
                    .addKeyValue("downgrade-target", target)
                    .addKeyValue("cluster-version", current)
                    .addKeyValue("minimal-server-version", oldest)
                    .log();
            return null;
        }
        return target;
    }

    private int endDowngrade(Cluster.View now) {
        String target = now.downgradeTarget();
        if (target == null || !status.isLeader() || !busy.compareAndSet(false, true)) {
            return 0;
        }
        versions.oldest(now, oldest -> endDowngrade(target, oldest));
        return 1;
    }

    private void endDowngrade(String target, @Nullable ServerVersion oldest) {
        if (!ServerVersion.require(target).equals(oldest)) {
            LOG.atWarn()
                    .setMessage("remotes server has mismatching etcd version")
                    .addKeyValue("current-server-version", oldest)
                    .addKeyValue("target-version", target)
                    .log();
            busy.set(false);
            return;
        }
        LOG.atInfo()
                .setMessage("the cluster has been downgraded")
                .addKeyValue("cluster-version", target)
                .log();
        DowngradeInfoSetRequest set =
                DowngradeInfoSetRequest.newBuilder().setEnabled(false).build();
        propose(InternalRaftRequest.newBuilder().setDowngradeInfoSet(set), "failed to cancel downgrade");
    }

    private void propose(InternalRaftRequest.Builder request, String failure) {
        proposer.propose(request, Completion.of(applied -> busy.set(false), error -> {
            // Repeated at the next interval.
            busy.set(false);
            LOG.atWarn()
                    .setMessage(failure)
                    .addKeyValue("error", error.message())
                    .log();
        }));
    }
}
