package dev.cairn.lease;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cairn.mvcc.MemoryTables;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A primary answers from memory only while no successor can have been elected unnoticed. */
class LeadershipTest {
    private static final long PAUSE_MAX = SECONDS.toNanos(1);
    private static final long START = SECONDS.toNanos(100);

    private final RecordingSink sink = new RecordingSink();
    private final Lessor lessor = new Lessor(new MemoryTables(), new LessorOptions(2, 0), sink, 0);
    private boolean leads = true;

    @BeforeEach
    void promote() throws LeaseException {
        lessor.setRoleSource(() -> leads, PAUSE_MAX);
        lessor.grant(1, 60, 0);
        sink.confirmedSince = round -> round <= START;
        lessor.promote(START, 0);
    }

    @Test
    void shouldWaitForAConfirmationInEachTerm() {
        assertThat(lessor.isCertainlyPrimary(START)).isTrue();
        lessor.promote(START + 1, 0);
        assertThat(lessor.isPrimary()).isTrue();
        assertUncertain(START + 2);
        sink.confirmedSince = round -> round <= START + 1;
        assertThat(lessor.renew(1, START + 2).state()).isEqualTo(Renewal.State.RENEWED);
    }

    @Test
    void shouldNeedNoConfirmationWhileTheExpiryDutyRuns() {
        lessor.doWork(START);
        sink.confirmedSince = round -> {
            throw new AssertionError("asked for a confirmation");
        };
        for (long now = START; now < START + 10 * PAUSE_MAX; now += PAUSE_MAX) {
            assertThat(lessor.isCertainlyPrimary(now)).isTrue();
            lessor.doWork(now);
        }
    }

    @Test
    void shouldWaitForAConfirmationAfterAPause() {
        lessor.doWork(START);
        long resumed = START + PAUSE_MAX + 1;
        assertUncertain(resumed);
        lessor.doWork(resumed + 1);
        assertUncertain(resumed + 2);
        sink.confirmedSince = round -> round <= resumed;
        assertThat(lessor.isCertainlyPrimary(resumed + 3)).isTrue();
    }

    @Test
    void shouldNotAnswerAsLeaderAfterTheRoleHasEnded() {
        // The role ends while the quorum is asked, and before the lessor is demoted.
        sink.confirmedSince = round -> {
            leads = false;
            return true;
        };
        assertUncertain(START);
        assertThat(lessor.isPrimary()).isFalse();
        assertThatThrownBy(() -> lessor.expired(START)).isInstanceOf(LeaseException.class);
    }

    private void assertUncertain(long nowNanos) {
        assertThat(lessor.isCertainlyPrimary(nowNanos)).isFalse();
        assertThat(lessor.renew(1, nowNanos)).isEqualTo(Renewal.NOT_PRIMARY);
        assertThatThrownBy(() -> lessor.timeToLive(1, nowNanos)).isInstanceOf(LeaseException.class);
    }
}
