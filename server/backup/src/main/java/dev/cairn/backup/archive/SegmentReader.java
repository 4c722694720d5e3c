package dev.cairn.backup.archive;

import dev.cairn.backup.archive.ArchiveFormat.FormatException;
import dev.cairn.backup.archive.ArchiveFormat.GroupHeader;
import dev.cairn.mvcc.Revision;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads a segment group by group. The content is not trusted. Confined to one thread. Holds one group in memory, which
 * is no longer than the file.
 *
 * <p>Reading stops at the end of the file or before the first damage; {@link #flaw} tells which. All groups returned
 * before are intact: the checksum, number and position of each have been checked. It also stops at the
 * {@link BackupDirectory.Segment#limit limit} of the segment.
 */
public final class SegmentReader implements AutoCloseable {
    private final Path file;
    private final FileChannel channel;
    private final long bodiesFrom;
    private final Position limit;
    private final long fileBytes;

    /** The end that the name of an uploaded segment states; null for other segments. */
    private final @Nullable Position namedEnd;

    private @Nullable SegmentHeader header;
    private long offset;
    private long number;
    private long complete;
    private long settingsIndex;
    private @Nullable Revision last;
    private @Nullable ArchiveException flaw;
    private boolean torn;

    private SegmentReader(BackupDirectory.Segment segment, FileChannel channel, long bodiesFrom) throws IOException {
        this.file = segment.file();
        this.channel = channel;
        this.bodiesFrom = bodiesFrom;
        this.limit = segment.limit();
        this.namedEnd = segment.end();
        this.fileBytes = channel.size();
        this.complete = segment.after();
        ByteBuffer bytes = read(ArchiveFormat.HEADER_BYTES);
        if (bytes == null) {
            return;
        }
        try {
            SegmentHeader found = ArchiveFormat.segmentHeader(bytes);
            if (found.after() != segment.after()
                    || found.timeline() != segment.namedTimeline()
                    || found.member() != segment.member()
                    || found.created() != segment.created()) {
                throw new FormatException("segment header does not match the file name");
            }
            header = found;
            offset = ArchiveFormat.HEADER_BYTES;
        } catch (FormatException e) {
            flaw = wrong(e);
        }
    }

    /** Opens a segment. A damaged header is reported as a {@link #flaw} too. */
    public static SegmentReader open(BackupDirectory.Segment segment) throws IOException {
        return skimming(segment, 0);
    }

    /**
     * Opens a segment so that only the headers of the early groups are read. This is fast, but overlooks damage in
     * their bodies.
     *
     * @param bodiesFrom the body of a group is read only if the group completes this revision or a later one
     */
    static SegmentReader skimming(BackupDirectory.Segment segment, long bodiesFrom) throws IOException {
        FileChannel channel = FileChannel.open(segment.file(), StandardOpenOption.READ);
        try {
            return new SegmentReader(segment, channel, bodiesFrom);
        } catch (IOException | RuntimeException e) {
            channel.close();
            throw e;
        }
    }

    /** The header of the segment; null when it is damaged. */
    public @Nullable SegmentHeader header() {
        return header;
    }

    /** The next group; null after the last usable one. */
    public @Nullable Group next() throws IOException {
        if (flaw != null || complete > limit.revision()) {
            return null;
        }
        if (offset == fileBytes) {
            flaw = isTruncated() ? endOfFile() : null;
            return null;
        }
        ByteBuffer head = read(ArchiveFormat.GROUP_BYTES);
        if (head == null) {
            return null;
        }
        try {
            GroupHeader group = ArchiveFormat.groupHeader(head);
            if (group.number() != number) {
                throw new FormatException("group " + group.number() + ", expected " + number);
            }
            if (group.complete() < complete) {
                throw new FormatException(
                        "group ends at revision " + group.complete() + ", previous one at " + complete);
            }
            Group found = group.complete() >= bodiesFrom ? body(group) : skim(group);
            if (found == null) {
                return null;
            }
            offset += ArchiveFormat.GROUP_BYTES + group.bodyBytes();
            number++;
            complete = group.complete();
            for (ArchivedSettings each : found.settings()) {
                settingsIndex = Math.max(settingsIndex, each.settings().index());
            }
            return found.upTo(limit);
        } catch (FormatException e) {
            flaw = wrong(e);
            return null;
        }
    }

    private @Nullable Group skim(GroupHeader group) {
        if (offset + ArchiveFormat.GROUP_BYTES + group.bodyBytes() > fileBytes) {
            flaw = endOfFile();
            return null;
        }
        return new Group(group.time(), group.complete(), List.of(), List.of());
    }

    private @Nullable Group body(GroupHeader group) throws IOException, FormatException {
        ByteBuffer body = readAt(offset + ArchiveFormat.GROUP_BYTES, group.bodyBytes());
        if (body == null) {
            return null;
        }
        Revision before = last == null ? new Revision(complete, Integer.MAX_VALUE) : last;
        Group found = ArchiveFormat.group(group, body, before);
        if (!found.rows().isEmpty()) {
            last = found.rows().getLast().revision();
        }
        // Only one revision may have rows after the complete ones: the revision that continues in the next group.
        if (last != null && last.main() > found.complete() && !onlyOneBehind(found)) {
            throw new FormatException("several revisions after " + found.complete() + ", the last complete one");
        }
        return found;
    }

    private static boolean onlyOneBehind(Group group) {
        return group.rows().stream()
                        .mapToLong(row -> row.revision().main())
                        .filter(main -> main > group.complete())
                        .distinct()
                        .count()
                <= 1;
    }

    /** All revisions after the start of the segment, up to and including this one, have been returned. */
    public long complete() {
        return Math.min(complete, limit.revision());
    }

    /** The damage that ended the reading before the end of the file; null when there was none. */
    public @Nullable ArchiveException flaw() {
        return flaw;
    }

    /** Whether the {@link #flaw} is only that the file ends within a group, as after a crash. */
    public boolean isTorn() {
        return torn;
    }

    private @Nullable ByteBuffer read(int length) throws IOException {
        return readAt(offset, length);
    }

    private @Nullable ByteBuffer readAt(long at, int length) throws IOException {
        if (at + length > fileBytes) {
            flaw = endOfFile();
            return null;
        }
        ByteBuffer bytes = ByteBuffer.allocate(length);
        while (bytes.hasRemaining()) {
            if (channel.read(bytes, at + bytes.position()) < 0) {
                flaw = endOfFile();
                return null;
            }
        }
        return bytes.flip();
    }

    private ArchiveException endOfFile() {
        torn = !isTruncated();
        return new ArchiveException(
                file,
                offset,
                torn ? "unexpected end of file" : "the file is truncated: it ends earlier than its name says");
    }

    /** Whether the name states a revision or settings within the limit that have not been read. */
    private boolean isTruncated() {
        if (namedEnd == null) {
            return false;
        }
        boolean expectsSettings = bodiesFrom == 0 && !namedEnd.exceeds(limit);
        return complete < Math.min(namedEnd.revision(), limit.revision())
                || (expectsSettings && settingsIndex < namedEnd.index());
    }

    private ArchiveException wrong(FormatException problem) {
        return new ArchiveException(file, offset, String.valueOf(problem.getMessage()));
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }
}
