package dev.cairn.backup.schedule;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cairn.backup.archive.ArchiveException;
import dev.cairn.backup.archive.BackupDirectory.Segment;
import dev.cairn.backup.archive.Group;
import dev.cairn.backup.archive.PointInTime;
import dev.cairn.backup.archive.Position;
import dev.cairn.backup.archive.SegmentEnds;
import dev.cairn.backup.archive.SegmentHeader;
import dev.cairn.backup.archive.SegmentWriter;
import dev.cairn.backup.archive.Target;
import dev.cairn.backup.destination.ListedFiles;
import dev.cairn.backup.recording.RevisionArchive;
import dev.cairn.backup.writer.Timeline;
import dev.cairn.mvcc.Table;
import dev.cairn.mvcc.snapshot.RevisionTail;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: a restore returns exactly the former content, regardless of changes of the leader and of damaged files. Method:
 * compare it with a second store that is never compacted.
 */
@Timeout(120)
class RevisionArchiveTest {
    @TempDir
    Path top;

    private BackupFixture fixture;

    @BeforeEach
    void open() {
        fixture = new BackupFixture(top);
    }

    private void checkEveryRevision(long first) throws IOException {
        BackupFixture.Content history = fixture.history();
        for (long revision = first; revision <= fixture.store.currentRevision(); revision++) {
            assertThat(fixture.restored(revision).at(revision))
                    .as("seed %d revision %d", fixture.seed, revision)
                    .isEqualTo(history.at(revision));
        }
    }

    @Test
    void shouldRestoreEveryRevisionAcrossLeadersAndFullBackups() throws IOException {
        fixture.write(20);
        RevisionArchive[] members = {fixture.archive(1), fixture.archive(2), fixture.archive(3)};
        RevisionArchive leader = members[0];
        leader.work();

        long first = fixture.full().revision();
        for (int round = 0; round < 40; round++) {
            fixture.write(1 + fixture.random.nextInt(10));
            fixture.pass(Duration.ofMillis(fixture.random.nextInt(3000)));
            if (fixture.random.nextInt(3) > 0) {
                leader.work();
            }
            switch (fixture.random.nextInt(6)) {
                case 0 -> fixture.full();
                case 1 -> leader.rollSegment();
                case 2 -> fixture.compact();
                case 3 -> {
                    // The next leader starts before revisions that are not archived can be compacted.
                    leader.work();
                    leader.close();
                    fixture.elect();
                    leader = members[fixture.random.nextInt(3)];
                    leader.work();
                }
                default -> {}
            }
        }
        leader.work();
        checkEveryRevision(first);
        assertThat(fixture.metrics.archiveGaps.value()).isZero();
        assertThat(fixture.metrics.archiveFailures.value()).isZero();
    }

    @Test
    void shouldKeepARevisionWholeWhenItsSegmentEndsInTheMiddleOfIt() throws IOException {
        AtomicReference<RevisionArchive> self = new AtomicReference<>();
        AtomicInteger checks = new AtomicInteger(Integer.MIN_VALUE);
        // The archive checks its role at the start of a round, and again before each piece.
        BooleanSupplier rollingBeforeTheFirstPiece = () -> {
            if (checks.incrementAndGet() == 2) {
                Objects.requireNonNull(self.get()).rollSegment();
            }
            return true;
        };
        RevisionArchive archive = fixture.archive(1, rollingBeforeTheFirstPiece);
        self.set(archive);
        archive.work();
        fixture.full();
        fixture.put("small", 0);
        fixture.putLarge(5, 400_000);

        checks.set(0);
        archive.work();

        assertThat(ListedFiles.in(fixture.directory).segments()).hasSize(2);
        long revision = fixture.store.currentRevision();
        assertThat(fixture.restored(revision).at(revision).keySet())
                .isEqualTo(fixture.history().at(revision).keySet());
    }

