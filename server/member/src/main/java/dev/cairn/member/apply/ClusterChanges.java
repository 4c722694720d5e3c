package dev.cairn.member.apply;

import com.google.protobuf.MessageLite;
import dev.cairn.member.membership.ChangeListener;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.IntendedMembers;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberFormat;
import dev.cairn.member.version.ServerVersion;
import dev.cairn.proto.cairnpb.NoArguments;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.proto.membershippb.ClusterMemberAttrSetRequest;
import dev.cairn.proto.membershippb.DowngradeInfoSetRequest;
import dev.cairn.raft.message.ConfChange;
import dev.cairn.raft.message.ConfChangeFormat;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.EntryType;
import java.io.IOException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies the entries about the cluster itself: configuration changes, published member attributes, the intended
 * members, the cluster version and downgrades. Confined to the apply loop.
 */
public final class ClusterChanges {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterChanges.class);

    private final Cluster cluster;
    private final int learnersMax;
    private final ChangeListener listener;
    private final Runnable snapshotForced;

    /**
     * @param learnersMax the limit on learners for the entries of etcd and of earlier builds, which do not name one
     * @param snapshotForced requests a Raft snapshot at the entry that is being applied
     */
    public ClusterChanges(Cluster cluster, int learnersMax, ChangeListener listener, Runnable snapshotForced) {
        this.cluster = cluster;
        this.learnersMax = learnersMax;
        this.listener = listener;
        this.snapshotForced = snapshotForced;
    }

    /** The members according to the entries applied so far. */
    Cluster.View view() {
        return cluster.view();
    }

    /** @return the response; null when the request is of another kind */
    @Nullable
    MessageLite carryOut(InternalRaftRequest request) {
        if (request.hasClusterVersionSet()) {
            setVersion(request.getClusterVersionSet().getVer());
            return request.getClusterVersionSet();
        }
        if (request.hasClusterMemberAttrSet()) {
            ClusterMemberAttrSetRequest set = request.getClusterMemberAttrSet();
            cluster.updateAttributes(
                    set.getMemberID(),
                    set.getMemberAttributes().getName(),
                    set.getMemberAttributes().getClientUrlsList());
            return set;
        }
        if (request.hasDowngradeInfoSet()) {
            DowngradeInfoSetRequest set = request.getDowngradeInfoSet();
            cluster.setDowngrade(set.getEnabled() ? set.getVer() : null);
            return set;
        }
        IntendedMembers intended = IntendedMembers.in(request);
        if (intended != null) {
            cluster.declare(intended);
            return NoArguments.getDefaultInstance();
        }
        if (request.hasDowngradeVersionTest()) {
            // Tests write this request to make a log look like that of a newer release. It has no other effect.
            return request.getDowngradeVersionTest();
        }
        return null;
    }

    private void setVersion(String version) {
        ServerVersion next = ServerVersion.require(version);
        if (ServerVersion.current().isOlderThan(next)) {
            throw new IllegalStateException(
                    "invalid downgrade; server version is lower than determined cluster version: "
                            + ServerVersion.current() + " < " + next);
        }
        String before = cluster.view().version();
        cluster.setVersion(version);
        if (before != null && next.isOlderThan(ServerVersion.require(before))) {
            // The older release must not find entries in the log that only the newer one can write.
            LOG.atInfo()
                    .setMessage("Cluster version downgrade detected, forcing snapshot")
                    .addKeyValue("prev-cluster-version", before)
                    .addKeyValue("new-cluster-version", version)
                    .log();
            snapshotForced.run();
        }
    }

    /** @return the change for the core to apply; a refused change has the node ID 0, so that it has no effect */
    ConfChange apply(Entry entry) {
        if (entry.type() != EntryType.CONF_CHANGE) {
            throw new IllegalStateException("unsupported joint configuration change in log entry " + entry.index());
        }
        ConfChange change = ConfChangeFormat.decode(entry.data());
        Cluster.Refusal refusal = apply(change);
        listener.applied(change.id(), cluster.view(), refusal == null ? null : refusal.error());
        if (refusal == null) {
            return change;
        }
        LOG.atError()
                .setMessage("Validation on configuration change failed")
                .addKeyValue("member", Long.toHexString(change.nodeId()))
                .addKeyValue("reason", refusal)
                .log();
        return new ConfChange(change.id(), change.type(), 0, change.context());
    }

    private Cluster.@Nullable Refusal apply(ConfChange change) {
        if (change.nodeId() == 0) {
            return null;
        }
        switch (change.type()) {
            case ADD_NODE, ADD_LEARNER_NODE -> {
                MemberFormat.Change described = decodeMember(change);
                Cluster.Refusal refusal = cluster.view().check(described, learnersMax);
                if (refusal != null) {
                    return refusal;
                }
                if (described.promote()) {
                    cluster.promote(change.nodeId());
                } else {
                    withdrawIf(!described.requested()
                            && intended().excludes(described.member().peerUrls()));
                    cluster.add(described.member());
                }
            }
            case REMOVE_NODE -> {
                Cluster.Refusal refusal = cluster.view().checkRemove(change.nodeId());
                if (refusal != null) {
                    cluster.removalRefused(change.nodeId(), change.context());
                    return refusal;
                }
                // Only an operator's removal has no context. A listed member would join again at once.
                Member leaving = Objects.requireNonNull(cluster.view().member(change.nodeId()));
                withdrawIf(change.context().isEmpty() && intended().names(leaving.peerUrls()));
                cluster.remove(change.nodeId(), change.context());
                if (change.nodeId() == cluster.localId()) {
                    listener.removedSelf();
                }
            }
            case UPDATE_NODE -> {
                Member member = decodeMember(change).member();
                Cluster.Refusal refusal = cluster.view().checkUpdate(change.nodeId(), member.peerUrls());
                if (refusal != null) {
                    return refusal;
                }
                withdrawIf(intended().excludes(member.peerUrls()));
                cluster.updatePeerUrls(change.nodeId(), member.peerUrls());
            }
        }
        return null;
    }

    private IntendedMembers intended() {
        return cluster.view().intended();
    }

    private void withdrawIf(boolean isContradicted) {
        if (isContradicted) {
            cluster.withdrawIntended();
        }
    }

    private static MemberFormat.Change decodeMember(ConfChange change) {
        try {
            MemberFormat.Change described = MemberFormat.decodeChange(change.context());
            if (described.member().id() != change.nodeId()) {
                throw new IllegalStateException("configuration change for member " + Long.toHexString(change.nodeId())
                        + " has the context of member "
                        + Long.toHexString(described.member().id()));
            }
            return described;
        } catch (IOException e) {
            throw new IllegalStateException("invalid context of configuration change", e);
        }
    }
}
