package dev.cairn.wal;

import dev.cairn.failpoint.FailPoint;
import dev.cairn.files.Directories;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.HardState;
import dev.cairn.raft.message.SnapshotMetadata;
import java.io.IOException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Appends to a log.
 *
 * <p><b>Thread.</b> Confined to the log's thread, which is the first one that appends. {@link #firstHeldSequence},
 * {@link #scrub} and {@link #entries} may be called from any thread. The helper of {@link WalOptions} prepares segments
 * concurrently.
 *
 * <p><b>Contract.</b> {@link #append} passes a batch to the operating system, with one write for each MiB, and returns
 * whether it must be made durable; {@link #sync} does that. A batch with entries must be synced before the next batch
 * with entries is appended, because readers depend on this to distinguish a torn tail from damage ({@link WalTail}).
 * Callers should combine all pending data into one batch.
 *
 * <p><b>States.</b> Open, poisoned, closed. The first failure of a write or a sync poisons the log. The content of the
 * disk is unknown from then on, and a repeated sync may report success for lost bytes. Every further call therefore
 * fails with {@link WalException.Poisoned}, and the process must stop. A batch that is rejected as invalid
 * ({@link IllegalArgumentException}) has written nothing and does not poison the log.
 *
 * <p><b>Segments.</b> After the batch that makes a segment reach its full size, the log continues in a new one. The old
 * segment is truncated to its length and synced. The new segment gets checksum, metadata and hard state, is synced, and
 * then gets its final name. A segment with a final name therefore always has its first records, and only the last
 * segment can be torn.
 */
public final class WalWriter implements AutoCloseable {
    /**
     * The bytes of a new log that are filled with zeros before its first record is written. The helper fills more once
     * the log is used.
     */
    private static final long START_BYTES = 1 << 20;

    private final Path directory;
    private final WalOptions options;
    private final WalMetadata metadata;
    private final WalAppender appender;
    private final SegmentPreparer preparer;

    /** The locked segments, oldest first. The last one is written to. */
    private final Deque<WalReader.Held> held;

    /** A copy of {@link #held} for other threads, without a segment that lacks its final name. */
    private volatile List<WalReader.Held> published;

    private HardState hardState;
    private long lastIndex;
    private boolean entriesUnsynced;
    private boolean closed;
    private @Nullable Throwable poison;
    private @Nullable Thread owner;

    private WalWriter(
            Path directory,
            WalOptions options,
            WalContents contents,
            Deque<WalReader.Held> held,
            WalAppender appender) {
        this.directory = directory;
        this.options = options;
        this.metadata = contents.metadata();
        this.hardState = contents.hardState();
        this.lastIndex = contents.lastIndex();
        this.held = held;
        this.appender = appender;
        appender.segment().durable(appender.end());
        this.published = List.copyOf(held);
        this.preparer = new SegmentPreparer(directory, options);
    }

    /**
     * Creates a log that starts with the snapshot record (0, 0). Its segment is written under a temporary name, so
     * that a crash leaves either no log or a complete one. The directory may be a link or a mount point.
     *
     * @throws FileAlreadyExistsException if there is already a log
     * @throws NotDirectoryException if something else than a directory has that name
     * @throws DirectoryNotEmptyException if the directory has other files
     */
    public static WalWriter create(Path directory, WalMetadata metadata, WalOptions options) throws IOException {
        return create(directory, metadata, List.of(), HardState.EMPTY, options);
    }

    /**
     * Like {@link #create(Path, WalMetadata, WalOptions)}, but the log contains the given entries and hard state from
     * the start.
     */
    public static WalWriter create(
            Path directory, WalMetadata metadata, List<Entry> entries, HardState hardState, WalOptions options)
            throws IOException {
        if (WalDirectory.exists(directory)) {
            throw new FileAlreadyExistsException(directory.toString(), null, "log already exists");
        }
        Path temporary = directory.resolve("first" + WalFormat.TEMPORARY_SUFFIX);
        WalDirectory.prepare(directory, temporary);
        WalSegmentName name = new WalSegmentName(0, 0);
        SegmentFile segment = SegmentFile.create(options.files, temporary, options.segmentBytes);
        try {
            segment.fill(Math.min(START_BYTES, options.segmentBytes), () -> false);
            WalAppender appender = new WalAppender(segment, 0, new ChainedCrc(), options.bufferBytes, options.listener);
            appender.start(segment);
            appender.metadata(metadata);
            appender.snapshot(SnapFormat.encodeRecord(SnapshotMetadata.EMPTY));
            for (Entry entry : entries) {
                appender.entry(entry);
            }
            if (!hardState.isEmpty()) {
                appender.state(hardState);
            }
            appender.flush();
            segment.channel().force(true);
            segment.rename(directory.resolve(name.fileName()));
            Directories.sync(directory);
            Deque<WalReader.Held> held = new ArrayDeque<>(List.of(new WalReader.Held(name, segment)));
            return new WalWriter(
                    directory, options, new WalContents(metadata, hardState, entries.size(), false), held, appender);
        } catch (IOException | RuntimeException e) {
            segment.close();
            try {
                Files.deleteIfExists(temporary);
            } catch (IOException second) {
                e.addSuppressed(second);
            }
            throw e;
        }
    }

    /**
     * Continues a log that a reader for appending has read, and takes over the segments of the reader. The reader must
     * not be used after this.
     */
    public static WalWriter resume(WalReader reader, WalOptions options) throws IOException {
        WalContents contents = reader.contents();
        Deque<WalReader.Held> held = reader.takeSegments();
        if (held.isEmpty()) {
            throw new IllegalStateException("log " + reader.directory() + " is not open for append");
        }
        try {
            SegmentFile segment = held.getLast().segment();
            segment.eraseFrom(reader.end(), options.segmentBytes);
            WalDirectory.removeTemporaries(reader.directory());
            WalAppender appender =
                    new WalAppender(segment, reader.end(), reader.crc(), options.bufferBytes, options.listener);
            return new WalWriter(reader.directory(), options, contents, held, appender);
        } catch (IOException | RuntimeException e) {
            for (WalReader.Held each : held) {
                each.segment().close();
            }
            throw e;
        }
    }

    /** The index of the last entry, or that of a snapshot record beyond it. */
    public long lastIndex() {
        return lastIndex;
    }

    /** The offset of the next record in the current segment. */
    long end() {
        return appender.end();
    }

    /** The number of the oldest segment that is still locked. Thread-safe; needed by {@link WalDirectory#purge}. */
    public long firstHeldSequence() {
        return published.getFirst().name().sequence();
    }

    /** The number of segments that no snapshot has released yet. Thread-safe. */
    public int heldSegments() {
        return published.size();
    }

    /** Begins a check of the locked segments, which goes on while the log is written. Thread-safe. */
    public WalScrub scrub() {
        return new WalScrub(published.stream().map(WalReader.Held::segment).toList());
    }

    /** Creates a reader of the entries in this log's files. Thread-safe. */
    public WalEntries entries() {
        return new WalEntries(directory, () -> published);
    }

    /**
     * Appends entries, followed by a hard state.
     *
     * @param state the new hard state; empty if it has not changed
     * @return whether the batch must be synced before any message or response that depends on it is sent. A change of
     *     only the commit index needs no sync, because that index is only a hint
     */
    public boolean append(List<Entry> entries, HardState state) throws IOException {
        check();
        checkBatch(entries, state);
        long start = appender.end();
        try {
            for (int i = 0; i < entries.size(); i++) {
                appender.entry(entries.get(i));
            }
            if (!entries.isEmpty()) {
                lastIndex = entries.getLast().index();
                entriesUnsynced = true;
                preparer.appended(appender.end() - start);
            }
            boolean mustSync = !entries.isEmpty();
            if (!state.isEmpty()) {
                mustSync |= state.term() != hardState.term() || state.vote() != hardState.vote();
                appender.state(state);
                hardState = state;
            }
            appender.flush();
            if (appender.end() >= options.segmentBytes) {
                cut();
                return false;
            }
            preparer.keepAhead(
                    appender.segment(), appender.end(), held.getLast().name().sequence() + 1);
            return mustSync;
        } catch (IOException | RuntimeException | Error e) {
            poison = e;
            throw e;
        }
    }

    /** Makes all appended data durable. */
    public void sync() throws IOException {
        check();
        try {
            syncSegment();
        } catch (IOException | RuntimeException | Error e) {
            poison = e;
            throw e;
        }
    }

    /**
     * Durably records that a snapshot exists. The file of the snapshot must already be durable: a member starts from
     * the newest record and then needs the file.
     */
    public void saveSnapshot(SnapshotMetadata snapshot) throws IOException {
        check();
        try {
            appender.snapshot(SnapFormat.encodeRecord(snapshot));
            lastIndex = Math.max(lastIndex, snapshot.index());
            appender.flush();
            syncSegment();
        } catch (IOException | RuntimeException | Error e) {
            poison = e;
            throw e;
        }
    }

    /** Ends the current segment now. Normally this happens automatically. */
    public void cutSegment() throws IOException {
        check();
        try {
            cut();
        } catch (IOException | RuntimeException | Error e) {
            poison = e;
            throw e;
        }
    }

    /** Releases the locks of the segments that contain no entry at or after this index, so that they can be purged. */
    public void release(long index) throws IOException {
        check();
        int covered = -1;
        for (WalReader.Held each : held) {
            if (each.name().firstIndex() >= index) {
                break;
            }
            covered++;
        }
        for (int i = 0; i < covered; i++) {
            held.removeFirst().segment().close();
        }
        published = List.copyOf(held);
    }

    /** Syncs the log, unless it is poisoned, and releases all locks. To be called when the log's thread has ended. */
    @Override
    public void close() throws IOException {
        if (closed) {
            return;
        }
        closed = true;
        preparer.close();
        try {
            if (poison == null) {
                syncSegment();
            }
        } finally {
            for (WalReader.Held each : held) {
                each.segment().close();
            }
        }
    }

    private void syncSegment() throws IOException {
        if (options.syncs) {
            options.listener.beforeSync();
            long start = System.nanoTime();
            FailPoint.WAL_BEFORE_SYNC.hit();
            appender.segment().channel().force(false);
            FailPoint.WAL_AFTER_SYNC.hit();
            options.listener.synced(System.nanoTime() - start);
        }
        entriesUnsynced = false;
        appender.segment().durable(appender.end());
    }

    private void cut() throws IOException {
        appender.segment().finish(appender.end());
        entriesUnsynced = false;
        WalSegmentName name = new WalSegmentName(held.getLast().name().sequence() + 1, lastIndex + 1);
        SegmentFile next = preparer.take(name.sequence());
        held.addLast(new WalReader.Held(name, next));
        appender.start(next);
        appender.metadata(metadata);
        if (!hardState.isEmpty()) {
            appender.state(hardState);
        }
        appender.flush();
        next.channel().force(true);
        next.rename(directory.resolve(name.fileName()));
        Directories.sync(directory);
        next.durable(appender.end());
        published = List.copyOf(held);
        options.listener.segmentStarted(name.fileName());
    }

    /** Rejects a batch that a reader would refuse. */
    private void checkBatch(List<Entry> entries, HardState state) {
        if (!entries.isEmpty() && entriesUnsynced) {
            throw new IllegalStateException("append before sync of the previous batch");
        }
        long index = lastIndex;
        long term = 0;
        for (int i = 0; i < entries.size(); i++) {
            Entry entry = entries.get(i);
            boolean follows = i == 0 ? entry.index() > 0 && entry.index() <= index + 1 : entry.index() == index + 1;
            if (!follows || entry.term() < Math.max(1, term) || entry.term() >= WalFormat.TERM_MAX) {
                throw new IllegalArgumentException("entry " + entry.index() + " of term " + entry.term()
                        + " cannot follow index " + index + " of term " + term);
            }
            index = entry.index();
            term = entry.term();
        }
        if (!state.isEmpty() && (state.term() < Math.max(1, hardState.term()) || state.commit() < 0)) {
            throw new IllegalArgumentException(state + " cannot follow " + hardState);
        }
    }

    /** Lets another thread continue writing. Called by the thread that has written so far. */
    public void handOver() {
        owner = null;
    }

    private void check() throws IOException {
        Thread current = Thread.currentThread();
        if (owner == null) {
            owner = current;
        } else if (owner != current) {
            throw new IllegalStateException(
                    "log is owned by thread " + owner.getName() + ", but called from " + current.getName());
        }
        if (closed) {
            throw new IllegalStateException("log is closed");
        }
        if (poison != null) {
            throw new WalException.Poisoned(poison);
        }
    }
}
