package dev.cairn.etcdutl.history;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.member.apply.ContactCheck;
import dev.cairn.member.apply.RevisionTimes;
import dev.cairn.member.request.Completion;
import dev.cairn.testing.Seed;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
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
        return new KnownTimes(member.report(), revision).revisionAt(Instant.ofEpochMilli(millis));
    }

    @Test
    void shouldTellWritesApartThatAreMillisecondsApart() {
        writeAfter(1000);
        writeAfter(3);
        assertThat(at(START - 1)).isEmpty();
        assertThat(at(START + 1001)).contains(new KnownTimes.Found(2, ""));
        assertThat(at(START + 1003)).contains(new KnownTimes.Found(3, ""));
        assertThat(at(START + 60_000)).contains(new KnownTimes.Found(3, ""));
        revision++;
        assertThat(at(START + 1100)).as("the member may be cut off").isEmpty();
    }

    @Test
    void shouldNotTakeTheTimeOfCatchingUpForThatOfWriting() {
        writeAfter(1000);
        now += 600_000;
        member.applied(500);
        assertThat(at(START + 300_000)).isEmpty();
        assertThat(new KnownTimes(member.report(), revision).timeOf(400)).isNull();
    }

    /** A cut-off member believes in its leader for up to two election timeouts, and a frozen one until it wakes. */
    @Test
    void shouldNeverStateAWrongRevisionAroundAnInterruption() throws Exception {
        Seed.forEach(200, random -> {
            now = START;
            RevisionTimes times = new RevisionTimes(1, () -> 0, () -> now);
            List<Completion<Long>> reads = new ArrayList<>();
            ContactCheck contact = new ContactCheck(times, reads::add, 1000);
            long cut = START + 3000;
            long noticed = cut + random.nextLong(1000, 2000);
            long healed = noticed + random.nextLong(200, 9000);
            boolean isFrozen = random.nextBoolean() && healed - cut > 1600;
            NavigableMap<Long, Long> written = new TreeMap<>(Map.of(START, 1L));
            long applied = 1;
            for (; now < healed + 3000; now += 100) {
                if (now > START + 1000 && random.nextInt(5) == 0) {
                    written.put(now, written.lastEntry().getValue() + 1);
                }
                boolean isAway = now >= cut && now < healed;
                if (!isAway || !isFrozen) {
                    contact.observe(now, isAway && now >= noticed ? 0 : 2, applied, applied);
                }
                // The first messages after the interruption are old ones.
                if (now < cut || now >= healed + 300) {
                    applied = written.lastEntry().getValue();
                    times.applied(applied);
                    reads.forEach(read -> read.complete(0L));
                    reads.clear();
                }
            }
            KnownTimes known = new KnownTimes(times.report(), applied);
            for (long millis = START + 1000; millis < now; millis += 50) {
                KnownTimes.Found found =
                        known.revisionAt(Instant.ofEpochMilli(millis)).orElseThrow();
                if (found.doubt().isEmpty()) {
                    assertThat(found.revision())
                            .isEqualTo(written.floorEntry(millis).getValue());
                } else {
                    assertThat(millis).isBetween(cut - 2300, healed + 500);
                }
            }
        });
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