    /** An upload lists the directory and then asks for the open segment. It takes every other file for complete. */
    @Test
    void shouldReportASegmentAsOpenAsSoonAsItsFileExists() throws Exception {
        RevisionArchive archive = fixture.archive(1);
        archive.work();
        for (int round = 0; round < 20; round++) {
            archive.rollSegment();
            archive.work();
            assertThat(archive.openFile()).isNull();
            int closed = ListedFiles.in(fixture.directory).segments().size();
            fixture.put("key", 0);
            CompletableFuture<Void> work = CompletableFuture.runAsync(archive::work);
            List<Segment> listed;
            do {
                listed = ListedFiles.in(fixture.directory).segments();
            } while (listed.size() == closed && !work.isDone());
            Path open = archive.openFile();
            work.get();
            assertThat(open)
                    .isEqualTo(ListedFiles.in(fixture.directory)
                            .segments()
                            .get(closed)
                            .file());
        }
    }

    @Test
    void shouldJoinARevisionThatAnEarlierReleaseSplitBetweenSegments() throws IOException {
        fixture.full();
        fixture.put("small", 0);
        fixture.putLarge(3, 10);
        List<RevisionTail.Row> rows;
        try (RevisionTail tail = Objects.requireNonNull(fixture.store.tail(1))) {
            rows = tail.next(1 << 20).rows();
        }
        Path first = segment(1, new Group(0, 2, rows.subList(0, 3), List.of()));
        segment(2, new Group(0, 3, rows.subList(3, 4), List.of()));
        checkEveryRevision(1);

        Files.delete(first);
        segment(1, new Group(0, 2, rows.subList(0, 1), List.of()));
        assertThatThrownBy(() -> fixture.restored(3)).hasMessageEndingWith("lacks the beginning of revision 3");
    }

    private Path segment(long after, Group group) throws IOException {
        SegmentHeader header =
                new SegmentHeader(BackupFixture.CLUSTER, 1, fixture.timeline().id(), after, fixture.clock.millis());
        try (SegmentWriter writer = SegmentWriter.create(fixture.directory, header)) {
            writer.append(group);
            return writer.file();
        }
    }

    @Test
    void shouldDelayCompactionOnlyOnTheLeader() {
        RevisionArchive archive = fixture.archive(1);
        archive.work();
        fixture.write(30);
        fixture.compact();
        assertThat(fixture.store.compactionWaitsForReader()).isTrue();
        archive.work();
        assertThat(fixture.metrics.archiveRevision.value()).isEqualTo(fixture.store.currentRevision());
        fixture.leading = false;
        archive.work();
        fixture.write(30);
        boolean[] removed = new boolean[1];
        fixture.apply(new BackupFixture.Entry(
                fixture.term,
                store -> store.scheduleCompaction(store.currentRevision(), () -> removed[0] = true),
                false));
        fixture.store.hash();
        assertThat(removed[0]).isTrue();
    }

    @Test
    void shouldNeedAFullBackupAfterACompactionOfUnarchivedRevisions() throws IOException {
        RevisionArchive archive = fixture.archive(1);
        archive.work();
        fixture.full();
        fixture.write(10);
        archive.work();
        long reached = fixture.store.currentRevision();
        archive.close();
        fixture.write(10);
        fixture.compact();
        archive.work();

        assertThat(fixture.metrics.archiveGaps.value()).isEqualTo(1);
        // Revisions after the gap can be restored only with the full backup that follows it.
        assertThatThrownBy(() -> fixture.restored(fixture.store.currentRevision()))
                .isInstanceOf(ArchiveException.class)
                .hasMessageContaining("ends at revision " + reached);
        long first = fixture.full().revision();
        fixture.write(10);
        archive.work();
        checkEveryRevision(first);
        assertThat(fixture.restored(reached).at(reached))
                .isEqualTo(fixture.history().at(reached));
    }

    @Test
    void shouldWriteNothingOfALaterTermToItsTimeline() throws IOException {
        RevisionArchive archive = fixture.archive(1);
        archive.work();
        fixture.full();
        fixture.put("own", 0);
        Timeline ended = fixture.timeline();
        fixture.elect();
        fixture.put("of the successor", 0);
        fixture.set(Table.AUTH_USERS, "of the successor", "hash");
        fixture.leading = false;
        archive.work();
        assertThat(ListedFiles.in(fixture.directory).segments()).singleElement().satisfies(segment -> {
            assertThat(segment.timeline()).isEqualTo(ended.id());
            assertThat(new SegmentEnds().of(segment)).isEqualTo(new Position(0, 2));
        });
    }

