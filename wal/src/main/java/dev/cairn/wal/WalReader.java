package dev.cairn.wal;

import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.HardState;
import dev.cairn.raft.message.SnapshotMetadata;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Reads a log once, from a snapshot record to its end.
 *
 * <p>Confined to one thread. {@link #openForAppend} returns a reader that locks the segments from the snapshot on and
 * requires a complete log. It is then passed to {@link WalWriter#resume}, which takes over the segments. {@link #open}
 * returns a reader that locks and changes nothing, and treats a torn tail as the end of the log. In a process that
 * writes a log, nothing else may read it (see {@link SegmentFile}).
 *
 * <p>Entries are passed on one by one as they are read, so the log may be larger than the heap. This includes entries
 * that a deposed leader appended and another one replaced; {@link EntrySink} describes how to handle them. If reading
 * fails, the entries passed on so far must not be used.
 *
 * <p>Entries up to the index from which the log is read are not passed on, but they are evaluated: an entry that
 * replaces another one there also replaces all entries after it. The same is true for a snapshot that a leader sent
 * because the member's log did not reach that index. Its record looks like that of a snapshot that the member created
 * from its own entries. The reader distinguishes them by the entry at that index: if the log does not contain it, the
 * snapshot came from a leader. (etcd's reader evaluates neither, and returns entries that had been replaced.)
 *
 * <p>The command {@code backup} of etcd's tools up to 3.5 writes a new log with the entries after a snapshot, and only
 * then the record of that snapshot. So the first entry of a log may have any index, if such a record follows.
 *
 * <p>Besides checksums and encoding, the reader checks that segments start with checksum and metadata, that all
 * metadata is equal, that indexes have no gap, that a hard state is not older than the entries before it, and that all
 * committed entries are present. Every log that Raft has written meets these conditions.
 */
public final class WalReader implements AutoCloseable {
    /** Represents a term that is not known and therefore not compared. */
    private static final long ANY_TERM = -1;

    /** Means that there is no entry. No entry has this term. */
    private static final long NO_ENTRY = -1;

    private final Path directory;
    private final List<WalSegmentName> names;
    private final long fromIndex;
    private final long fromTerm;

    /** The open segments of a log that is to be appended to; otherwise empty. */
    private final Deque<Held> held;

    private final ChainedCrc crc = new ChainedCrc();
    private @Nullable WalMetadata metadata;
    private HardState hardState = HardState.EMPTY;
    private final List<SnapshotMetadata> snapshots = new ArrayList<>();
    private boolean snapshotFound;
    /** The term of the entry or snapshot at {@link #fromIndex}, according to the part of the log that has been read. */
    private long termAtStart = NO_ENTRY;

    /** The snapshot that the first entries of the log follow, until its record has been read. */
    private @Nullable Awaited awaited;

    private long lastIndex;
    private long lastTerm;
    private long entryTermMax;
    private long end;
    private @Nullable WalContents contents;

    /** A segment and its name. */
    record Held(WalSegmentName name, SegmentFile segment) {}

    /** @param gap the failure if the record does not come */
    private record Awaited(long index, WalException gap) {}

    private WalReader(Path directory, List<WalSegmentName> names, long fromIndex, long fromTerm, Deque<Held> held) {
        this.directory = directory;
        this.names = names;
        this.fromIndex = fromIndex;
        this.fromTerm = fromTerm;
        this.held = held;
        this.lastIndex = fromIndex;
    }

    /**
     * Opens a log without locking it, to read the entries after a snapshot.
     *
     * @param index the index of the snapshot; zero is the start of the log
     */
    public static WalReader open(Path directory, long index, long term) throws IOException {
        return new WalReader(directory, WalDirectory.segmentsFrom(directory, index), index, term, new ArrayDeque<>());
    }

    /** Like {@link #open}, but locks the log, so that it can be appended to after it has been read. */
    public static WalReader openForAppend(Path directory, long index, long term) throws IOException {
        return openForAppend(directory, index, term, WalFiles.REAL);
    }

    static WalReader openForAppend(Path directory, long index, long term, WalFiles files) throws IOException {
        List<WalSegmentName> names = WalDirectory.segmentsFrom(directory, index);
        WalReader reader = new WalReader(directory, names, index, term, new ArrayDeque<>());
        try {
            for (WalSegmentName name : names) {
                reader.held.add(new Held(name, SegmentFile.open(files, directory.resolve(name.fileName()))));
            }
            return reader;
        } catch (IOException | RuntimeException e) {
            reader.close();
            throw e;
        }
    }

    /**
     * The snapshot records from which a member may start, oldest first: those that are not beyond the commit index in
     * the log. Snapshot files are written before the record, so a file without a record here must not be used.
     */
    public static List<SnapshotMetadata> validSnapshots(Path directory) throws IOException {
        return validSnapshots(directory, existing(directory).getFirst());
    }

    /**
     * The newest of the {@linkplain #validSnapshots valid snapshot records}; empty if there is none. Reads the log
     * backwards, and only as far as necessary. Earlier segments are not needed for a start, and are neither read nor
     * checked.
     */
    public static Optional<SnapshotMetadata> newestSnapshot(Path directory) throws IOException {
        List<WalSegmentName> names = existing(directory);
        List<SnapshotMetadata> found = List.of();
        int read = 0;
        while (found.isEmpty() && read < names.size()) {
            // Doubles the number of segments each time. A long log without a record is then read about twice, and not
            // once for each segment.
            read = Math.min(Math.max(1, 2 * read), names.size());
            found = validSnapshots(directory, names.get(names.size() - read));
        }
        return found.isEmpty() ? Optional.empty() : Optional.of(found.getLast());
    }

    private static List<WalSegmentName> existing(Path directory) throws IOException {
        List<WalSegmentName> names = WalDirectory.segments(directory);
        if (names.isEmpty()) {
            throw new WalException.NotFound("no log in " + directory);
        }
        return names;
    }

    private static List<SnapshotMetadata> validSnapshots(Path directory, WalSegmentName from) throws IOException {
        long first = from.firstIndex();
        List<WalSegmentName> names = WalDirectory.segmentsFrom(directory, first);
        // The entries before the first segment are missing, as if they were in a snapshot.
        WalReader reader = new WalReader(directory, names, Math.max(0, first - 1), ANY_TERM, new ArrayDeque<>());
        reader.scan(EntrySink.DISCARD);
        if (reader.awaited != null) {
            throw reader.awaited.gap();
        }
        return reader.snapshots.stream()
                .filter(snapshot -> snapshot.index() <= reader.hardState.commit())
                .toList();
    }

    /**
     * Reads the log.
     *
     * @throws WalException.Torn only if the log is open for appending: call {@link WalRepair#repair} once and start
     *     again with a new reader
     */
    public WalContents read(EntrySink log) throws IOException {
        if (contents != null) {
            throw new IllegalStateException("log already read");
        }
        boolean torn = scan(log);
        if (!snapshotFound) {
            throw new WalException.SnapshotNotFound(directory, fromIndex, fromTerm);
        }
        if (hardState.commit() > lastIndex) {
            throw new WalException.Damaged(
                    lastFile(), end, "log ends at index " + lastIndex + ", before commit index " + hardState.commit());
        }
        contents = new WalContents(Objects.requireNonNull(metadata), knownState(), lastIndex, torn);
        return contents;
    }

    /**
     * The hard state, corrected for a batch whose hard state was lost. A crash may have left the entries of a batch
     * without the hard state after them. A member that has an entry of a term has been in that term. It has not voted
     * there, because a vote is written before it is sent, and so before any entry. Without this correction, the member
     * would return to an earlier term and write a hard state of that term, and its log would contradict itself.
     */
    private HardState knownState() {
        return entryTermMax > hardState.term() ? new HardState(entryTermMax, 0, hardState.commit()) : hardState;
    }

    /** The result of reading the log. */
    WalContents contents() {
        if (contents == null) {
            throw new IllegalStateException("log not read yet");
        }
        return contents;
    }

    Path directory() {
        return directory;
    }

    /** The running checksum at the end of the log. */
    ChainedCrc crc() {
        return crc;
    }

    /** The offset in the last segment at which the log ends. */
    long end() {
        return end;
    }

    /** Hands over the locked segments. The reader does not close them any more. */
    Deque<Held> takeSegments() {
        Deque<Held> taken = new ArrayDeque<>(held);
        held.clear();
        return taken;
    }

    @Override
    public void close() throws IOException {
        while (!held.isEmpty()) {
            held.remove().segment().close();
        }
    }

    /** Reads all segments. Returns true if the last one is torn and the log is not open for appending. */
    private boolean scan(EntrySink log) throws IOException {
        if (!held.isEmpty()) {
            for (Held each : held) {
                scan(each.segment().file(), each.segment().channel(), each.name(), log);
            }
            return false;
        }
        for (WalSegmentName name : names) {
            Path file = directory.resolve(name.fileName());
            try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
                scan(file, channel, name, log);
            } catch (WalException.Torn e) {
                end = e.offset();
                return true;
            }
        }
        return false;
    }

    private void scan(Path file, FileChannel channel, WalSegmentName name, EntrySink log) throws IOException {
        boolean first = name.equals(names.getFirst());
        boolean last = name.equals(names.getLast());
        SegmentScan scan = new SegmentScan(file, channel, crc, first, last);
        for (int record = 0; scan.next(); record++) {
            if (record == 1 && scan.type() != WalFormat.TYPE_METADATA) {
                throw scan.damaged("segment has no metadata record");
            }
            switch (scan.type()) {
                case WalFormat.TYPE_CRC -> {}
                case WalFormat.TYPE_METADATA -> metadata(scan, file);
                case WalFormat.TYPE_ENTRY -> entry(scan, log);
                case WalFormat.TYPE_STATE -> state(scan);
                case WalFormat.TYPE_SNAPSHOT -> snapshot(scan, file, log);
                default -> throw scan.damaged("unknown record type " + scan.type());
            }
        }
        end = scan.offset();
    }

    private void metadata(SegmentScan scan, Path file) throws WalException {
        WalMetadata found = checked(WalRecordDecoder.metadata(scan.data()), scan, "metadata");
        if (metadata != null && !metadata.equals(found)) {
            throw new WalException.MetadataConflict(file, metadata, found);
        }
        metadata = found;
    }

    private void entry(SegmentScan scan, EntrySink log) throws WalException {
        Entry entry = checked(WalRecordDecoder.entry(scan.data(), log != EntrySink.DISCARD), scan, "entry");
        if (entry.index() > 1 && isAtBeginning()) {
            awaited = new Awaited(entry.index() - 1, scan.damaged("entry " + entry.index() + " follows entry 0"));
            if (fromTerm == ANY_TERM) {
                lastIndex = awaited.index();
            }
        }
        entryTermMax = Math.max(entryTermMax, entry.term());
        if (entry.index() <= fromIndex) {
            termAtStart = entry.index() == fromIndex ? entry.term() : NO_ENTRY;
            restart(log);
            return;
        }
        if (entry.index() > lastIndex + 1) {
            throw scan.damaged("entry " + entry.index() + " follows entry " + lastIndex);
        }
        if (entry.index() == lastIndex + 1 && entry.term() < lastTerm) {
            throw scan.damaged(
                    "entry " + entry.index() + " of term " + entry.term() + " follows an entry of term " + lastTerm);
        }
        lastIndex = entry.index();
        lastTerm = entry.term();
        log.entry(entry);
    }

    /** Whether the log has had no entry so far, and no snapshot record but the one with which each log is created. */
    private boolean isAtBeginning() {
        return entryTermMax == 0
                && snapshots.size() == 1
                && snapshots.getFirst().index() == 0;
    }

    /** Discards the entries that were passed on: the log now ends at or before the index from which it is read. */
    private void restart(EntrySink log) {
        if (lastIndex > fromIndex) {
            lastIndex = fromIndex;
            lastTerm = 0;
            log.restart();
        }
    }

    private void state(SegmentScan scan) throws WalException {
        HardState state = checked(WalRecordDecoder.state(scan.data()), scan, "hard state");
        if (state.term() < Math.max(hardState.term(), entryTermMax)) {
            throw scan.damaged("hard state decreases the term to " + state.term());
        }
        hardState = state;
    }

    private void snapshot(SegmentScan scan, Path file, EntrySink log) throws WalException {
        SnapshotMetadata snapshot = checked(WalRecordDecoder.snapshot(scan.data()), scan, "snapshot");
        snapshots.add(snapshot);
        if (awaited != null && awaited.index() == snapshot.index()) {
            awaited = null;
            if (snapshot.index() == fromIndex) {
                termAtStart = snapshot.term();
            }
        }
        if (fromTerm == ANY_TERM) {
            // A snapshot from a leader skips the entries up to its index. Readers of entries start at the newest such
            // record.
            lastIndex = Math.max(lastIndex, snapshot.index());
        }
        if (snapshot.index() == fromIndex) {
            if (fromTerm != ANY_TERM && snapshot.term() != fromTerm) {
                throw new WalException.SnapshotMismatch(file, fromIndex, fromTerm, snapshot.term());
            }
            if (fromTerm != ANY_TERM && termAtStart != snapshot.term()) {
                termAtStart = snapshot.term();
                restart(log);
            }
            snapshotFound = true;
        }
    }

    private static <T> T checked(@Nullable T decoded, SegmentScan scan, String kind) throws WalException {
        if (decoded == null) {
            throw scan.damaged("invalid " + kind + " record");
        }
        return decoded;
    }

    private Path lastFile() {
        return directory.resolve(names.getLast().fileName());
    }
}
