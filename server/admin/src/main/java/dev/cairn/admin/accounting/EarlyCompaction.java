package dev.cairn.admin.accounting;

import com.google.protobuf.ByteString;
import dev.cairn.loops.NanoClock;
import dev.cairn.member.request.Completion;
import dev.cairn.member.request.MemberReports;
import dev.cairn.member.request.Proposer;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.store.SharedStore;
import dev.cairn.proto.cairnpb.BackupStatus;
import dev.cairn.proto.cairnpb.MemberOverview;
import dev.cairn.proto.cairnpb.ReportRequest;
import dev.cairn.proto.etcdserverpb.CompactionRequest;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * With {@code --auto-compaction-early}, the leader compacts the oldest history when the store nears its quota.
 *
 * <p>That deletes history sooner than the operator has asked, so each round proves that it may. A scan must show that
 * the compaction frees a useful share of the quota, and it ends at the lowest revision that the backups of any member
 * still need. A member that does not respond is left out, because another one then writes the backups.
 *
 * <p>{@link #check} is confined to the housekeeping thread. One round at a time runs on the thread for scans.
 */
public final class EarlyCompaction {
    public static final Duration CHECK_INTERVAL = Duration.ofMillis(500);

    private static final Logger LOG = LoggerFactory.getLogger(EarlyCompaction.class);

    // Shares of the quota. The last one is below the tenth that a NOSPACE alarm needs to clear itself.
    private static final double BEGIN_SHARE = 0.8;
    private static final double GOAL_SHARE = 0.6;
    private static final double USEFUL_SHARE = 0.05;

    /** While live keys fill the store, scans in vain take at most a twentieth of a core. */
    private static final int PAUSE_FACTOR = 20;

    private static final Duration REPORTED_FOR = Duration.ofHours(1);

    private record Done(long revision, long nanos) {}

    private final SharedStore store;
    private final long quotaBytes;
    private final BooleanSupplier leading;
    private final MemberReports reports;
    private final Proposer proposer;
    private final ExecutorService scans;
    private final NanoClock clock;
    private final AtomicBoolean inRound = new AtomicBoolean();
    private volatile long nextRoundNanos;
    private volatile @Nullable Done last;

    /** The revision up to which the last scan has found too little history. Confined to the rounds. */
    private long scannedInVain;

    /** @param quotaBytes negative if there is no quota */
    public EarlyCompaction(
            SharedStore store,
            long quotaBytes,
            BooleanSupplier leading,
            MemberReports reports,
            Proposer proposer,
            ExecutorService scans,
            NanoClock clock) {
        this.store = store;
        this.quotaBytes = quotaBytes;
        this.leading = leading;
        this.reports = reports;
        this.proposer = proposer;
        this.scans = scans;
        this.clock = clock;
        nextRoundNanos = clock.nanos();
    }

    /** The revision of the last early compaction, if this member has proposed it within an hour; otherwise 0. */
    public long recentRevision() {
        Done done = last;
        return done != null && clock.nanos() - done.nanos() < REPORTED_FOR.toNanos() ? done.revision() : 0;
    }

    /** Begins a round if one is due. Never blocks. */
    public void check() {
        if (isNeeded() && clock.nanos() - nextRoundNanos >= 0 && inRound.compareAndSet(false, true)) {
            reports.ask(ReportRequest.getDefaultInstance())
                    .thenComposeAsync(this::round, scans)
                    // After any failure, as of a scan that a client's compaction ends, a later check begins anew.
                    .whenComplete((_, _) -> inRound.set(false));
        }
    }

    /** History that is compacted counts against the quota until it is removed. */
    private boolean isNeeded() {
        return quotaBytes > 0
                && leading.getAsBoolean()
                && !store.isCompacting()
                && store.chargedBytes() >= BEGIN_SHARE * quotaBytes;
    }

    private CompletableFuture<Void> round(List<MemberOverview> members) {
        long compacted = store.compactedRevision();
        long limit = members.stream()
                .filter(MemberOverview::hasReport)
                .mapToLong(member -> member.getReport().getCompactableRevision())
                .reduce(Math.min(store.currentRevision(), archived(members)), Math::min);
        if (limit <= Math.max(compacted, scannedInVain)) {
            return CompletableFuture.completedFuture(null);
        }
        long startNanos = clock.nanos();
        HistoryByRevision history = new HistoryByRevision(compacted, limit, scans::isShutdown);
        try {
            store.toleratingDamage(() -> store.scanSpace(KeyRange.ofPrefix(ByteString.EMPTY), history));
        } catch (KvException e) {
            return CompletableFuture.failedFuture(e);
        }
        if (history.totalBytes() < USEFUL_SHARE * quotaBytes) {
            scannedInVain = limit;
            nextRoundNanos = clock.nanos() + PAUSE_FACTOR * (clock.nanos() - startNanos);
            return CompletableFuture.completedFuture(null);
        }
        return isNeeded() && store.compactedRevision() == compacted
                ? compact(history.revisionThatFrees(store.chargedBytes() - (long) (GOAL_SHARE * quotaBytes)))
                : CompletableFuture.completedFuture(null);
    }

    /** Whichever member writes next goes on from there. No member holds that revision while the role moves. */
    private static long archived(List<MemberOverview> members) {
        return members.stream()
                .map(member -> member.getReport().getBackups())
                .filter(BackupStatus::getArchives)
                .mapToLong(BackupStatus::getArchiveRevision)
                .max()
                .orElse(Long.MAX_VALUE);
    }

    private CompletableFuture<Void> compact(long revision) {
        LOG.atWarn()
                .setMessage("compacting early, because history is about to fill the quota")
                .addKeyValue("revision", revision)
                .addKeyValue("size-in-use-bytes", store.chargedBytes())
                .addKeyValue("quota-size-bytes", quotaBytes)
                .log();
        CompletableFuture<Void> ended = new CompletableFuture<>();
        proposer.propose(
                InternalRaftRequest.newBuilder()
                        .setCompaction(CompactionRequest.newBuilder().setRevision(revision)),
                Completion.of(
                        _ -> {
                            last = new Done(revision, clock.nanos());
                            ended.complete(null);
                        },
                        _ -> ended.complete(null)));
        return ended;
    }
}