    @Test
    void shouldContinueInANewSegmentAfterACrash() throws IOException {
        RevisionArchive archive = fixture.archive(1);
        archive.work();
        long first = fixture.full().revision();
        for (int round = 0; round < 15; round++) {
            fixture.write(5);
            fixture.pass(Duration.ofSeconds(1));
            archive.work();
            // The state after a crash: the segment was not closed, and its end is torn or missing.
            archive = fixture.archive(1);
            Path last = ListedFiles.in(fixture.directory).segments().stream()
                    .max((a, b) -> Long.compare(a.created(), b.created()))
                    .map(Segment::file)
                    .orElseThrow();
            byte[] bytes = Files.readAllBytes(last);
            Files.write(
                    last, java.util.Arrays.copyOf(bytes, bytes.length - fixture.random.nextInt(150) % bytes.length));
            if (fixture.random.nextBoolean()) {
                Files.write(last, new byte[fixture.random.nextInt(100)], java.nio.file.StandardOpenOption.APPEND);
            }
            fixture.pass(Duration.ofSeconds(1));
            archive.work();
        }
        checkEveryRevision(first);
        assertThat(fixture.metrics.archiveGaps.value()).isZero();
    }

    @Test
    void shouldContinueWhenTheDirectoryIsAvailableAgain() throws IOException {
        Path away = top.resolve("away");
        BackupFixture moved = new BackupFixture(away);
        RevisionArchive archive = moved.archive(1);
        archive.work();
        assertThat(moved.metrics.archiveFailing.value()).isEqualTo(1);
        // A missing backup directory is not created, because it may only be unmounted.
        assertThat(away).doesNotExist();
        Files.createDirectory(away);
        archive.work();
        assertThat(moved.metrics.archiveFailures.value()).isEqualTo(1);
        moved.pass(Duration.ofSeconds(11));
        archive.work();
        assertThat(archive.openFile()).isNotNull();
        assertThat(moved.metrics.archiveFailing.value()).isZero();
    }

    @Test
    void shouldGoOnAfterSegmentsWereDeleted() throws IOException {
        RevisionArchive archive = fixture.archive(1);
        archive.work();
        long first = fixture.full().revision();
        fixture.write(10);
        archive.work();
        for (Segment segment : ListedFiles.in(fixture.directory)
                .segments()
                .subList(1, ListedFiles.in(fixture.directory).segments().size())) {
            Files.delete(segment.file());
        }
        fixture.pass(Duration.ofSeconds(1));
        Files.delete(Objects.requireNonNull(archive.openFile()));
        fixture.write(10);
        archive.work();
        archive.work();
        archive.work();
        // The archive was lost with its only segment, so it needs another full backup.
        long second = fixture.full().revision();
        fixture.write(10);
        archive.work();
        checkEveryRevision(second);
        assertThat(first).isLessThan(second);
    }

    @Test
    void shouldReportAGapFromATimeWithoutItsDirectory() throws IOException {
        RevisionArchive archive = fixture.archive(1);
        archive.work();
        fixture.write(10);
        archive.work();
        Path away = Files.move(fixture.directory.path(), top.resolve("away"));
        archive.work();
        fixture.write(10);
        fixture.put("last", 0);
        fixture.compact();
        Files.move(away, fixture.directory.path());

        archive.work();

        assertThat(archive.recentGap()).endsWith(fixture.store.currentRevision() + " were not archived in time");
        assertThat(fixture.metrics.archiveGivenUp.value()).isEqualTo(1);
    }

