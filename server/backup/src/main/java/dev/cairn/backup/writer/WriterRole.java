package dev.cairn.backup.writer;

import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.proto.cairnpb.BackupHistory;
import dev.cairn.proto.cairnpb.BackupStatus;
import dev.cairn.proto.cairnpb.MemberOverview;
import dev.cairn.proto.cairnpb.ReportRequest;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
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
 * <pre>
 * state      event                                                   next state
 * Standby    the member is chosen                                    Starting
 * Starting   the timeline of the current term has been announced     Writing
 * Writing    a new term begins, and the member is chosen for it too  Starting
 * any        another member is chosen, or there is no leader         Standby
 * </pre>
 *
 * <p>One call of {@link #update} may take several of these steps.
 *
 * <p><b>Choice.</b> Normally the leader is chosen. Another member stands in if the leader runs etcd, or lacks the
 * directory, the key, the bucket or the archive that other members have. A member with the same capabilities stands in
 * if its {@link Readiness} is higher. Of the best members, voters go before learners, and then the lowest ID wins.
 * Raft's leadership never moves for backups. Members learn all this from their reports, which also carry the
 * {@link Timelines}. Two members may write at the same time for some seconds, which does no harm.
 *
 * <p><b>Announcement.</b> A writer begins only after a majority knows the ID of its timeline, so that its successor
 * knows the ID even if this member is lost. It waits at most {@link #ANNOUNCE_NANOS_MAX} for that majority. Raft also
 * works with a voter that can call but cannot be called. Such a voter learns the ID from a response, and confirms it
 * with its next request.
 *
 * <p>One thread at a time calls {@link #update} and {@link #leave}; any thread calls the rest.
 */
public final class WriterRole {
    private static final Logger LOG = LoggerFactory.getLogger(WriterRole.class);
    private static final long POLL_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** After this time, a writer begins although it has not reached a majority. */
    private static final long ANNOUNCE_NANOS_MAX = TimeUnit.SECONDS.toNanos(30);

    /** How long a member that stops waits for the reports of its peers. */
    private static final long LEAVE_MILLIS = 1000;

    private sealed interface State {}

    /** Another member writes, or none does. */
    private record Standby() implements State {}

    /** The member is chosen, and waits for the timeline of this term to be drawn, stored and announced. */
    private record Starting() implements State {}

    private record Writing(Timeline timeline, long sinceNanos) implements State {}

    private final BackupHost host;
    private final Timelines timelines;
    private final Supplier<BackupStatus> own;

    /**
     * One round of requests for the members' reports.
     *
     * @param sent the timeline that the requests announce; null for none
     */
    private record Poll(long term, @Nullable Timeline sent, CompletableFuture<List<MemberOverview>> rows) {}

    private @Nullable Poll pending;
    private @Nullable Poll collected;
    private @Nullable Poll answered;
    private long nextPollNanos;

    /** The ID of the timeline that was last sent to the peers, and when it was first sent. */
    private long sentId;

    private long firstSentNanos;

    /** For each member, the ID of the newest timeline that it has reported. Each poll drops those that have left. */
    private final Map<Long, Long> confirmedIds = new ConcurrentHashMap<>();

    /** The ID of the last timeline whose announcement has ended. */
    private long announcedId;

    /** The last term in which this member was seen to lead. */
    private long ledTerm = -1;

    private boolean hasEtcdPeer;
    private volatile boolean peerEncrypts;
    private volatile boolean peerUploadFails;
    private volatile State state = new Standby();
    private volatile long epoch;

    /** @param own returns the report of this member */
    public WriterRole(BackupHost host, Supplier<BackupStatus> own) {
        this.host = host;
        this.timelines = host.timelines();
        this.own = own;
    }

    /** The timeline that this member writes; null if it writes none. */
    @Nullable
    public Timeline writing() {
        return state instanceof Writing writing ? writing.timeline() : null;
    }

    /** For how long this member has written its present timeline; 0 if it writes none. */
    public long nanosAsWriter() {
        return state instanceof Writing writing ? host.nanos().nanos() - writing.sinceNanos() : 0;
    }

    /** A number that rises whenever this member begins or ceases to write a timeline. */
    public long epoch() {
        return epoch;
    }

    /** Whether another member has reported that it cannot use the bucket. */
    public boolean peerUploadFails() {
        return peerUploadFails;
    }

    /** Whether another member has reported a key. */
    public boolean peerEncrypts() {
        return peerEncrypts;
    }

    /**
     * Whether a member runs etcd, and so has responded without a report. Called by the thread that calls
     * {@link #update}.
     */
    public boolean hasEtcdPeer() {
        return hasEtcdPeer;
    }

    /** Whether this member is about to write, so that {@link #update} should be called again soon. */
    public boolean isStarting() {
        return state instanceof Starting;
    }

    /** Merges the timelines that a peer reports, if the peer belongs to the same bootstrap. */
    public void learn(BackupHistory history) {
        // A member that was left out of a restore still responds under the same ID and URL, but has the old bootstrap.
        if (history.getBootstrapId() == host.bootstrapId().getAsLong()) {
            timelines.learn(history, host.status().term());
            history.getTimelinesList().stream()
                    .max(Comparator.comparingLong(BackupHistory.Timeline::getTerm))
                    .ifPresent(newest -> confirmedIds.put(history.getMemberId(), newest.getId()));
        }
    }

    /** What this member tells its peers. */
    public BackupHistory history() {
        return timelines.history(host.bootstrapId().getAsLong(), host.identity().memberId());
    }

    public void update(long nowNanos) {
        long term = host.status().term();
        collect(nowNanos);
        Poll last = answered;
        if (last == null || last.term() != term || nowNanos - nextPollNanos >= 0) {
            poll(term, nowNanos);
        }
        boolean chosen = host.status().hasLeader() && isChosen(term);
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
            enter(chosen ? new Starting() : new Standby());
            return;
        }
        if (durable && current.id() != sentId) {
            poll(term, nowNanos);
        }
        if (isAnnounced(current.id(), nowNanos)) {
            announcedId = current.id();
        }
        if (!chosen) {
            enter(new Standby());
        } else if (current.id() != announcedId) {
            enter(new Starting());
        } else {
            write(current);
        }
    }

    private boolean isAnnounced(long id, long nowNanos) {
        Poll poll = collected;
        Timeline sent = poll == null ? null : poll.sent();
        if (poll == null || sent == null || sent.id() != id) {
            return false;
        }
        List<MemberOverview> voters =
                poll.rows().join().stream().filter(row -> !row.getLearner()).toList();
        long informed = voters.stream()
                .filter(row -> responded(row) || confirmedIds.getOrDefault(row.getId(), 0L) == id)
                .count();
        return informed > voters.size() / 2 || nowNanos - firstSentNanos >= ANNOUNCE_NANOS_MAX;
    }

    /** Whether the leader draws the ID of this term, as far as this member knows. Otherwise the writer does. */
    private boolean leaderDraws(long term) {
        Poll poll = answered;
        return poll != null
                && poll.term() == term
                && leaderRow(poll.rows().join())
                        .filter(row -> row.getReport().hasBackups())
                        .isPresent();
    }

    /**
     * Asks the peers once more, when this member stops. Returns whether it has a <i>successor</i>: a healthy member
     * with its capabilities and its entries that is not stopping. A member reports that it stops before it asks, so two
     * members never rely on each other.
     *
     * @param index the last entry that this member may have acknowledged
     */
    public boolean leave(long index) throws InterruptedException {
        List<MemberOverview> rows;
        try {
            rows = ask().get(LEAVE_MILLIS, TimeUnit.MILLISECONDS);
        } catch (ExecutionException | TimeoutException e) {
            return false;
        }
        learnFrom(rows);
        int needed = capabilities(own.get());
        return rows.stream()
                .anyMatch(row -> backups(row).getCanStandIn()
                        && Readiness.isReady(backups(row).getReadiness())
                        && capabilities(backups(row)) >= needed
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
    public Timeline lastTimeline() {
        Timeline known = timelines.latest();
        if (known != null && timelines.end(known).revision() < host.store().currentRevision()) {
            host.store().flusher().flush();
            timelines.draw(ledTerm);
        }
        return timelines.persist() ? timelines.latest() : null;
    }

    private void write(Timeline timeline) {
        if (state instanceof Writing writing && writing.timeline().id() == timeline.id()) {
            // The known end of the timeline may have moved.
            state = new Writing(timeline, writing.sinceNanos());
            return;
        }
        LOG.atInfo()
                .setMessage(
                        host.status().isLeader() ? "writing the backups" : "writing the backups in place of the leader")
                .addKeyValue("timeline", BackupDirectory.hex(timeline.id()))
                .log();
        enter(new Writing(timeline, host.nanos().nanos()));
    }

    private void enter(State next) {
        // The epoch rises first, so that no thread sees the new state with the old epoch.
        if (state instanceof Writing || next instanceof Writing) {
            epoch++;
        }
        state = next;
    }

    private void poll(long term, long nowNanos) {
        if (pending != null) {
            return;
        }
        Timeline sent = timelines.persist() ? timelines.current() : null;
        if (sent != null && sent.id() != sentId) {
            sentId = sent.id();
            firstSentNanos = nowNanos;
        }
        nextPollNanos = nowNanos + POLL_NANOS;
        pending = new Poll(term, sent, ask());
        collect(nowNanos);
    }

    private CompletableFuture<List<MemberOverview>> ask() {
        ReportRequest request =
                ReportRequest.newBuilder().setBackupHistory(history()).build();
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
        collected = poll;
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
        confirmedIds.keySet().retainAll(rows.stream().map(MemberOverview::getId).toList());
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
        Comparator<BackupStatus> rank =
                Comparator.comparingInt(WriterRole::capabilities).thenComparingInt(BackupStatus::getReadiness);
        Optional<MemberOverview> standIn = rows.stream()
                .filter(row -> row.getId() != host.status().leader())
                .filter(row -> backups(row).getCanStandIn())
                .min(Comparator.comparing(WriterRole::backups, rank.reversed())
                        .thenComparing(MemberOverview::getLearner)
                        .thenComparing(MemberOverview::getId, Long::compareUnsigned));
        Predicate<BackupStatus> outranked = member ->
                standIn.filter(row -> rank.compare(member, backups(row)) < 0).isPresent();
        if (leads) {
            return !outranked.test(own.get());
        }
        boolean needed = leaderRow(rows)
                .filter(leader -> !leader.getReport().hasBackups() || outranked.test(backups(leader)))
                .isPresent();
        return needed
                && standIn.filter(row -> row.getId() == host.identity().memberId())
                        .isPresent();
    }

    /**
     * Ranks a member by what its flags let it write. A bucket counts more than an archive, and a member that lacks the
     * key ranks lowest.
     */
    private static int capabilities(BackupStatus member) {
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
