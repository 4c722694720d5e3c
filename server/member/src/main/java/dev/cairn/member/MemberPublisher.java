package dev.cairn.member;

import dev.cairn.config.EtcdUrl;
import dev.cairn.config.ServerConfig;
import dev.cairn.failpoint.FailPoint;
import dev.cairn.member.request.Completion;
import dev.cairn.member.request.Proposer;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.proto.membershippb.Attributes;
import dev.cairn.proto.membershippb.ClusterMemberAttrSetRequest;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Publishes the member's name and client URLs to the cluster through the log when the member starts. The member serves
 * clients only after that, however long it takes until there is a quorum.
 *
 * <p>A member that lags far behind the leader receives a snapshot of the leader's store, which may already contain its
 * proposal. The proposal is then never applied here and would only time out, so it is proposed again. Applying both
 * does no harm.
 *
 * <p>A failed proposal is repeated after a pause ({@link #retry}): a member that still has many entries to apply
 * refuses proposals immediately.
 *
 * <p>Thread-safe.
 */
final class MemberPublisher {
    private static final Logger LOG = LoggerFactory.getLogger(MemberPublisher.class);

    /** The maximum time between a failure and the next proposal. */
    static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final long clusterId;
    private final ClusterMemberAttrSetRequest request;
    private final Proposer proposer;
    private final Runnable published;
    /** Whether the member is started and the request is not applied here yet. */
    private final AtomicBoolean pending = new AtomicBoolean();

    private final AtomicBoolean failed = new AtomicBoolean();

    /** @param published runs once, when the request has been applied here */
    MemberPublisher(long clusterId, ClusterMemberAttrSetRequest request, Proposer proposer, Runnable published) {
        this.clusterId = clusterId;
        this.request = request;
        this.proposer = proposer;
        this.published = published;
    }

    static ClusterMemberAttrSetRequest request(long memberId, ServerConfig config) {
        Attributes.Builder attributes = Attributes.newBuilder().setName(config.name());
        config.advertiseClientUrls().stream().map(EtcdUrl::text).forEach(attributes::addClientUrls);
        return ClusterMemberAttrSetRequest.newBuilder()
                .setMemberID(memberId)
                .setMemberAttributes(attributes)
                .build();
    }

    void start() {
        FailPoint.BEFORE_PUBLISHING.hit();
        pending.set(true);
        propose();
    }

    /** Proposes once more, because the earlier proposal may never be applied here. */
    void republish() {
        if (pending.get()) {
            propose();
        }
    }

    /** Proposes again if a proposal has failed since the last call. To be called periodically. */
    void retry() {
        if (failed.compareAndSet(true, false)) {
            republish();
        }
    }

    private void propose() {
        proposer.propose(
                InternalRaftRequest.newBuilder().setClusterMemberAttrSet(request),
                Completion.of(response -> applied(), this::fail));
    }

    private void fail(EtcdError error) {
        if (error == EtcdError.STOPPED || !pending.get()) {
            return;
        }
        LOG.atWarn()
                .setMessage("failed to publish local member to cluster through raft")
                .addKeyValue("error", error.message())
                .log();
        failed.set(true);
    }

    private void applied() {
        if (!pending.compareAndSet(true, false)) {
            return;
        }
        LOG.atInfo()
                .setMessage("published local member to cluster through raft")
                .addKeyValue("local-member-id", Long.toHexString(request.getMemberID()))
                .addKeyValue("local-member-attributes", request.getMemberAttributes())
                .addKeyValue("cluster-id", Long.toHexString(clusterId))
                .log();
        published.run();
    }
}
