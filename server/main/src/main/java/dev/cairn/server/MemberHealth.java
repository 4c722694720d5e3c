package dev.cairn.server;

import com.google.protobuf.ByteString;
import dev.cairn.loops.Watchdog;
import dev.cairn.member.MemberCore;
import dev.cairn.member.Replication;
import dev.cairn.member.StateMachine;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.Replica;
import dev.cairn.member.request.Completion;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.range.RangeResult;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.AlarmType;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.telemetry.metrics.Metrics;
import dev.cairn.transport.http.HealthHandlers;
import dev.cairn.transport.http.HealthSource;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;

/** What the health checks ask a member, and their metrics. Thread-safe; never blocks. */
final class MemberHealth implements HealthSource, HealthHandlers.HealthCounter {
    /** The key that health checks read. */
    private static final RangeRequest HEALTH_KEY = RangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("health"))
            .setLimit(1)
            .build();

    private final ServerResources resources;
    private final Replication replication;
    private final StateMachine stateMachine;
    private final Watchdog watchdog;
    private final Metrics metrics;

    MemberHealth(ServerResources resources, MemberCore core, Watchdog watchdog) {
        this.resources = resources;
        this.watchdog = watchdog;
        replication = core.replication();
        stateMachine = core.stateMachine();
        metrics = resources.metrics;
    }

    @Override
    public Set<Alarm> alarms() {
        return HealthHandlers.alarms(
                stateMachine.alarms().isActive(AlarmType.NOSPACE),
                stateMachine.alarms().isActive(AlarmType.CORRUPT));
    }

    @Override
    public boolean hasLeader() {
        return replication.status().hasLeader();
    }

    @Override
    public boolean isLearner() {
        // A read may end after a change of the membership is applied, and before the Raft loop has published it.
        Cluster cluster = replication.cluster();
        Member self = cluster.view().member(cluster.localId());
        return replication.status().isLearner() || (self != null && self.learner());
    }

    @Override
    public boolean needsAudit() {
        return resources.config.audit().enabled();
    }

    @Override
    public boolean isAuditBlocked() {
        return resources.files.audit.isBlocked();
    }

    @Override
    public boolean isReplica() {
        return resources.config.replica();
    }

    @Override
    public Optional<Duration> excessiveLag() {
        return Optional.ofNullable(replication.replica())
                .filter(Replica::isLagging)
                .map(Replica::lag);
    }

    @Override
    public CompletionStage<?> read(boolean linearizable) {
        long begun = System.nanoTime();
        CompletableFuture<RangeResult> done = new CompletableFuture<>();
        done.whenComplete((result, failure) -> rangeDone(failure == null, System.nanoTime() - begun, result != null));
        Watchdog.Stall stall = watchdog.stall();
        if (stall != null && (linearizable || stall.deadlock())) {
            done.completeExceptionally(new IllegalStateException(stall.text()));
        } else if (linearizable) {
            replication
                    .reads()
                    .awaitRound(Completion.of(
                            index -> readLater(done), error -> done.completeExceptionally(error.asException())));
        } else {
            readLater(done);
        }
        return done;
    }

    /** Not on the event loop, because a read may have to wait for the disk. */
    private void readLater(CompletableFuture<RangeResult> done) {
        try {
            resources.pools.probes.execute(() -> readKey(done));
        } catch (RejectedExecutionException e) {
            done.completeExceptionally(EtcdError.TOO_MANY_REQUESTS.asException());
        }
    }

    /** It does not matter whether the key exists. */
    private void readKey(CompletableFuture<RangeResult> done) {
        try {
            done.complete(stateMachine.store().range(HEALTH_KEY));
        } catch (KvException | RuntimeException e) {
            done.completeExceptionally(e);
        }
    }

    @Override
    public void health(boolean healthy) {
        (healthy ? metrics.server.healthSuccess : metrics.server.healthFailures).increment();
    }

    @Override
    public void check(String page, String name, boolean passed) {
        metrics.server.healthcheck.with(name, page).set(passed);
        metrics.server
                .healthchecksTotal
                .with(name, passed ? "success" : "error", page)
                .increment();
    }

    /**
     * Records a range request that the member itself has made.
     *
     * @param read whether the store was read
     */
    private void rangeDone(boolean success, long nanos, boolean read) {
        metrics.server
                .requestDurationSeconds
                .with(Boolean.toString(success), "Range")
                .observeNanos(nanos);
        if (read) {
            metrics.server.rangeDurationSeconds.with(Boolean.toString(success)).observeNanos(nanos);
        }
    }
}
