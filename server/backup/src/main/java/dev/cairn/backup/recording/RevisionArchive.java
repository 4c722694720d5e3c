package dev.cairn.backup.recording;

import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.archive.BackupDirectory.Segment;
import dev.cairn.backup.archive.Catalog;
import dev.cairn.backup.archive.Gap;
import dev.cairn.backup.archive.Position;
import dev.cairn.backup.destination.Destination;
import dev.cairn.backup.destination.DirectoryIndex;
import dev.cairn.backup.writer.BackupHost;
import dev.cairn.backup.writer.GapNotice;
import dev.cairn.backup.writer.Timeline;
import dev.cairn.gotext.GoErrors;
import dev.cairn.mvcc.snapshot.RevisionTail;
import dev.cairn.mvcc.store.SharedStore;
import dev.cairn.telemetry.metrics.BackupMetrics;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Archives every durable revision of the store while this member writes the backups. It decides where a
 * {@link Recorder} begins, and what follows when that ends or fails. One thread at a time calls {@link #work}
 * repeatedly; methods for other threads say so.
 *
 * <pre>
 * state                 event                                         next state
 * Closed, Interrupted   the member writes a timeline                  Following
 * Following             the timeline or the role has ended            Closed; Interrupted if the rest fails
 * Following             the store could not wait, or the file is gone Interrupted
 * any                   the directory or the store fails              Failing
 * Failing               a later attempt succeeds, or the role ends    as from the state before the failure
 * </pre>
 *
 * <p><b>Beginning.</b> A writer looks for the end of its branch in the directory, and continues there in a new segment
 * if the store still has all later rows. Otherwise the directory has a gap, after which a new full backup is needed.
 * The writer then begins at a revision from shortly before its term, so that in a bucket its segments normally overlap
 * those of the previous writer. It does not wait to see the bucket; {@link GapFiller} adds what is missing there.
 */
public final class RevisionArchive {
    private static final Logger LOG = LoggerFactory.getLogger(RevisionArchive.class);

    /** The pause after a failure. */
    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(10);

    private sealed interface State {
        default @Nullable Recorder recorder() {
            return null;
        }
    }

    /** The member archives nothing, and has left nothing undone. */
    private record Closed() implements State {}

    /** The member has stopped holding back compaction, although it had not archived everything. */
    private record Interrupted(String reason) implements State {}

    private record Following(Recorder recorder) implements State {}

    /** The last attempt has failed. A recorder of the previous state stays open, so compaction still waits for it. */
    private record Failing(State previous, String error, long retryNanos) implements State {
        @Override
        public @Nullable Recorder recorder() {
            return previous.recorder();
        }
    }

    private final BackupHost host;
    private final SharedStore store;
    private final DirectoryIndex local;
    private final Supplier<@Nullable Timeline> writing;
    private final LongSupplier recentRevision;
    private final BackupMetrics metrics;
    private final GapFiller filler;
    private final GapNotice gap;
    private final AtomicLong starts = new AtomicLong();
    private volatile State state = new Closed();

    /**
     * @param writing returns the timeline that the member writes, or null
     * @param recentRevision returns the revision after which to begin if the directory cannot be continued
     */
    public RevisionArchive(
            BackupHost host,
            DirectoryIndex local,
            Supplier<@Nullable Timeline> writing,
            LongSupplier recentRevision,
            BackupMetrics metrics) {
        this.host = host;
        this.store = host.store();
        this.local = local;
        this.writing = writing;
        this.recentRevision = recentRevision;
        this.metrics = metrics;
        this.filler = new GapFiller(host, local, metrics);
        this.gap = new GapNotice(host.nanos());
        // A member that becomes the writer needs the changes from before its term.
        store.journal().enable();
    }

    /**
     * The revision after which the open or the next segment begins, so that the earlier segments are closed
     * (<i>sealed</i>); 0 while the archive is closed. Any thread.
     */
    public long sealedRevision() {
        Recorder recorder = state.recorder();
        return recorder == null ? 0 : recorder.sealedRevision();
    }

    /** How often the archive has begun, each time possibly after a gap. Any thread. */
    public long starts() {
        return starts.get();
    }

    /** The revisions that were given up within the last hour; empty if there are none. Any thread. */
    public String recentGap() {
        return gap.text();
    }

    /** Why the last attempt has failed; empty if it has not. Any thread. */
    public String failure() {
        return state instanceof Failing failing ? failing.error() : "";
    }

    /** The segment that gets the newest revisions; null while there is none. Any thread. */
    @Nullable
    public Path openFile() {
        Recorder recorder = state.recorder();
        return recorder == null ? null : recorder.openFile();
    }

    /** Ends the current segment soon, so that it can be uploaded, or deleted after a full backup. Any thread. */
    public void rollSegment() {
        Recorder recorder = state.recorder();
        if (recorder != null) {
            recorder.rollSegment();
        }
    }

    /** Any thread. */
    public GapFiller filler() {
        return filler;
    }

    /** Archives the new revisions durably. Does not throw when the directory or the store has a problem. */
    public void work() {
        Timeline wanted = writing.get();
        Recorder recorder = state.recorder();
        if (wanted == null || (recorder != null && !isFor(recorder, wanted))) {
            // Archive the rest of the old timeline now, because the next writer may stop before it archives anything.
            finish(null);
        }
        boolean pausing = state instanceof Failing failing && host.nanos().nanos() - failing.retryNanos() < 0;
        if (wanted != null && !pausing) {
            try {
                begin(wanted);
                follow(() -> writing.get() != null);
                filler.work(wanted);
                state = withoutFailure();
            } catch (IOException | RuntimeException e) {
                fail(e);
            }
        }
        metrics.archiveFailing.set(state instanceof Failing);
    }

    private boolean isFor(Recorder recorder, Timeline timeline) {
        return recorder.timeline.id() == timeline.id()
                && recorder.directory.path().equals(local.directory().path());
    }

    /**
     * Archives the remaining revisions and closes the archive.
     *
     * @param wanted the timeline to begin first if the archive is closed; null to leave a closed archive as it is
     */
    public void finish(@Nullable Timeline wanted) {
        try {
            if (wanted != null) {
                begin(wanted);
            }
            if (state.recorder() != null) {
                store.flusher().flush();
                follow(() -> true);
                state = withoutFailure();
            }
        } catch (IOException | RuntimeException e) {
            fail(e);
        }
        close();
    }

    /**
     * For a member that stops without a successor: archives the revisions that the directory lacks up to this one, if
     * it has an archive that the store can continue. Call it after {@link #finish}.
     *
     * @throws IOException also if the archive still ends before that revision
     */
    public void complete(Timeline timeline, long revision) throws IOException {
        local.directory().requireTop();
        local.forgetListing();
        long end = endOf(timeline);
        if (end < 0 && writing.get() != null) {
            throw new IOException("it has no archive");
        }
        // Without an archive, this is the directory of a member that has never been the writer.
        if (end < 0 || end >= revision) {
            return;
        }
        filler.fillNow(new Gap(end, revision, host.clock().instant()), timeline);
        long reached = endOf(timeline);
        if (reached < revision) {
            throw new IOException("its archive ends at revision " + reached);
        }
    }

    private State withoutFailure() {
        return state instanceof Failing failing ? failing.previous() : state;
    }

    /** Changes the state. A failure remains until an attempt has succeeded as a whole. */
    private void enter(State next) {
        state = state instanceof Failing failing ? new Failing(next, failing.error(), failing.retryNanos()) : next;
    }

    private void fail(Exception cause) {
        String error = GoErrors.text(cause);
        state = new Failing(withoutFailure(), error, host.nanos().nanos() + RETRY_NANOS);
        metrics.archiveFailures.increment();
        LOG.atWarn()
                .setMessage("failed to archive revisions")
                .addKeyValue("directory", local.directory().archive())
                .addKeyValue("error", error)
                .log();
    }

    /** Continues the archive in the directory, or begins after a gap. Does nothing if a recorder is open. */
    private void begin(Timeline wanted) throws IOException {
        if (state.recorder() != null) {
            return;
        }
        Destination destination = local.prepare(wanted.id());
        Catalog files = destination.files();
        long end = endOf(files);
        // The directory can be ahead of the store, if this member is a follower that lags behind the previous writer.
        RevisionTail found = end < 0 ? null : store.tail(Math.min(end, store.currentRevision()));
        boolean continued = found != null;
        while (found == null) {
            // The tail is null, and the loop repeats, only if a compaction happens between these two lines.
            long recent = Math.max(recentRevision.getAsLong(), store.compactedRevision());
            found = store.tail(Math.max(1, Math.min(recent, store.currentRevision())));
        }
        if (!host.timelines().end(wanted).equals(Position.OPEN)) {
            found.close();
            return;
        }
        if (!continued && end >= 0) {
            recordGap(new Gap(end, found.released(), host.clock().instant()), files, wanted);
        }
        enter(new Following(new Recorder(host, local, destination, wanted, found, null, metrics)));
        starts.incrementAndGet();
        LOG.atInfo()
                .setMessage(continued ? "resumed archiving revisions" : "started new archive; taking full backup")
                .addKeyValue("after-revision", found.released())
                .addKeyValue("timeline", BackupDirectory.hex(wanted.id()))
                .log();
    }

    private void follow(BooleanSupplier wanted) throws IOException {
        Recorder recorder = state.recorder();
        if (recorder == null) {
            return;
        }
        // After an interruption, the next beginning finds out whether the store still has the missing revisions.
        State next = switch (recorder.record(wanted)) {
            case OPEN -> new Following(recorder);
            case COMPLETE -> new Closed();
            case SEGMENT_GONE -> new Interrupted("the open segment was moved or deleted");
            case OVERTAKEN -> new Interrupted("the store could not wait for the archive");
        };
        if (next instanceof Following) {
            metrics.archiveRevision.set(recorder.archivedRevision());
        } else {
            recorder.close();
        }
        enter(next);
    }

    private long endOf(Timeline timeline) throws IOException {
        return endOf(local.list(local.directory(), timeline.id()).files());
    }

    /** The last revision that these files have archived; -1 if there is no segment. */
    private long endOf(Catalog files) throws IOException {
        Segment last = null;
        long end = -1;
        for (Segment segment : files.lastSegments()) {
            long reached = Math.min(
                    local.ends().of(segment).revision(), segment.limit().revision());
            if (reached >= end) {
                last = segment;
                end = reached;
            }
        }
        // A crash may have left the end of the last segment unwritten.
        return last == null ? -1 : Math.min(end, local.ends().check(last).end().revision());
    }

    /**
     * Whether the previous writer used this directory, so that no other directory has the revisions that are missing
     * here. That writer is another member within this timeline, or else the one of its parent.
     */
    private boolean hasPreviousWriter(Catalog files, Timeline wanted) {
        List<Segment> same = files.timelines(id -> id == wanted.id()).segments();
        if (!same.isEmpty()) {
            return same.stream()
                    .anyMatch(segment -> segment.member() != host.identity().memberId());
        }
        return host.timelines().edgesTo(wanted.id()).stream()
                .filter(edge -> edge.timeline() == wanted.id())
                .anyMatch(edge ->
                        !files.timelines(id -> id == edge.parent()).segments().isEmpty());
    }

    private void recordGap(Gap missing, Catalog files, Timeline wanted) {
        String interruption = withoutFailure() instanceof Interrupted interrupted ? interrupted.reason() : null;
        boolean lost = interruption != null || hasPreviousWriter(files, wanted);
        metrics.archiveGaps.increment();
        if (lost) {
            gap.raise(missing.describe() + " were not archived in time");
            metrics.archiveGivenUp.increment();
        }
        LOG.atLevel(lost ? Level.WARN : Level.INFO)
                .setMessage("the archive in this directory has a gap")
                .addKeyValue("first-revision", missing.after() + 1)
                .addKeyValue("last-revision", missing.last())
                .addKeyValue("reason", Objects.requireNonNullElse(interruption, "compacted before this member began"))
                .log();
    }

    /**
     * Stops archiving, so that compactions no longer wait for it. Called on the thread that calls {@link #work}, or
     * after that thread has ended.
     */
    public void close() {
        filler.cancel();
        Recorder recorder = state.recorder();
        if (recorder == null) {
            state = withoutFailure();
            return;
        }
        recorder.close();
        state = state instanceof Failing failing ? new Interrupted(failing.error()) : new Closed();
        LOG.info("stopped archiving revisions");
    }
}
