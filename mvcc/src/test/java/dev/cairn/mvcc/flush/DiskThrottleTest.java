package dev.cairn.mvcc.flush;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class DiskThrottleTest {
    private long revision = 5;
    private boolean urgent;
    private final DiskThrottle throttle = new DiskThrottle(() -> revision, () -> urgent);

    @Test
    void shouldPauseOnlyWhenSomethingWasWrittenDuringTheStep() {
        assertThat(throttle.pauseNanos(70)).isZero();
        revision++;
        assertThat(throttle.pauseNanos(70)).isEqualTo(70);
        assertThat(throttle.pauseNanos(70)).isZero();
    }

    @Test
    void shouldNotPauseWhenWorkIsUrgent() {
        urgent = true;
        revision++;
        assertThat(throttle.pauseNanos(70)).isZero();
        urgent = false;
        assertThat(throttle.pauseNanos(70)).isZero();
    }
}
