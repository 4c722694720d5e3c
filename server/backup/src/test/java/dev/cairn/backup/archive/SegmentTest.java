package dev.cairn.backup.archive;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.backup.destination.Coverage;
import dev.cairn.backup.destination.ListedFiles;
import dev.cairn.mvcc.Revision;
import dev.cairn.mvcc.snapshot.RevisionTail;
import dev.cairn.testing.Seed;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: only the intact part of a damaged segment is read, and the place of the damage is reported. Method: truncate
 * the segment at every length, flip bits, and reorder groups.
 */
@Timeout(60)
class SegmentTest {
    private static final SegmentHeader HEADER = new SegmentHeader(1, 2, 3, 10, 1_795_000_000_000L);

    @TempDir
    Path top;

    private final long seed = Seed.choose();
    private final Random random = new Random(seed);
    private BackupDirectory directory = BackupDirectory.of(Path.of(""), 1, 1);
    private final List<Group> groups = new ArrayList<>();

    /** The length of the file after the header and after each group. */
    private final List<Long> ends = new ArrayList<>();

    private byte[] intact = {};

    @BeforeEach
    void write() throws IOException {
        directory = BackupDirectory.of(top, 1, 1);
        directory.prepare();
        long revision = HEADER.after();
        try (SegmentWriter writer = SegmentWriter.create(directory, HEADER)) {
            ends.add(writer.bytes());
            for (int i = 0; i < 12; i++) {
                List<RevisionTail.Row> rows = new ArrayList<>();
                int count = random.nextInt(4);
                for (int row = 0; row < count; row++) {
                    revision++;
                    byte[] value = new byte[random.nextInt(40)];
                    random.nextBytes(value);
                    rows.add(row(revision, random.nextInt(3), value));
                }
                List<Group.LeaseRow> leases = random.nextBoolean()
                        ? List.of()
                        : List.of(new Group.LeaseRow(random.nextLong(), ByteString.copyFromUtf8("lease")));
                Group group = new Group(HEADER.created() + i, revision, rows, leases);
                groups.add(group);
                writer.append(group);
                ends.add(writer.bytes());
            }
            writer.sync();
        }
        intact = Files.readAllBytes(file());
        assertThat(intact).hasSize(ends.get(ends.size() - 1).intValue());
    }

    private static RevisionTail.Row row(long main, long sub, byte[] value) {
        return new RevisionTail.Row(new Revision(main, sub), value.length % 2 == 1, ByteString.copyFrom(value));
    }

    private Path file() {
        return directory.segment(HEADER);
    }

    private record Reading(List<Group> groups, String flaw) {}

    private Reading read(byte[] bytes) throws IOException {
        // Truncating a file that has content makes ext4 write the new content to the disk at once.
        Files.deleteIfExists(file());
        Files.write(file(), bytes);
        BackupDirectory.Segment segment = ListedFiles.in(directory).segments().get(0);
        try (SegmentReader reader = SegmentReader.open(segment)) {
            List<Group> found = new ArrayList<>();
            for (Group group = reader.next(); group != null; group = reader.next()) {
                found.add(group);
            }
            ArchiveException flaw = reader.flaw();
            return new Reading(found, flaw == null ? "" : String.valueOf(flaw.getMessage()));
        }
    }

    /** The time of a full backup is rounded up, so the revisions after it may have an earlier time. */
    @Test
    void shouldNotEndARestorableRangeBeforeItBegins() throws IOException {
        Instant rounded = Instant.ofEpochMilli(HEADER.created()).plusSeconds(1);
        BackupDirectory.Segment segment = ListedFiles.in(directory).segments().get(0);
        var full = new BackupDirectory.Full(
                top.resolve("full"), rounded, HEADER.after(), 0, OptionalLong.of(segment.line()), segment.timeline());

        Coverage coverage = ListedFiles.coverageOf(full, segment);

        long last = groups.get(groups.size() - 1).complete();
        assertThat(coverage.ranges()).containsExactly(new Coverage.Range(HEADER.after(), rounded, last, rounded));
    }

    @Test
    void shouldReadWhatWasWritten() throws IOException {
        assertThat(read(intact)).isEqualTo(new Reading(groups, ""));
        assertThat(ListedFiles.in(directory).segments())
                .containsExactly(
                        new BackupDirectory.Segment(file(), 10, 0, 3, 2, HEADER.created(), null, Position.OPEN));
    }

