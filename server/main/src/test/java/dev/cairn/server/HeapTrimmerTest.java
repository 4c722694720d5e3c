package dev.cairn.server;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class HeapTrimmerTest {
    private long heapMebibytes = 130;
    private long cpuNanos;
    private int collections;
    private final HeapTrimmer trimmer = new HeapTrimmer(() -> heapMebibytes << 20, () -> cpuNanos, () -> collections++);

    private void run(int cpuPercent) {
        for (int i = 0; i < 5; i++) {
            cpuNanos += HeapTrimmer.INTERVAL.toNanos() * cpuPercent / 100;
            trimmer.run();
        }
    }

    @Test
    void shouldCollectOnceAfterABurstEvenIfTheHeapStaysLarge() {
        heapMebibytes = 2000;
        run(50);
        assertThat(collections).isZero();

        run(2);
        assertThat(collections).isOne();
    }

    @Test
    void shouldCollectAfterAnHourIfTheProcessIsNeverIdle() {
        for (int hour = 1; hour <= 2; hour++) {
            heapMebibytes *= 3;
            for (int quarterMinute = 0; quarterMinute < 240; quarterMinute++) {
                run(50);
            }
            assertThat(collections).isEqualTo(hour - 1);

            run(50);
            assertThat(collections).isEqualTo(hour);
        }
    }

    @Test
    void shouldLeaveAHeapThatHasGrownLittle() {
        heapMebibytes = 250;
        run(0);

        assertThat(collections).isZero();
    }
}
