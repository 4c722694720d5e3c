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
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether this member is the <i>writer</i> of its cluster's backups, and which timeline it writes.
 *
 * <p>Normally the leader is the writer. Another member stands in if the leader runs etcd, or lacks the directory, the
 * key, the bucket or the archive that other members have. One with the same equipment stands in if its
 * {@link Readiness} is higher. Of the best members, voters go before learners, and then the lowest ID wins. Raft's
 * leadership never moves for backups. Members learn all this from their reports, which also carry the
 * {@link Timelines}. Two members may write at the same time for some seconds, which does no harm.
 *
 * <p>A writer begins only after it has told a majority the ID of its timeline, so that its successor knows the ID even
 * if this member is lost. It waits at most {@link #TELL_NANOS_MAX} for that majority.
 *
 * <p>One thread at a time calls {@link #update} and {@link #leave}; any thread calls the rest.
 */
final class WriterRole {
    private static final Logger LOG = LoggerFactory.getLogger(WriterRole.class);
    private static final long POLL_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** After this time, a writer begins although it has not reached a majority. */
    private static final long TELL_NANOS_MAX = TimeUnit.SECONDS.toNanos(30);

    /** How long a member that stops waits for the reports of its peers. */
    private static final long LEAVE_MILLIS = 1000;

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

    /** The last term in which this member was seen to lead. */
    private long ledTerm = -1;

    private boolean chosen;
    private boolean hasEtcdPeer;
    private volatile boolean peerEncrypts;
    private volatile boolean peerUploadFails;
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

    /** A value that changes whenever this member begins or ceases to write a timeline. */
    Object writerTerm() {
        return List.of(writing != null, writingSinceNanos);
    }

    /** Whether another member has reported that it cannot use the bucket. */
    boolean peerUploadFails() {
        return peerUploadFails;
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

    /** Merges the timelines that a peer reports, if the peer belongs to the same bootstrap. */
    void learn(BackupHistory history) {
        // A member that was left out of a restore still responds under the same ID and URL, but has the old bootstrap.
        if (history.getBootstrapId() == host.bootstrapId().getAsLong()) {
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
        if (host.status().isLeader() && host.status().term() == term) {
            ledTerm = term;
        }
        // The role can move within a term, and two IDs for one term would be a fork. So the leader draws the ID even if
        // it does not write.
        if (leaderDraws(term) ? ledTerm == term : chosen) {
            timelines.draw(term);
        }
        boolean durable = timelines.persist();
        Timeline current = timelines.current();
        if (current == null || current.term() != term) {
            setWriting(null);
            return;
        }
        if ((chosen || ledTerm == term) && durable && current.id() != toldId) {
            poll(term, nowNanos);
        }
        setWriting(chosen && current.id() == announcedId ? current : null);
    }

    /** Whether the leader draws the ID of this term, as far as this member knows. Otherwise the writer does. */
    private boolean leaderDraws(long term) {
        Poll poll = answered;
        if (poll == null || poll.term() != term) {
            return false;
        }
        List<MemberOverview> rows = poll.rows().join();
        return allReportReadiness(rows)
                && leaderRow(rows)
                        .filter(row -> backups(row).getReadiness() > 0)
                        .isPresent();
    }

    /** Members of earlier releases choose by equipment alone, and all members must choose alike. */
    private static boolean allReportReadiness(List<MemberOverview> rows) {
        return rows.stream()
                .allMatch(row -> !backups(row).getCanStandIn() || backups(row).getReadiness() > 0);
    }

    /**
     * Asks the peers once more, when this member stops. Returns whether it has a <i>successor</i>: a healthy member
     * with its equipment and its entries that is not stopping. A member reports that it stops before it asks, so two
     * members never rely on each other.
     *
     * @param index the last entry that this member may have acknowledged
     */
    boolean leave(long index) throws InterruptedException {
        List<MemberOverview> rows;
        try {
            rows = ask().get(LEAVE_MILLIS, TimeUnit.MILLISECONDS);
        } catch (ExecutionException | TimeoutException e) {
            return false;
        }
        learnFrom(rows);
        int needed = equipment(own.get());
        return rows.stream()
                .anyMatch(row -> backups(row).getCanStandIn()
                        && Readiness.isReady(backups(row).getReadiness())
                        && equipment(backups(row)) >= needed
                        && Math.max(
                                        row.getReport().getAppliedIndex(),
                                        row.getReport().getVitals().getCommittedIndex())
                                >= index);
    }

    /**
     * The timeline in which a member without a successor archives its last revisions; null if it has none. No majority
     * may be left to learn the ID, so the peers learn it when this member returns. Call it after {@link #leave}.
     */
    @Nullable
    Timeline lastTimeline() {
        Timeline known = timelines.latest();
        if (known != null && timelines.end(known).revision() < host.store().currentRevision()) {
            host.store().flusher().flush();
            timelines.draw(ledTerm);
        }
        return timelines.persist() ? timelines.latest() : null;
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
        pending = new Poll(term, told, ask());
        collect(nowNanos);
    }

    private CompletableFuture<List<MemberOverview>> ask() {
        ReportRequest request = ReportRequest.newBuilder()
                .setBackupHistory(timelines.history(host.bootstrapId().getAsLong()))
                .build();
        return host.reports().ask(request).toCompletableFuture();
    }

    private void learnFrom(List<MemberOverview> rows) {
        rows.stream()
                .map(WriterRole::backups)
                .filter(BackupStatus::hasHistory)
                .forEach(peer -> learn(peer.getHistory()));
    }

    private void collect(long nowNanos) {
        Poll poll = pending;
        if (poll == null || !poll.rows().isDone()) {
            return;
        }
        pending = null;
        List<MemberOverview> rows = poll.rows().join();
        learnFrom(rows);
        peerUploadFails = rows.stream()
                .anyMatch(row -> row.getId() != host.identity().memberId()
                        && backups(row).getUploadFailing());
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
        boolean byReadiness = allReportReadiness(rows);
        Comparator<BackupStatus> fitness = Comparator.comparingInt(WriterRole::equipment)
                .thenComparingInt(member -> byReadiness ? member.getReadiness() : 0);
        Optional<MemberOverview> standIn = rows.stream()
                .filter(row -> row.getId() != host.status().leader())
                .filter(row -> backups(row).getCanStandIn())
                .min(Comparator.comparing(WriterRole::backups, fitness.reversed())
                        .thenComparing(MemberOverview::getLearner)
                        .thenComparing(MemberOverview::getId, Long::compareUnsigned));
        Predicate<BackupStatus> outranked = member ->
                standIn.filter(row -> fitness.compare(member, backups(row)) < 0).isPresent();
        if (leads) {
            return !outranked.test(own.get());
        }
        // A leader of an earlier release keeps writing even if another member is better equipped. It does not report
        // that it can stand in, so it is not replaced.
        boolean needed = leaderRow(rows)
                .filter(leader -> !leader.getReport().hasBackups()
                        || (backups(leader).getCanStandIn() && outranked.test(backups(leader))))
                .isPresent();
        return needed
                && standIn.filter(row -> row.getId() == host.identity().memberId())
                        .isPresent();
    }

    /**
     * Ranks a member by what its flags let it write. A bucket counts more than an archive, and a member that lacks the
     * key ranks lowest.
     */
    private static int equipment(BackupStatus member) {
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