    @Test
    void shouldReadEverythingBeforeATruncation() throws IOException {
        for (int length = 0; length < intact.length; length++) {
            Reading reading = read(Arrays.copyOf(intact, length));
            long cut = length;
            int whole = (int) ends.stream().filter(end -> end <= cut).count() - 1;
            assertThat(reading.groups())
                    .as("seed %d length %d", seed, length)
                    .isEqualTo(groups.subList(0, Math.max(0, whole)));
            if (!ends.contains(cut) && length > 0) {
                long begin = whole < 0 ? 0 : ends.get(whole);
                assertThat(reading.flaw()).isEqualTo(file() + ": offset " + begin + ": unexpected end of file");
            }
        }
    }

    @Test
    void shouldReadEverythingBeforeAFlippedBit() throws IOException {
        for (int at = 0; at < intact.length; at++) {
            byte[] flipped = intact.clone();
            flipped[at] ^= (byte) (1 << random.nextInt(8));
            Reading reading = read(flipped);
            long position = at;
            int whole = (int) ends.stream().filter(end -> end <= position).count() - 1;
            assertThat(reading.groups())
                    .as("seed %d byte %d", seed, at)
                    .isEqualTo(groups.subList(0, Math.max(0, whole)));
            long begin = whole < 0 ? 0 : ends.get(whole);
            assertThat(reading.flaw()).as("seed %d byte %d", seed, at).startsWith(file() + ": offset " + begin + ": ");
        }
    }

    @Test
    void shouldNotReadGroupsOutOfOrder() throws IOException {
        for (int i = 0; i + 1 < groups.size(); i++) {
            int first = ends.get(i).intValue();
            int second = ends.get(i + 1).intValue();
            int third = ends.get(i + 2).intValue();
            ByteBuffer swapped = ByteBuffer.allocate(intact.length);
            swapped.put(intact, 0, first).put(intact, second, third - second).put(intact, first, second - first);
            swapped.put(intact, third, intact.length - third);
            Reading reading = read(swapped.array());
            assertThat(reading.groups()).isEqualTo(groups.subList(0, i));
            assertThat(reading.flaw()).contains("offset " + first + ": group " + (i + 1) + ", expected " + i);
            // One group is missing.
            ByteBuffer missing = ByteBuffer.allocate(intact.length - (second - first));
            missing.put(intact, 0, first).put(intact, second, intact.length - second);
            assertThat(read(missing.array()).groups()).isEqualTo(groups.subList(0, i));
        }
    }

    @Test
    void shouldRefuseInvalidGroupsWithCorrectChecksums() throws IOException {
        // All checksums are correct, but a writer never creates such groups.
        Group early = new Group(1, 20, List.of(row(10, 0, new byte[] {1})), List.of());
        Group backwards = new Group(1, 20, List.of(row(12, 0, new byte[0]), row(11, 0, new byte[0])), List.of());
        Group behind = new Group(1, 12, List.of(row(13, 0, new byte[0]), row(14, 0, new byte[0])), List.of());
        Group shrinking = new Group(1, 9, List.of(), List.of());
        for (Group hostile : List.of(early, backwards, behind, shrinking)) {
            ByteBuffer group = ArchiveFormat.encode(hostile, 0);
            ByteBuffer bytes = ByteBuffer.allocate(ArchiveFormat.HEADER_BYTES + group.remaining());
            bytes.put(intact, 0, ArchiveFormat.HEADER_BYTES).put(group);
            Reading reading = read(bytes.array());
            assertThat(reading.groups()).as("%s", hostile).isEmpty();
            assertThat(reading.flaw()).as("%s", hostile).contains(": offset 64: ");
        }
    }

    @Test
    void shouldRefuseASegmentUnderAnotherName() throws IOException {
        BackupDirectory.Segment other =
                new BackupDirectory.Segment(file(), 11, 0, 3, 2, HEADER.created(), null, Position.OPEN);
        try (SegmentReader reader = SegmentReader.open(other)) {
            assertThat(reader.next()).isNull();
            assertThat(Objects.requireNonNull(reader.flaw()))
                    .hasMessageContaining("segment header does not match the file name");
        }
    }

    @Test
    void shouldRefuseRandomBytes() throws IOException {
        for (int i = 0; i < 2000; i++) {
            byte[] noise = new byte[random.nextInt(400)];
            random.nextBytes(noise);
            byte[] bytes = Arrays.copyOf(intact, ArchiveFormat.HEADER_BYTES + noise.length);
            System.arraycopy(noise, 0, bytes, ArchiveFormat.HEADER_BYTES, noise.length);
            assertThat(read(bytes).groups()).as("seed %d round %d", seed, i).isEmpty();
        }
    }
}
