package dev.cairn.backup.schedule;

import com.google.protobuf.ByteString;
import dev.cairn.backup.archive.ArchiveEnd;
import dev.cairn.backup.archive.ArchivedSettings;
import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.archive.BackupDirectory.Segment;
import dev.cairn.backup.archive.Group;
import dev.cairn.backup.archive.SegmentHeader;
import dev.cairn.backup.archive.SegmentWriter;
import dev.cairn.member.thread.NanoClock;
import dev.cairn.mvcc.Table;
import dev.cairn.mvcc.format.KeyValueFields;
import dev.cairn.mvcc.snapshot.RevisionTail;
import dev.cairn.mvcc.snapshot.Settings;
import dev.cairn.mvcc.snapshot.SettingsHistory;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.telemetry.metrics.BackupMetrics;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Archives every durable revision of the store between one full backup and the next. One thread at a time calls
 * {@link #work} repeatedly; any thread may read {@link #line}.
 *
 * <p><b>States.</b> Closed: the member is not the leader. Following: a {@link RevisionTail} reads the store, and
 * prevents the compaction of revisions that are not yet archived durably. Rows are written to a segment, which is
 * synced, and only then released. Waiting: for some time after a failure. The tail stays open, and the rows are written
 * again afterwards.
 *
 * <p><b>Continuing a line.</b> A new leader looks for the end of the newest line in the directory. It continues the
 * line, in a new segment, if the store still has all later rows and the last rows of the line are the same in the
 * store. Otherwise it begins a new line: after a compaction that removed revisions not yet archived, when the store was
 * restored to an earlier state, or when the directory contains files of another history. A new line requires a new full
 * backup.
 *
 * <p><b>Bounds.</b> Memory: {@link #PIECE_BYTES} and one row, {@link #LEASES_MAX} IDs, and the settings. Each call
 * processes at most {@link #PIECES_MAX} pieces. A segment has at most {@link #SEGMENT_BYTES} and one piece.
 */
final class RevisionArchive {
    private static final Logger LOG = LoggerFactory.getLogger(RevisionArchive.class);
    private static final int PIECE_BYTES = 1 << 20;
    private static final int PIECES_MAX = 64;
    private static final int LEASES_MAX = 1 << 16;

    /** Beyond so many rows of settings in one group, only the last of its changes is recorded. */
    private static final int SETTINGS_ROWS_MAX = 1 << 16;

    static final long SEGMENT_BYTES = 64 << 20;

    /** How often an empty group records that nothing was written. */
    private static final long QUIET_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** The pause after a failure. */
    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** How long a new leader may take to apply the revisions that the previous leader has archived. */
    private static final long BEHIND_NANOS = TimeUnit.SECONDS.toNanos(30);

    private final MvccStore store;
    private final Supplier<BackupDirectory> directories;
    private final long cluster;
    private final long member;
    private final BooleanSupplier leading;
    private final LongSupplier newLine;
    private final Clock clock;
    private final NanoClock nanos;
    private final BackupMetrics metrics;

    private BackupDirectory directory;
    private @Nullable RevisionTail tail;
    private @Nullable SegmentWriter segment;
    private boolean segmentHolds;
    private final Set<Long> leases = new HashSet<>();

    /** The index of the last settings in the open segment; -1 if it has none. */
    private long settingsIndex = -1;

    /** The index of the last settings that this member has archived durably in the current line; -1 for none. */
    private long archivedIndex = -1;

    /** The last segment that this member has created in the directory. */
    private @Nullable SegmentHeader lastCreated;

    private long quietSince;
    private boolean failed;
    private long retryNanos;
    private boolean behind;
    private long behindSince;
    private volatile OptionalLong line = OptionalLong.empty();
    private volatile @Nullable Path openFile;
    private volatile boolean rollWanted;
    private volatile OptionalLong left = OptionalLong.empty();

    /**
     * @param directories returns the directory, which changes if the founding ID does
     * @param newLine returns a random number for each new line
     */
    RevisionArchive(
            MvccStore store,
            Supplier<BackupDirectory> directories,
            long cluster,
            long member,
            BooleanSupplier leading,
            LongSupplier newLine,
            Clock clock,
            NanoClock nanos,
            BackupMetrics metrics) {
        this.store = store;
        this.directories = directories;
        this.directory = directories.get();
        this.cluster = cluster;
        this.member = member;
        this.leading = leading;
        this.newLine = newLine;
        this.clock = clock;
        this.nanos = nanos;
        this.metrics = metrics;
    }

    /** The current line; empty while there is none. Any thread. */
    OptionalLong line() {
        return line;
    }

    /** The segment that is being written; null while there is none. Any thread. */
    @Nullable
    Path openFile() {
        return openFile;
    }

    /** Ends the current segment soon, so that it can be uploaded, or deleted after a full backup. Any thread. */
    void rollSegment() {
        rollWanted = true;
    }

    /** Begins a new line soon, because a restore from the bucket cannot follow this one. Any thread. */
    void leave(long lineId) {
        left = OptionalLong.of(lineId);
    }

    /** Archives the new revisions durably. Does not throw when the directory has a problem. */
    void work() {
        BackupDirectory wanted = directories.get();
        if (!wanted.path().equals(directory.path())) {
            close();
            directory = wanted;
        }
        if (!leading.getAsBoolean()) {
            // The next leader may stop before it has archived anything.
            finish(false);
            metrics.archiveLag.set(0);
            metrics.archiveFailing.set(false);
            failed = false;
            return;
        }
        if (line.isPresent() && line.equals(left)) {
            close();
        }
        if (failed && nanos.nanos() - retryNanos < 0) {
            updateLag();
            return;
        }
        try {
            RevisionTail open = tail == null ? begin() : tail;
            if (open != null) {
                tail = open;
                archiveFrom(open, leading);
                failed = false;
                metrics.archiveFailing.set(false);
                metrics.archiveRevision.set(open.released());
            }
        } catch (IOException | RuntimeException e) {
            fail(e);
        }
        updateLag();
    }

    /**
     * Archives what is left and stops.
     *
     * @param leads whether to continue the line even if this member was not following it yet
     */
    void finish(boolean leads) {
        try {
            if (tail == null && leads) {
                tail = begin();
                if (tail == null) {
                    LOG.warn("stopping while the archive is ahead of the store; if that went back, its last revisions"
                            + " are in no backup");
                }
            }
            RevisionTail open = tail;
            if (open != null) {
                store.flusher().flush();
                archiveFrom(open, () -> true);
            }
        } catch (IOException | RuntimeException e) {
            fail(e);
        }
        close();
    }

    private void updateLag() {
        RevisionTail open = tail;
        metrics.archiveLag.set(open == null ? 0 : Math.max(0, store.currentRevision() - open.released()));
    }

    private void fail(Exception cause) {
        metrics.archiveFailures.increment();
        metrics.archiveFailing.set(true);
        failed = true;
        retryNanos = nanos.nanos() + RETRY_NANOS;
        LOG.atWarn()
                .setMessage("failed to archive revisions")
                .addKeyValue("directory", directory.archive())
                .addKeyValue("error", cause.toString())
                .log();
        abandonSegment();
        RevisionTail open = tail;
        if (open != null) {
            open.rewind();
        }
    }

    /** Continues the newest line or begins a new one; null when it has to wait. */
    private @Nullable RevisionTail begin() throws IOException {
        directory.prepare();
        for (Segment own : directory.segments()) {
            if (own.member() == member && own.after() <= store.currentRevision()) {
                lastCreated = new SegmentHeader(cluster, member, own.line(), own.after(), own.created());
            }
        }
        ArchiveEnd end = ArchiveEnd.find(directory);
        if (end == null) {
            return beginLine("no archive exists");
        }
        if (left.equals(OptionalLong.of(end.line()))) {
            return gap("the archive in the bucket cannot be continued");
        }
        if (!end.isContinuedBy(store)) {
            return gap("store and archive differ up to revision " + end.revision());
        }
        if (end.revision() > store.currentRevision()) {
            // A new leader may not yet have applied everything that the previous one has archived.
            if (!behind) {
                behind = true;
                behindSince = nanos.nanos();
            }
            if (nanos.nanos() - behindSince < BEHIND_NANOS) {
                return null;
            }
            return gap(
                    "archive ends at revision " + end.revision() + ", store is at revision " + store.currentRevision());
        }
        RevisionTail found = store.tail(end.revision());
        if (found == null) {
            return gap("archive ends at revision " + end.revision() + ", store is compacted at revision "
                    + store.compactedRevision());
        }
        behind = false;
        line = OptionalLong.of(end.line());
        quietSince = nanos.nanos() - QUIET_NANOS;
        LOG.atInfo()
                .setMessage("resumed archiving revisions")
                .addKeyValue("after-revision", end.revision())
                .addKeyValue("line", BackupDirectory.hex(end.line()))
                .log();
        return found;
    }

    private RevisionTail gap(String reason) throws IOException {
        metrics.archiveGaps.increment();
        return beginLine(reason);
    }

    private RevisionTail beginLine(String reason) throws IOException {
        behind = false;
        RevisionTail begun = null;
        while (begun == null) {
            // Null only if a compaction has happened in between.
            begun = store.tail(store.currentRevision());
        }
        long id = newLine.getAsLong();
        try {
            // Create the segment first, so that the next leader finds the line in the directory.
            openSegment(id, begun.released());
        } catch (IOException | RuntimeException e) {
            begun.close();
            throw e;
        }
        line = OptionalLong.of(id);
        quietSince = nanos.nanos() - QUIET_NANOS;
        LOG.atInfo()
                .setMessage("started new archive; taking full backup")
                .addKeyValue("reason", reason)
                .addKeyValue("after-revision", begun.released())
                .addKeyValue("line", BackupDirectory.hex(id))
                .log();
        return begun;
    }

    private SegmentWriter openSegment(long lineId, long after) throws IOException {
        SegmentHeader last = lastCreated;
        // Retention relies on the order of the names, and the clock may have been set back.
        long created = Math.max(clock.millis(), last != null && last.after() == after ? last.created() + 1 : 0);
        SegmentHeader header = new SegmentHeader(cluster, member, lineId, after, created);
        lastCreated = header;
        // Before the file exists. Otherwise an upload takes it for closed, and reports its later revisions as uploaded.
        openFile = directory.segment(header);
        SegmentWriter opened = SegmentWriter.create(directory, header);
        segment = opened;
        rollWanted = false;
        segmentHolds = false;
        leases.clear();
        return opened;
    }

    private void archiveFrom(RevisionTail from, BooleanSupplier wanted) throws IOException {
        SegmentWriter open = segment;
        if (open != null && !Files.exists(open.file())) {
            // The segment has been deleted. The next call looks for the end of the line in the directory, and continues
            // there if the store still has the later revisions.
            closeQuietly();
            return;
        }
        rollIfDue(from);
        for (int i = 0; i < PIECES_MAX && wanted.getAsBoolean(); i++) {
            // The revision is read before the time, so that everything up to it was committed by that time.
            long current = store.currentRevision();
            long time = clock.millis();
            if (segment == null) {
                settingsIndex = -1;
            }
            RevisionTail.Piece piece = from.next(PIECE_BYTES);
            if (from.isBroken()) {
                // Rows may be missing from this piece. The line ends at the last released revision; the next call
                // determines whether it can be continued.
                closeQuietly();
                return;
            }
            if (piece.rows().isEmpty()) {
                long known = settingsIndex;
                List<ArchivedSettings> changed = settingsUpTo(from.released(), from);
                boolean quiet = current == from.released() && nanos.nanos() - quietSince >= QUIET_NANOS;
                if (quiet || settingsIndex > archivedIndex) {
                    long at = changed.isEmpty() ? time : clock.millis();
                    append(from, new Group(at, from.released(), List.of(), List.of(), changed));
                    sync(from);
                } else {
                    settingsIndex = known;
                }
                return;
            }
            List<ArchivedSettings> changed = settingsUpTo(piece.complete(), from);
            append(
                    from,
                    new Group(clock.millis(), piece.complete(), piece.rows(), leasesOf(piece.rows(), from), changed));
            if (piece.complete() > from.released()) {
                sync(from);
                rollIfDue(from);
            }
        }
    }

    /** The settings that the open segment lacks, up to a revision. Each segment repeats those with which it begins. */
    private List<ArchivedSettings> settingsUpTo(long revision, RevisionTail from) {
        SettingsHistory history = store.settings();
        List<ArchivedSettings> found = new ArrayList<>();
        long rows = 0;
        for (long at = from.released(); at <= revision; at = history.nextChange(at)) {
            Settings settings = history.at(rows > SETTINGS_ROWS_MAX ? revision : at, settingsIndex);
            if (settings != null) {
                found.add(new ArchivedSettings(Math.min(at, settings.revision()), settings));
                settingsIndex = settings.index();
                rows += settings.rows().size();
            }
        }
        return found;
    }

    private void append(RevisionTail from, Group group) throws IOException {
        SegmentWriter open = segment;
        if (open == null) {
            open = openSegment(line.orElseThrow(), from.released());
        }
        long before = open.bytes();
        open.append(group);
        metrics.archiveBytes.add(open.bytes() - before);
    }

    private void sync(RevisionTail from) throws IOException {
        SegmentWriter open = segment;
        if (open != null) {
            open.sync();
            segmentHolds = true;
        }
        from.release();
        archivedIndex = Math.max(archivedIndex, settingsIndex);
        quietSince = nanos.nanos();
    }

    /**
     * Ends a segment that is long enough, or whose end was asked for. The segment may end with the first rows of a
     * revision. A restore takes each revision from one segment, so the next segment repeats them.
     */
    private void rollIfDue(RevisionTail from) throws IOException {
        SegmentWriter open = segment;
        if (open != null && segmentHolds && (rollWanted || open.bytes() >= SEGMENT_BYTES)) {
            segment = null;
            openFile = null;
            from.rewind();
            open.close();
        }
    }

    /** The lease table's rows for the leases of these keys, unless this segment already contains them. */
    private List<Group.LeaseRow> leasesOf(List<RevisionTail.Row> rows, RevisionTail from) throws IOException {
        List<Group.LeaseRow> found = new ArrayList<>();
        for (RevisionTail.Row row : rows) {
            long id =
                    row.tombstone() ? 0 : KeyValueFields.decode(row.keyValue()).lease();
            if (id == 0 || leases.contains(id)) {
                continue;
            }
            ByteString key = ByteString.copyFrom(ByteBuffer.allocate(Long.BYTES).putLong(0, id));
            ByteString value = from.lookUp(Table.LEASE, key);
            if (value != null) {
                if (leases.size() == LEASES_MAX) {
                    leases.clear();
                }
                leases.add(id);
                found.add(new Group.LeaseRow(id, value));
            }
        }
        return found;
    }

    /**
     * Closes a segment that could not be written. It is never continued, and is deleted if nothing in it was ever
     * synced.
     */
    private void abandonSegment() {
        SegmentWriter open = segment;
        segment = null;
        openFile = null;
        if (open == null) {
            return;
        }
        try {
            open.close();
            if (!segmentHolds) {
                Files.deleteIfExists(open.file());
            }
        } catch (IOException e) {
            LOG.atDebug()
                    .setMessage("failed to close archive segment")
                    .setCause(e)
                    .log();
        }
    }

    private void closeQuietly() {
        line = OptionalLong.empty();
        settingsIndex = -1;
        archivedIndex = -1;
        RevisionTail open = tail;
        tail = null;
        if (open != null) {
            open.close();
        }
        SegmentWriter writer = segment;
        segment = null;
        openFile = null;
        if (writer != null) {
            try {
                writer.close();
            } catch (IOException e) {
                LOG.atDebug()
                        .setMessage("failed to close archive segment")
                        .setCause(e)
                        .log();
            }
        }
    }

    /**
     * Stops archiving, so that compactions no longer wait for it. Called on the thread that calls {@link #work}, or
     * after that thread has ended.
     */
    void close() {
        if (tail != null) {
            LOG.info("stopped archiving revisions");
        }
        behind = false;
        closeQuietly();
    }
}
