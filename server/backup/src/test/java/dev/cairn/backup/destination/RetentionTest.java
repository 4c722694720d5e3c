package dev.cairn.backup.destination;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.backup.archive.BackupDirectory.Full;
import dev.cairn.backup.archive.Catalog;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/** Goal: neither many backups, nor a pause, nor a wrong clock costs the history that the flags promise. */
class RetentionTest {
    private static final Instant NOW = Instant.parse("2026-11-22T03:00:00Z");

    /** @param hours the age of each full backup, from the lowest revision to the highest */
    private static List<Integer> deleted(long count, boolean lowOnSpace, int... hours) {
        List<Full> fulls = new ArrayList<>();
        for (int i = 0; i < hours.length; i++) {
            fulls.add(new Full(
                    Path.of(Integer.toString(hours[i])),
                    NOW.minus(Duration.ofHours(hours[i])),
                    i + 1L,
                    i + 1L,
                    OptionalLong.of(0),
                    7));
        }
        return new Retention(count, Duration.ofHours(6), NOW)
                .unneeded(new Catalog(fulls, List.of()), FoldedFiles.NONE, lowOnSpace).stream()
                        .map(file -> Integer.parseInt(file.toString()))
                        .toList();
    }

    @Test
    void shouldKeepTheGivenNumberOnSchedule() {
        assertThat(deleted(3, false, 24, 18, 12, 6, 0)).containsExactly(24, 18);
        assertThat(deleted(1, false, 6, 0)).containsExactly(6);
        assertThat(deleted(0, true, 900, 800, 0)).isEmpty();
        assertThat(deleted(Long.MAX_VALUE, false, 900, 800, 0)).isEmpty();
    }

    @Test
    void shouldKeepYoungBackupsHoweverManyThereAre() {
        assertThat(deleted(3, false, 17, 13, 5, 4, 3, 2, 1, 0)).isEmpty();
        assertThat(deleted(3, true, 17, 13, 5, 4, 3, 2, 1, 0)).isEmpty();
    }

    @Test
    void shouldKeepAnOldBackupWhileItsSuccessorDoesNotReachBackFarEnough() {
        assertThat(deleted(3, false, 40, 30, 3, 2, 1, 0)).containsExactly(40);
    }

    @Test
    void shouldKeepTheGivenNumberAfterTheClockHasJumpedAhead() {
        assertThat(deleted(3, false, 9024, 9018, 9012, 9006, 0)).containsExactly(9024, 9018);
    }

    @Test
    void shouldDeleteABackupFromTheFutureWhenLaterOnesHaveExpired() {
        assertThat(deleted(3, false, -9000, 12, 6, 0)).isEmpty();
        assertThat(deleted(3, false, -9000, 18, 12, 6, 0)).containsExactly(-9000, 18);
    }

    @Test
    void shouldKeepOnlyTheNewestOfTheExpiredOnesOnAFullVolume() {
        assertThat(deleted(3, false, 40, 30, 20)).isEmpty();
        assertThat(deleted(3, true, 40, 30, 20)).containsExactly(40, 30);
        assertThat(deleted(3, true, 40, 30, 3)).containsExactly(40);
        assertThat(deleted(3, true, 40, 3)).isEmpty();
    }
}
