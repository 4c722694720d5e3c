package dev.cairn.member.version;

import dev.cairn.member.membership.Cluster;
import dev.cairn.member.request.Completion;
import dev.cairn.member.request.Proposer;
import dev.cairn.member.request.ReadGate;
import dev.cairn.mvcc.range.StoreResponse;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.proto.membershippb.DowngradeInfoSetRequest;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Validates, enables and cancels a downgrade of the cluster, with etcd's checks in the same order. Each method
 * completes with the current cluster version, such as {@code 3.7}. Thread-safe; never blocks.
 */
public final class Downgrades {
    private static final Logger LOG = LoggerFactory.getLogger(Downgrades.class);

    private final Cluster cluster;
    private final ReadGate reads;
    private final Proposer proposer;

    public Downgrades(Cluster cluster, ReadGate reads, Proposer proposer) {
        this.cluster = cluster;
        this.reads = reads;
        this.proposer = proposer;
    }

    /** Checks whether the cluster can be downgraded to the version now. */
    public void validate(String version, Completion<String> completion) {
        checked(version, completion, target -> answer(completion));
    }

    /** Enables the downgrade; the leader then lowers the cluster version. */
    public void enable(String version, Completion<String> completion) {
        Completion<String> logged = Completion.of(completion::complete, error -> {
            LOG.atWarn()
                    .setMessage("reject downgrade request")
                    .addKeyValue("error", error.message())
                    .log();
            completion.fail(error);
        });
        checked(
                version,
                logged,
                target -> propose(
                        DowngradeInfoSetRequest.newBuilder().setEnabled(true).setVer(target.toString()),
                        logged.after(applied -> answer(logged))));
    }

    /** Cancels a downgrade. If there is none, or if it cannot be cancelled, this is only logged and not an error. */
    public void cancel(Completion<String> completion) {
        Consumer<String> failed = why -> {
            LOG.atWarn()
                    .setMessage("failed to cancel downgrade")
                    .addKeyValue("error", why)
                    .log();
            answer(completion);
        };
        Consumer<EtcdError> refused = error -> failed.accept(error.message());
        reads.await(Completion.of(
                index -> {
                    if (cluster.view().downgradeTarget() == null) {
                        failed.accept("etcdserver: no inflight downgrade job");
                        return;
                    }
                    propose(
                            DowngradeInfoSetRequest.newBuilder().setEnabled(false),
                            Completion.of(applied -> answer(completion), refused));
                },
                refused));
    }

    private void checked(String version, Completion<String> completion, Consumer<ServerVersion> next) {
        ServerVersion target = ServerVersion.parseShort(version);
        if (target == null) {
            completion.fail(EtcdError.DOWNGRADE_BAD_VERSION_FORMAT);
            return;
        }
        if (cluster.view().version() == null) {
            completion.fail(EtcdError.DOWNGRADE_NO_CLUSTER_VERSION);
            return;
        }
        // The check must not use a state older than this request.
        reads.await(completion.after(index -> {
            Cluster.View now = cluster.view();
            String current = now.version();
            if (current == null || !ServerVersion.require(current).mayDowngradeTo(target)) {
                completion.fail(EtcdError.DOWNGRADE_INVALID_TARGET);
            } else if (now.downgradeTarget() != null) {
                completion.fail(EtcdError.DOWNGRADE_IN_PROGRESS);
            } else {
                next.accept(target);
            }
        }));
    }

    private void propose(DowngradeInfoSetRequest.Builder set, Completion<StoreResponse> completion) {
        proposer.propose(InternalRaftRequest.newBuilder().setDowngradeInfoSet(set), completion);
    }

    private void answer(Completion<String> completion) {
        String version = cluster.view().version();
        if (version == null) {
            completion.fail(EtcdError.DOWNGRADE_NO_CLUSTER_VERSION);
        } else {
            completion.complete(ServerVersion.require(version).shortText());
        }
    }
}
