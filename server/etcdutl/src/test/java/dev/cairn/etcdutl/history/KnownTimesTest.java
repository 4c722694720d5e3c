package dev.cairn.etcdutl.history;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.member.apply.RevisionTimes;
import java.time.Instant;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests what a member records together with what the tool concludes from it. */
class KnownTimesTest {
    private static final long START = 1_800_000_000_000L;

    private long now = START;
    private long revision = 1;
    private final RevisionTimes member = new RevisionTimes(revision, () -> 0, () -> now);

    private void writeAfter(long millis) {
        now += millis;
        member.confirm(now - 100);
        member.applied(++revision);
    }

    private Optional<KnownTimes.Found> at(long millis) {
        return new KnownTimes(member.report()).revisionAt(Instant.ofEpochMilli(millis));
    }

    @Test
    void shouldTellWritesApartThatAreMillisecondsApart() {
        writeAfter(1000);
        writeAfter(3);
        assertThat(at(START - 1)).isEmpty();
        assertThat(at(START + 1001)).contains(new KnownTimes.Found(2, ""));
        assertThat(at(START + 1003)).contains(new KnownTimes.Found(3, ""));
        assertThat(at(START + 60_000)).as("the member may be cut off").isEmpty();
    }

    @Test
    void shouldNotTakeTheTimeOfCatchingUpForThatOfWriting() {
        writeAfter(1000);
        now += 600_000;
        member.applied(500);
        assertThat(at(START + 300_000)).isEmpty();
        assertThat(new KnownTimes(member.report()).timeOf(400)).isNull();
    }

    @Test
    void shouldStaySmallAndNeverNameALaterRevisionUnderAnHourOfWrites() {
        while (now < START + 3_600_000) {
            writeAfter(1);
        }
        assertThat(member.report().getSpansCount()).isLessThanOrEqualTo(4096);
        for (long age = 1; age < 3_500_000; age *= 2) {
            KnownTimes.Found found = at(now - age).orElseThrow();
            assertThat(revision - age - found.revision()).isBetween(0L, Math.min(5000, 3 * age));
            assertThat(found.doubt().isEmpty()).isEqualTo(found.revision() == revision - age);
        }
    }

    @Test
    void shouldKeepItsOrderWhenTheClockIsSetBack() {
        writeAfter(10_000);
        writeAfter(-5000);
        assertThat(at(START + 6000).orElseThrow().revision()).isOne();
    }
}