    @Test
    void shouldRestoreByTime() throws IOException {
        RevisionArchive archive = fixture.archive(1);
        archive.work();
        FullBackup.Result full = fixture.full();
        NavigableMap<Instant, Long> known = new TreeMap<>();
        known.put(full.time(), full.revision());
        for (int round = 0; round < 60; round++) {
            // With longer steps, the archive would seem to have paused.
            fixture.pass(Duration.ofMillis(1 + fixture.random.nextInt(5_000)));
            if (fixture.random.nextInt(3) > 0) {
                fixture.write(fixture.random.nextInt(4));
            }
            archive.work();
            known.put(fixture.now(), fixture.store.currentRevision());
        }
        fixture.pass(Duration.ofSeconds(11));
        archive.work();
        BackupFixture.Content history = fixture.history();
        for (int i = 0; i < 200; i++) {
            long span = Duration.between(full.time(), known.lastKey()).toMillis();
            Instant time = full.time().plusMillis((long) (fixture.random.nextDouble() * span));
            PointInTime point = fixture.find(new Target.AtTime(time));
            long expected = known.floorEntry(time).getValue();
            assertThat(point.revision())
                    .as("seed %d time %s", fixture.seed, time)
                    .isEqualTo(expected);
            assertThat(fixture.restored(point).at(expected)).isEqualTo(history.at(expected));
        }
        // Times after the last archived group and before the first full backup cannot be restored.
        assertThatThrownBy(() -> fixture.find(new Target.AtTime(fixture.now().plusSeconds(1))))
                .isInstanceOf(ArchiveException.class)
                .hasMessageContaining("cannot be restored");
        assertThatThrownBy(() -> fixture.find(new Target.AtTime(full.time().minusSeconds(1))))
                .isInstanceOf(ArchiveException.class)
                .hasMessageContaining("the oldest full backup");
    }

    @Test
    void shouldRefuseATimeAtWhichTheArchiveHadPaused() throws IOException {
        RevisionArchive archive = fixture.archive(1);
        archive.work();
        FullBackup.Result full = fixture.full();
        fixture.write(20);
        fixture.pass(Duration.ofMinutes(1));
        Instant behind = fixture.now();
        fixture.pass(Duration.ofMinutes(1));
        archive.work();
        Instant caughtUp = fixture.now();
        fixture.pass(Duration.ofMinutes(1));
        archive.work();

        assertThatThrownBy(() -> fixture.find(new Target.AtTime(behind)))
                .isInstanceOf(ArchiveException.class)
                .hasMessageContainingAll("paused", " to " + caughtUp, "--to-revision=" + full.revision() + " ");
        assertThat(fixture.find(new Target.AtTime(full.time().plusSeconds(1))).revision())
                .isEqualTo(full.revision());
        PointInTime after = fixture.find(new Target.AtTime(caughtUp));
        assertThat(after.revision()).isEqualTo(fixture.store.currentRevision());
        assertThat(after.notes()).isEmpty();
    }

    @Test
    void shouldRestoreATimeInAPauseWithoutWrites() throws IOException {
        RevisionArchive archive = fixture.archive(1);
        archive.work();
        FullBackup.Result full = fixture.full();
        fixture.pass(Duration.ofMinutes(1));
        Instant idle = fixture.now();
        fixture.pass(Duration.ofMinutes(1));
        archive.work();
        fixture.write(1);
        fixture.pass(Duration.ofSeconds(1));
        archive.work();

        assertThat(fixture.find(new Target.AtTime(idle)).revision()).isEqualTo(full.revision());
    }

    @Test
    void shouldRestoreATimeBetweenTheRecordsOfAnIdleArchive() throws IOException {
        RevisionArchive archive = fixture.archive(1);
        archive.work();
        FullBackup.Result full = fixture.full();
        fixture.pass(Duration.ofSeconds(5));
        Instant idle = fixture.now();
        fixture.pass(Duration.ofSeconds(4));
        fixture.write(1);
        archive.work();

        assertThat(fixture.find(new Target.AtTime(idle)).revision()).isEqualTo(full.revision());
    }

    @Test
    void shouldRestoreTheUsersOfEachRevisionAndTime() throws IOException {
        fixture.set(Table.AUTH_USERS, "revoked", "hash");
        fixture.set(Table.CLUSTER, "cairn/quota/old", "1");
        RevisionArchive archive = fixture.archive(1);
        archive.work();
        fixture.full();
        fixture.put("a", 0);
        fixture.put("b", 0);
        fixture.set(Table.AUTH_USERS, "revoked", null);
        fixture.set(Table.CLUSTER, "cairn/quota/old", null);
        fixture.put("c", 0);
        archive.work();
        Instant before = fixture.now();
        fixture.pass(Duration.ofSeconds(1));
        fixture.set(Table.AUTH, "authEnabled", "1");
        fixture.set(Table.CLUSTER, "cairn/quota/new", "2");
        archive.work();

        assertThat(settings(new Target.AtRevision(2)))
                .containsOnlyKeys("authUsers revoked", "cluster cairn/suspended-quota/old");
        assertThat(settings(new Target.AtRevision(3))).isEmpty();
        assertThat(settings(new Target.AtTime(before))).isEmpty();
        assertThat(settings(new Target.AtRevision(4)))
                .containsOnlyKeys("auth authEnabled", "cluster cairn/suspended-quota/new")
                .isEqualTo(settings(new Target.Latest(fixture.now())));
    }

