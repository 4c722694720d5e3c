package dev.cairn.backup.recording;

import com.google.protobuf.ByteString;
import dev.cairn.backup.archive.ArchivedSettings;
import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.archive.BackupDirectory.Segment;
import dev.cairn.backup.archive.Gap;
import dev.cairn.backup.archive.Group;
import dev.cairn.backup.archive.Position;
import dev.cairn.backup.archive.SegmentHeader;
import dev.cairn.backup.archive.SegmentWriter;
import dev.cairn.backup.destination.Destination;
import dev.cairn.backup.destination.DirectoryIndex;
import dev.cairn.backup.writer.BackupHost;
import dev.cairn.backup.writer.Timeline;
import dev.cairn.mvcc.Table;
import dev.cairn.mvcc.format.KeyValueFields;
import dev.cairn.mvcc.snapshot.RevisionTail;
import dev.cairn.mvcc.snapshot.Settings;
import dev.cairn.mvcc.snapshot.SettingsHistory;
import dev.cairn.mvcc.snapshot.TableChanges;
import dev.cairn.telemetry.metrics.BackupMetrics;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies consecutive revisions of the store into the segments of one timeline. Confined to one thread at a time;
 * methods for other threads say so.
 *
 * <p>A {@link RevisionTail} reads the store and holds back the compaction of revisions that are not yet archived. The
 * recorder writes the rows to a segment, syncs the segment, and only then releases the rows. After a failure, the next
 * call writes the unreleased rows again, to a new segment.
 *
 * <p><b>Bounds.</b> The memory holds one piece ({@link #PIECE_BYTES} plus one row), {@link #LEASES_MAX} lease IDs, and
 * the settings. Each call processes at most {@link #PIECES_MAX} pieces. A segment exceeds {@link #SEGMENT_BYTES} by at
 * most one piece.
 */
final class Recorder {
    private static final Logger LOG = LoggerFactory.getLogger(Recorder.class);
    private static final int PIECE_BYTES = 1 << 20;
    private static final int PIECES_MAX = 64;
    private static final int LEASES_MAX = 1 << 16;

    /** Once a group has this many rows of settings, it skips the remaining changes and records only their result. */
    private static final int SETTINGS_ROWS_MAX = 1 << 16;

    private static final long SEGMENT_BYTES = 64 << 20;

    /** How often an empty group records that nothing was written. */
    private static final long QUIET_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** How a call of {@link #record} has ended. After all but the first, the recorder must be closed. */
    enum Outcome {
        /** More revisions may follow. */
        OPEN,
        /** The end of the timeline or of the gap is archived. */
        COMPLETE,
        /** Somebody has moved or deleted the open segment. */
        SEGMENT_GONE,
        /** The store has stopped waiting, so rows may have been compacted. */
        OVERTAKEN
    }

    final BackupDirectory directory;
    final Timeline timeline;
    private final BackupHost host;
    private final DirectoryIndex local;
    private final RevisionTail tail;
    private final JournalTail journal;
    private final @Nullable Gap gap;
    private final BackupMetrics metrics;

    private @Nullable SegmentWriter segment;

    /** Whether anything in the open segment has been synced. */
    private boolean segmentSynced;

    /** The leases that the open segment has. */
    private final Set<Long> leases = new HashSet<>();

    /** The index of the last settings in the open segment; -1 if it has none. */
    private long settingsIndex = -1;

    /** The index of the last settings that this recorder has archived durably; -1 for none. */
    private long archivedIndex = -1;

    /** When this member last created a segment that begins after {@link #sealedRevision}. */
    private long lastCreated;

    private long quietSinceNanos;
    private volatile long sealedRevision;
    private volatile @Nullable Path openFile;
    private volatile boolean rollWanted;

    /**
     * @param destination the directory, with the markers of the timeline in place
     * @param tail is closed with the recorder
     * @param gap the revisions to record; null for all until the timeline ends
     */
    Recorder(
            BackupHost host,
            DirectoryIndex local,
            Destination destination,
            Timeline timeline,
            RevisionTail tail,
            @Nullable Gap gap,
            BackupMetrics metrics) {
        this.host = host;
        this.local = local;
        this.directory = destination.directory();
        this.timeline = timeline;
        this.tail = tail;
        this.journal = new JournalTail(host.store().journal());
        this.gap = gap;
        this.metrics = metrics;
        sealedRevision = tail.released();
        quietSinceNanos = host.nanos().nanos() - QUIET_NANOS;
        lastCreated = destination.files().segments().stream()
                .filter(own -> own.member() == host.identity().memberId() && own.after() == tail.released())
                .mapToLong(Segment::created)
                .max()
                .orElse(0);
    }

    /** The revision after which the open or the next segment begins. Any thread. */
    long sealedRevision() {
        return sealedRevision;
    }

    /** The segment that is being written; null while there is none. Any thread. */
    @Nullable
    Path openFile() {
        return openFile;
    }

    /** Ends the open segment soon. Any thread. */
    void rollSegment() {
        rollWanted = true;
    }

    /** The last revision that is durable in the archive. */
    long archivedRevision() {
        return tail.released();
    }

    /**
     * Archives the new revisions durably.
     *
     * @param wanted is asked before each piece whether to continue
     */
    Outcome record(BooleanSupplier wanted) throws IOException {
        try {
            return host.store().toleratingDamage(() -> recordPieces(wanted));
        } catch (IOException | RuntimeException e) {
            closeSegment();
            throw e;
        }
    }

    private Outcome recordPieces(BooleanSupplier wanted) throws IOException {
        if (segment != null && !Files.exists(segment.file())) {
            return Outcome.SEGMENT_GONE;
        }
        rollIfDue();
        for (int i = 0; i < PIECES_MAX && wanted.getAsBoolean(); i++) {
            // The revision is read before the time, so that everything up to it was committed by that time.
            long current = host.store().currentRevision();
            long time = host.clock().millis();
            RevisionTail.Piece piece = tail.next(PIECE_BYTES);
            if (tail.isBroken()) {
                return Outcome.OVERTAKEN;
            }
            if (piece.rows().isEmpty()) {
                if (gap == null) {
                    recordWithoutRows(current, time);
                }
                break;
            }
            if (recordRows(piece)) {
                return Outcome.COMPLETE;
            }
        }
        return Outcome.OPEN;
    }

    /** Records changes that make no revision, or from time to time that the store still had this revision. */
    private void recordWithoutRows(long current, long time) throws IOException {
        long known = settingsIndex;
        long revision = tail.released();
        List<ArchivedSettings> settings = settingsUpTo(revision);
        TableChanges changes = journal.next(revision, revision);
        // A member without a leader does not know that nothing was written.
        boolean quiet = current == revision
                && host.status().hasLeader()
                && host.nanos().nanos() - quietSinceNanos >= QUIET_NANOS;
        if (quiet || settingsIndex > archivedIndex || journal.hasAdvanced()) {
            long at = settings.isEmpty() && changes.changes().isEmpty()
                    ? time
                    : host.clock().millis();
            append(new Group(at, revision, List.of(), List.of(), settings, changes).upTo(end()));
            sync();
        } else {
            settingsIndex = known;
        }
    }

    /** Returns whether the piece was the last one. */
    private boolean recordRows(RevisionTail.Piece piece) throws IOException {
        long complete = gap == null ? piece.complete() : Math.min(piece.complete(), gap.last());
        List<ArchivedSettings> settings = settingsUpTo(complete);
        TableChanges changes = journal.next(tail.released(), complete);
        // With the present time, the rows of a gap would hide the segments after it from a restore by time.
        long time = gap == null ? host.clock().millis() : gap.time().toEpochMilli();
        Group group = new Group(time, complete, piece.rows(), leasesOf(piece.rows()), settings, changes);
        Position end = end();
        append(group.upTo(end));
        boolean last = complete >= end.revision();
        if (last || complete > tail.released()) {
            sync();
            rollIfDue();
        }
        return last;
    }

    /**
     * Where the recording ends. A segment must contain nothing from a later term, and must not overlap the segment that
     * follows its gap. Call this after reading the rows, because the term may end at any time.
     */
    private Position end() {
        Position end = host.timelines().end(timeline);
        return gap == null ? end : new Position(end.index(), Math.min(end.revision(), gap.last()));
    }

    /**
     * The settings up to this revision that the open segment lacks. A new segment starts with a copy of the settings
     * that apply at its beginning.
     */
    private List<ArchivedSettings> settingsUpTo(long revision) {
        SettingsHistory history = host.store().settings();
        List<ArchivedSettings> found = new ArrayList<>();
        long rows = 0;
        for (long at = tail.released(); at <= revision; at = history.nextChange(at)) {
            Settings settings = history.at(rows > SETTINGS_ROWS_MAX ? revision : at, settingsIndex);
            if (settings != null) {
                found.add(new ArchivedSettings(Math.min(at, settings.revision()), settings));
                settingsIndex = settings.index();
                rows += settings.rows().size();
            }
        }
        return found;
    }

    /** The lease table's rows for the leases of these keys, unless this segment already contains them. */
    private List<Group.LeaseRow> leasesOf(List<RevisionTail.Row> rows) throws IOException {
        List<Group.LeaseRow> found = new ArrayList<>();
        for (RevisionTail.Row row : rows) {
            long id =
                    row.tombstone() ? 0 : KeyValueFields.decode(row.keyValue()).lease();
            if (id == 0 || leases.contains(id)) {
                continue;
            }
            ByteString key = ByteString.copyFrom(ByteBuffer.allocate(Long.BYTES).putLong(0, id));
            ByteString value = tail.lookUp(Table.LEASE, key);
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

    private void append(Group group) throws IOException {
        long bytes =
                group.rows().stream().mapToLong(row -> row.keyValue().size()).sum();
        host.freeSpace().require(directory.archive(), bytes);
        SegmentWriter open = segment == null ? openSegment() : segment;
        long before = open.bytes();
        open.append(group);
        metrics.archiveBytes.add(open.bytes() - before);
    }

    private SegmentWriter openSegment() throws IOException {
        long after = tail.released();
        // Retention relies on the order of the names, and the clock may have been set back.
        lastCreated = Math.max(host.clock().millis(), after == sealedRevision ? lastCreated + 1 : 0);
        SegmentHeader header = new SegmentHeader(
                host.identity().clusterId(), host.identity().memberId(), timeline.id(), after, lastCreated);
        // Publish the name before the file exists. Otherwise an upload could treat the segment as closed, and report
        // revisions as uploaded that are appended later.
        openFile = directory.segment(header);
        sealedRevision = after;
        SegmentWriter opened = SegmentWriter.create(directory, header);
        segment = opened;
        segmentSynced = false;
        rollWanted = false;
        local.created(opened.file());
        return opened;
    }

    private void sync() throws IOException {
        Objects.requireNonNull(segment).sync();
        segmentSynced = true;
        tail.release();
        journal.release();
        archivedIndex = Math.max(archivedIndex, settingsIndex);
        quietSinceNanos = host.nanos().nanos();
    }

    private void rollIfDue() {
        if (segment != null && segmentSynced && (rollWanted || segment.bytes() >= SEGMENT_BYTES)) {
            closeSegment();
        }
    }

    /**
     * Ends the open segment, and deletes it if nothing in it was synced. It may end with the first rows of an
     * incomplete revision. A restore takes each revision from a single segment, so the next segment repeats those rows.
     */
    private void closeSegment() {
        SegmentWriter open = segment;
        segment = null;
        settingsIndex = -1;
        leases.clear();
        tail.rewind();
        try {
            if (open != null) {
                open.close();
                if (!segmentSynced) {
                    Files.deleteIfExists(open.file());
                    local.forgetListing();
                }
            }
        } catch (IOException e) {
            LOG.atDebug()
                    .setMessage("failed to close archive segment")
                    .setCause(e)
                    .log();
        }
        openFile = null;
    }

    /** Lets compactions continue. */
    void close() {
        tail.close();
        closeSegment();
    }
}
