package dev.cairn.backup.schedule;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cairn.backup.archive.ArchiveException;
import dev.cairn.backup.archive.BackupDirectory.Segment;
import dev.cairn.backup.archive.Group;
import dev.cairn.backup.archive.PointInTime;
import dev.cairn.backup.archive.SegmentHeader;
import dev.cairn.backup.archive.SegmentReader;
import dev.cairn.backup.archive.SegmentWriter;
import dev.cairn.backup.archive.Target;
import dev.cairn.backup.destination.ListedFiles;
import dev.cairn.backup.recording.RevisionArchive;
import dev.cairn.mvcc.Table;
import dev.cairn.proto.etcdserverpb.AlarmType;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Goal: a point in time has the leases, alarms and users of its moment, or the restore says how it differs. */
@Timeout(120)
class RestoredTablesTest {
    @TempDir
    Path top;

    private BackupFixture fixture;
    private Clients clients;
    private RevisionArchive archive;

    /** The full backup has an alarm, lease 1 with a key, and lease 2 without one. */
    @BeforeEach
    void takeFullBackup() throws IOException {
        fixture = new BackupFixture(top);
        clients = new Clients(fixture);
        archive = fixture.archive(1);
        archive.work();
        fixture.grant(1, 100);
        fixture.put("old", 1);
        fixture.grant(2, 200);
        clients.alarm(AlarmType.NOSPACE, true);
        fixture.full();
    }

    private PointInTime latest() throws IOException {
        archive.work();
        return fixture.find(new Target.Latest(fixture.now()));
    }

    private void assertExact(PointInTime point) throws IOException {
        try (RestoredMember member = new RestoredMember(point)) {
            assertThat(member.tables()).isEqualTo(RestoredMember.tablesOf(fixture.twin));
            member.assertWorks();
        }
        assertThat(point.notes()).isEmpty();
    }

    /** Returns the revision at which the lock was held. */
    private long lockBriefly(long lease, long ttl) {
        fixture.grant(lease, ttl);
        fixture.put("lock", lease);
        clients.revoke(lease);
        return fixture.store.currentRevision() - 1;
    }

    private void restart() {
        archive.close();
        fixture.store.journal().reset(fixture.index);
        fixture.elect();
        archive = fixture.archive(1);
    }

    @Test
    void shouldRestoreTheLeasesOfEachRevision() throws IOException {
        long first = lockBriefly(3, 5);
        clients.revoke(2);
        long second = lockBriefly(3, 7);
        fixture.grant(4, 400);
        clients.checkpoint(1, 100, 30);

        assertExact(latest());
        assertThat(fixture.restored(first).leases()).isEqualTo(Map.of(1L, 100L, 2L, 200L, 3L, 5L));
        assertThat(fixture.restored(second).leases()).isEqualTo(Map.of(1L, 100L, 3L, 7L));
    }

    @Test
    void shouldRestoreAnAlarmOnlyWhileItWasActive() throws IOException {
        archive.work();
        Instant active = fixture.now();
        fixture.pass(Duration.ofSeconds(1));
        clients.alarm(AlarmType.NOSPACE, false);

        assertExact(latest());
        assertThat(latest().obstacles()).isEmpty();
        assertThat(fixture.find(new Target.AtTime(active)).obstacles())
                .singleElement()
                .asString()
                .contains("NOSPACE", "alarm disarm");
    }

    @Test
    void shouldStayExactAcrossARestartThatLostNothing() throws IOException {
        lockBriefly(3, 5);
        archive.work();
        fixture.compact();
        archive.work();
        restart();
        lockBriefly(4, 5);

        assertExact(latest());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldReviveNothingWhenChangesAreMissing(boolean earlierRelease) throws IOException {
        clients.alarm(AlarmType.NOSPACE, false);
        clients.revoke(2);
        long held = lockBriefly(3, 5);
        fixture.grant(4, 400);
        fixture.put("new", 4);
        if (earlierRelease) {
            archive.work();
            removeChanges();
        }
        restart();
        fixture.grant(5, 500);

        PointInTime point = latest();

        assertThat(fixture.restored(point).leases()).isEqualTo(Map.of(1L, 100L, 4L, 400L, 5L, 500L));
        assertThat(point.obstacles()).isEmpty();
        assertThat(String.join("\n", point.notes()))
                .contains("leases without keys may be missing", "NOSPACE alarm is not restored");
        assertThat(fixture.restored(held).leases()).isEqualTo(Map.of(1L, 100L, 3L, PointInTime.UNKNOWN_LEASE_SECONDS));
        assertThat(fixture.find(new Target.AtRevision(held)).notes()).anyMatch(note -> note.contains("TTL of 60 s"));
    }

    /** Rewrites the archive as an earlier release would have written it. */
    private void removeChanges() throws IOException {
        for (Segment segment : ListedFiles.in(fixture.directory).segments()) {
            List<Group> groups = new ArrayList<>();
            SegmentHeader header;
            try (SegmentReader reader = SegmentReader.open(segment)) {
                header = Objects.requireNonNull(reader.header());
                for (Group group = reader.next(); group != null; group = reader.next()) {
                    groups.add(new Group(
                            group.time(), group.complete(), group.rows(), group.leases(), group.settings(), null));
                }
            }
            Files.delete(segment.file());
            try (SegmentWriter writer = SegmentWriter.create(fixture.directory, header)) {
                for (Group group : groups) {
                    writer.append(group);
                }
            }
        }
    }

    @Test
    void shouldSayThatChangesAfterTheLastRevisionWereLost() throws IOException {
        archive.work();
        clients.revoke(2);
        restart();

        assertThat(latest().notes()).singleElement().asString().contains("from an earlier moment of revision 2");
    }

    @Test
    void shouldNotSilentlyRestoreAUserWhoseDeletionWasArchivedLate() throws IOException {
        fixture.set(Table.AUTH_USERS, "dismissed", "");
        archive.work();
        fixture.set(Table.AUTH_USERS, "dismissed", null);
        fixture.pass(Duration.ofMinutes(2));
        archive.work();

        assertThatThrownBy(() -> fixture.find(new Target.AtTime(fixture.now().minusSeconds(60))))
                .isInstanceOf(ArchiveException.class)
                .hasMessageContainingAll("paused", "--to-revision=2");
        assertThat(fixture.find(new Target.AtTime(fixture.now().minusSeconds(119)))
                        .notes())
                .singleElement()
                .asString()
                .contains("A change of users", "--to-revision=2");
    }

    @Test
    void shouldWarnOfDamageThatMayHideTheDeletionOfAUser() throws IOException {
        fixture.set(Table.AUTH_USERS, "dismissed", "");
        archive.work();
        fixture.set(Table.AUTH_USERS, "dismissed", null);
        archive.work();
        Path file = ListedFiles.in(fixture.directory).segments().get(0).file();
        byte[] bytes = Files.readAllBytes(file);
        bytes[bytes.length - 1] ^= 1;
        Files.write(file, bytes);

        assertThat(fixture.find(new Target.AtRevision(2)).notes())
                .singleElement()
                .asString()
                .contains("damaged", "changes of users");
    }

    @ParameterizedTest
    @EnumSource(names = {"ALARM", "AUTH_ROLES", "AUTH_USERS", "LEASE"})
    void shouldFindARowOnWhichNoMemberStarts(Table table) throws IOException {
        fixture.set(table, "garbage", "garbage");

        assertThat(latest().obstacles()).anyMatch(text -> text.contains("cannot start"));
    }
}