    @Test
    void shouldSayWhenLaterUsersStandInForThoseOfARevision() throws IOException {
        RevisionArchive archive = fixture.archive(1);
        archive.work();
        fixture.full();
        for (int i = 0; i < 1030; i++) {
            fixture.put("key", 0);
            fixture.set(Table.AUTH_USERS, "user", "hash " + i);
        }
        archive.work();

        assertThat(fixture.find(new Target.AtRevision(3)).notes())
                .singleElement()
                .asString()
                .contains("are those of revision 7");
        assertThat(settings(new Target.AtRevision(12))).containsValue("hash 10");
    }

    private Map<String, String> settings(Target target) throws IOException {
        return BackupFixture.settingsOf(fixture.find(target));
    }

    @Test
    void shouldFallBackToAnOlderFullBackupAndSaySo() throws IOException {
        RevisionArchive archive = fixture.archive(1);
        archive.work();
        Path older = fixture.full().file();
        fixture.put("a", 0);
        Path newest = fixture.full().file();
        fixture.put("b", 0);
        archive.work();
        byte[] bytes = Files.readAllBytes(newest);
        bytes[bytes.length / 2] ^= 1;
        Files.write(newest, bytes);

        for (Target target :
                List.of(new Target.Latest(fixture.now()), new Target.AtTime(fixture.now()), new Target.AtRevision(3))) {
            PointInTime found = fixture.find(target);
            assertThat(found.full().file()).isEqualTo(older);
            assertThat(found.damage()).singleElement().asString().startsWith(newest + " is unusable");
            assertThat(fixture.restored(found).at(3))
                    .isEqualTo(fixture.history().at(3));
        }
    }

    @Test
    void shouldNotFallBackToOlderUsersWithoutBeingAsked() throws IOException {
        fixture.put("a", 0);
        fixture.full();
        fixture.set(Table.AUTH_USERS, "root", "hash");
        Path newest = fixture.full().file();
        Files.write(newest, new byte[4096]);

        assertThatThrownBy(() -> fixture.find(new Target.Latest(fixture.now())))
                .hasMessageContainingAll("is unusable", "authentication", "--to-revision=2");
        assertThat(fixture.find(new Target.AtRevision(2)).notes())
                .singleElement()
                .asString()
                .contains("authentication");
    }

    @Test
    void shouldReportFileAndOffsetOfDamage() throws IOException {
        RevisionArchive archive = fixture.archive(1);
        archive.work();
        long first = fixture.full().revision();
        for (int i = 0; i < 5; i++) {
            fixture.write(3);
            archive.work();
        }
        archive.close();
        Path file = ListedFiles.in(fixture.directory).segments().get(0).file();
        byte[] intact = Files.readAllBytes(file);
        BackupFixture.Content history = fixture.history();
        for (int i = 0; i < 300; i++) {
            byte[] flipped = intact.clone();
            flipped[fixture.random.nextInt(intact.length)] ^= (byte) (1 << fixture.random.nextInt(8));
            Files.write(file, flipped);
            for (long revision = first; revision <= fixture.store.currentRevision(); revision += 3) {
                long wanted = revision;
                try {
                    assertThat(fixture.restored(wanted).at(wanted)).isEqualTo(history.at(wanted));
                } catch (ArchiveException e) {
                    assertThat(e).hasMessageContaining(file + ": offset ");
                }
            }
            assertThatThrownBy(() -> fixture.restored(fixture.store.currentRevision()))
                    .as("seed %d round %d", fixture.seed, i)
                    .isInstanceOf(ArchiveException.class);
        }
    }
}
