package dev.cairn.backup.schedule;

import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.proto.cairnpb.BackupHistory;
import dev.cairn.proto.cairnpb.BackupStatus;
import dev.cairn.proto.cairnpb.MemberOverview;
import dev.cairn.proto.cairnpb.ReportRequest;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether this member is the <i>writer</i> of its cluster's backups, and which timeline it writes.
 *
 * <p>Normally the leader is the writer. Another member stands in if the leader runs etcd, or lacks the directory, the
 * key, the bucket or the archive that other members have. Of the best equipped members, voters go before learners, and
 * then the lowest ID wins. Members learn each other's equipment from their reports, which also carry the
 * {@link Timelines}. Two members may write at the same time for some seconds, which does no harm.
 *
 * <p>A writer begins only after it has told a majority the ID of its timeline, so that its successor knows the ID even
 * if this member is lost. It waits at most {@link #TELL_NANOS_MAX} for that majority.
 *
 * <p>One thread at a time calls {@link #update}; any thread calls the rest.
 */
final class WriterRole {
    private static final Logger LOG = LoggerFactory.getLogger(WriterRole.class);
    private static final long POLL_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** After this time, a writer begins although it has not reached a majority. */
    private static final long TELL_NANOS_MAX = TimeUnit.SECONDS.toNanos(30);

    private final BackupHost host;
    private final Timelines timelines;
    private final Supplier<BackupStatus> own;

    /**
     * One round of requests for the members' reports.
     *
     * @param told the timeline that the requests announced; null if they announced none
     */
    private record Poll(long term, @Nullable Timeline told, CompletableFuture<List<MemberOverview>> rows) {}

    private @Nullable Poll pending;
    private @Nullable Poll answered;
    private long nextPollNanos;
    private long toldId;
    private long firstToldNanos;
    private long announcedId;
    private boolean chosen;
    private boolean hasEtcdPeer;
    private volatile boolean peerEncrypts;
    private volatile @Nullable Timeline writing;
    private volatile long writingSinceNanos;

    /** @param own returns the report of this member */
    WriterRole(BackupHost host, Supplier<BackupStatus> own) {
        this.host = host;
        this.timelines = host.timelines();
        this.own = own;
    }

    /** The timeline that this member writes; null if it writes none. */
    @Nullable
    Timeline writing() {
        return writing;
    }

    /** For how long this member has written its present timeline. */
    long nanosAsWriter() {
        return host.nanos().nanos() - writingSinceNanos;
    }

    /** Whether another member has reported a key. */
    boolean peerEncrypts() {
        return peerEncrypts;
    }

    /**
     * Whether a member runs etcd, and so has responded without a report. Called by the thread that calls
     * {@link #update}.
     */
    boolean hasEtcdPeer() {
        return hasEtcdPeer;
    }

    /** Whether this member is about to write, so that {@link #update} should be called again soon. */
    boolean isStarting() {
        return chosen && writing == null;
    }

    /** Merges the timelines that a peer reports, if the peer belongs to the same founding. */
    void learn(BackupHistory history) {
        // A member that was left out of a restore still responds under the same ID and URL, but has the old founding.
        if (history.getFounding() == host.founding().getAsLong()) {
            timelines.learn(history, host.status().term());
        }
    }

    void update(long nowNanos) {
        long term = host.status().term();
        collect(nowNanos);
        Poll last = answered;
        if (last == null || last.term() != term || nowNanos - nextPollNanos >= 0) {
            poll(term, nowNanos);
        }
        chosen = host.status().hasLeader() && isChosen(term);
        if (chosen) {
            timelines.draw(term);
        }
        boolean durable = timelines.persist();
        Timeline current = timelines.current();
        if (!chosen || current == null || current.term() != term) {
            setWriting(null);
            return;
        }
        if (durable && current.id() != toldId) {
            poll(term, nowNanos);
        }
        setWriting(current.id() == announcedId ? current : null);
    }

    private void setWriting(@Nullable Timeline next) {
        Timeline before = writing;
        if (next != null && (before == null || before.id() != next.id())) {
            writingSinceNanos = host.nanos().nanos();
            LOG.atInfo()
                    .setMessage(
                            host.status().isLeader()
                                    ? "writing the backups"
                                    : "writing the backups in place of the leader")
                    .addKeyValue("timeline", BackupDirectory.hex(next.id()))
                    .log();
        }
        writing = next;
    }

    private void poll(long term, long nowNanos) {
        if (pending != null) {
            return;
        }
        Timeline told = timelines.persist() ? timelines.current() : null;
        if (told != null && told.id() != toldId) {
            toldId = told.id();
            firstToldNanos = nowNanos;
        }
        nextPollNanos = nowNanos + POLL_NANOS;
        ReportRequest request = ReportRequest.newBuilder()
                .setBackupHistory(timelines.history(host.founding().getAsLong()))
                .build();
        pending = new Poll(term, told, host.reports().ask(request).toCompletableFuture());
        collect(nowNanos);
    }

    private void collect(long nowNanos) {
        Poll poll = pending;
        if (poll == null || !poll.rows().isDone()) {
            return;
        }
        pending = null;
        List<MemberOverview> rows = poll.rows().join();
        rows.stream()
                .map(WriterRole::backups)
                .filter(BackupStatus::hasHistory)
                .forEach(peer -> learn(peer.getHistory()));
        hasEtcdPeer = rows.stream()
                .anyMatch(row ->
                        responded(row) && !row.hasReport() && !row.getVersion().isEmpty());
        boolean complete = rows.stream().allMatch(WriterRole::responded);
        peerEncrypts = rows.stream().anyMatch(row -> backups(row).getEncrypts()) || (peerEncrypts && !complete);
        List<MemberOverview> voters =
                rows.stream().filter(row -> !row.getLearner()).toList();
        boolean majority = voters.stream().filter(WriterRole::responded).count() > voters.size() / 2;
        Timeline told = poll.told();
        if (told != null && (majority || nowNanos - firstToldNanos >= TELL_NANOS_MAX)) {
            announcedId = told.id();
        }
        // If the leader did not respond, keep the previous answers of this term. Its flags cannot have changed.
        Poll before = answered;
        if (before == null || before.term() != poll.term() || leaderRow(rows).isPresent()) {
            answered = poll;
        }
    }

    private boolean isChosen(long term) {
        boolean leads = host.status().isLeader();
        Poll poll = answered;
        if (poll == null || poll.term() != term) {
            return leads && !own.get().getKeyMissing();
        }
        List<MemberOverview> rows = poll.rows().join();
        Optional<MemberOverview> standIn = rows.stream()
                .filter(row -> backups(row).getCanStandIn())
                .min(Comparator.comparing((MemberOverview row) -> -fitness(backups(row)))
                        .thenComparing(MemberOverview::getLearner)
                        .thenComparing(MemberOverview::getId, Long::compareUnsigned));
        int best = standIn.map(row -> fitness(backups(row))).orElse(0);
        if (leads) {
            return fitness(own.get()) >= best;
        }
        // A leader of an earlier release keeps writing even if another member is better equipped. It does not report
        // that it can stand in, so it is not replaced.
        boolean needed = leaderRow(rows)
                .filter(leader -> !leader.getReport().hasBackups()
                        || (backups(leader).getCanStandIn() && fitness(backups(leader)) < best))
                .isPresent();
        return needed
                && standIn.filter(row -> row.getId() == host.identity().memberId())
                        .isPresent();
    }

    /**
     * Ranks a member by what its flags let it write. A bucket counts more than an archive, and a member that lacks the
     * key ranks lowest.
     */
    private static int fitness(BackupStatus member) {
        return member.getKeyMissing()
                ? 0
                : 1 + (member.getUploadWindowSeconds() > 0 ? 2 : 0) + (member.getArchives() ? 1 : 0);
    }

    private Optional<MemberOverview> leaderRow(List<MemberOverview> rows) {
        return rows.stream()
                .filter(row -> row.getId() == host.status().leader() && responded(row))
                .findAny();
    }

    /** A member that runs etcd responds without a report. */
    private static boolean responded(MemberOverview row) {
        return row.getError().isEmpty();
    }

    private static BackupStatus backups(MemberOverview row) {
        return row.getReport().getBackups();
    }
}
