package dev.cairn.member.restore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The revisions are those of a young cluster, of one that was just restored, and of one that is ahead of the clock. */
@Timeout(30)
class RevisionBumpTest {
    private static final Instant DATED = Instant.parse("2026-11-22T03:00:00Z");
    private static final long RESTORED = 2_809_080_000_000L;
    private static final long AHEAD = 2 * RESTORED;

    @ParameterizedTest
    @ValueSource(longs = {7, RESTORED, AHEAD})
    void shouldRiseWithTheTimeAlthoughNoRestoreLeavesABackup(long known) throws IOException {
        long first = RevisionBump.ofOne(known, DATED, DATED.plusSeconds(1));
        assertThat(first).isGreaterThan(known + RevisionBump.MARGIN);
        assertThat(RevisionBump.ofOne(known, DATED, DATED.plusSeconds(4))).isEqualTo(first + 300_000);
    }

    @ParameterizedTest
    @ValueSource(longs = {7, RESTORED, AHEAD})
    void shouldGiveSeveralMembersOneRevisionDespiteALateUpload(long known) throws IOException {
        assertThat(RevisionBump.ofSeveral(known))
                .isGreaterThan(known + RevisionBump.MARGIN)
                .isEqualTo(RevisionBump.ofSeveral(known + 9));
    }

    @ParameterizedTest
    @ValueSource(longs = {7, RESTORED, AHEAD})
    void shouldRiseFromOneRestoreOfASnapshotToTheNext(long revision) throws IOException {
        assertThat(RevisionBump.ofUndated(revision, DATED.plusSeconds(2)))
                .isGreaterThanOrEqualTo(RevisionBump.ofUndated(revision, DATED.plusSeconds(1)) + 50_000);
    }

    @ParameterizedTest
    @ValueSource(longs = {7, RESTORED, AHEAD})
    void shouldStayAboveTheBackupsWhenTheClockIsBehind(long known) throws IOException {
        assertThat(RevisionBump.ofOne(known, DATED, Instant.EPOCH)).isGreaterThan(known + RevisionBump.MARGIN);
    }

    @Test
    void shouldHaveAtMostFourteenDigitsForThirtyYears() throws IOException {
        assertThat(RevisionBump.ofOne(7, DATED, DATED)).isEqualTo(RESTORED);
        assertThat(RevisionBump.ofOne(RESTORED, DATED, Instant.parse("2057-01-01T00:00:00Z")))
                .isLessThan(100_000_000_000_000L);
    }

    @Test
    void shouldRiseWithEachRecoverySoonAfterARestore() throws IOException {
        long last = RESTORED + RevisionBump.MARGIN;
        for (int minutes = 1; minutes < 600; minutes++) {
            long next = RevisionBump.ofUndated(RESTORED, DATED.plus(Duration.ofMinutes(minutes)));
            assertThat(next).isGreaterThanOrEqualTo(last + 3_000_000);
            last = next;
        }
    }

    @Test
    void shouldRefuseToOverflow() {
        assertThatThrownBy(() -> RevisionBump.ofOne(Long.MAX_VALUE - 7, DATED, DATED))
                .hasMessageContaining("cannot begin above");
    }
}
