package dev.cairn.backup.archive;

import dev.cairn.backup.archive.BackupDirectory.Segment;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Finds where segments end. The name of an uploaded segment includes its end; other segments are read. Thread-safe. One
 * result is cached for each file, until the file's size changes or {@link #retain} drops it.
 */
public final class SegmentEnds {
    private record Measured(long bytes, Checked result) {}

    private final Map<Path, Measured> known = new ConcurrentHashMap<>();

    /**
     * The result of reading a whole segment.
     *
     * @param end where the intact part ends
     * @param time the time of the last intact group
     * @param damage null if the segment is intact, or only cut off by a crash
     */
    public record Checked(
            Position end, Instant time, @Nullable ArchiveException damage) {}

    /**
     * Returns where the segment ends. The index is that of its last settings, or 0. This skips most of the content, so
     * it may overlook damage.
     */
    public Position of(Segment segment) throws IOException {
        Position named = segment.end();
        return named == null ? skim(segment).end() : named;
    }

    /** When the segment was last written. If there is no local file, returns when the segment was created. */
    public Instant timeOf(Segment segment) throws IOException {
        return skim(segment).time();
    }

    private Checked skim(Segment segment) throws IOException {
        try {
            long bytes = Files.size(segment.file());
            Measured measured = known.get(segment.file());
            if (measured == null || measured.bytes() != bytes) {
                long revision = read(segment, Long.MAX_VALUE).end().revision();
                measured = new Measured(bytes, read(segment, revision));
                known.put(segment.file(), measured);
            }
            return measured.result();
        } catch (NoSuchFileException e) {
            // The file is only in a bucket, or retention has removed it since it was listed.
            return new Checked(new Position(0, segment.after()), Instant.ofEpochMilli(segment.created()), null);
        }
    }

    /**
     * Reads a whole segment and verifies its checksums. If it is damaged, later calls of {@link #of} return the end of
     * the intact part.
     */
    public Checked check(Segment segment) throws IOException {
        long bytes = Files.size(segment.file());
        Checked checked = read(segment, 0);
        known.put(segment.file(), new Measured(bytes, checked));
        return checked;
    }

    private static Checked read(Segment segment, long bodiesFrom) throws IOException {
        try (SegmentReader reader = SegmentReader.skimming(segment.limitedTo(Position.OPEN), bodiesFrom)) {
            long index = 0;
            long millis = segment.created();
            for (Group group = reader.next(); group != null; group = reader.next()) {
                millis = group.time();
                for (ArchivedSettings each : group.settings()) {
                    index = Math.max(index, each.settings().index());
                }
            }
            return new Checked(
                    new Position(index, reader.complete()),
                    Instant.ofEpochMilli(millis),
                    reader.isTorn() ? null : reader.flaw());
        }
    }

    /** Drops the cached results of all segments except these. */
    public void retain(List<Segment> present) {
        known.keySet().retainAll(present.stream().map(Segment::file).collect(Collectors.toSet()));
    }
}
