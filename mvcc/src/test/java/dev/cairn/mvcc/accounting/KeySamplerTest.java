package dev.cairn.mvcc.accounting;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.util.LongSummaryStatistics;
import org.junit.jupiter.api.Test;

class KeySamplerTest {
    @Test
    void shouldEstimateRatesFromFewSamples() {
        KeySampler sampler = new KeySampler();
        ByteString key = ByteString.copyFromUtf8("key");
        for (int second = 0; second < 30; second++) {
            for (int i = 0; i < 100_000; i++) {
                sampler.record(key);
            }
            sampler.nextInterval();
        }
        LongSummaryStatistics weights = new LongSummaryStatistics();
        sampler.forEach((sampled, weight) -> weights.accept(weight));

        // Eight standard deviations.
        assertThat(weights.getSum()).isBetween(800_000L, 1_200_000L);
        assertThat(weights.getCount()).isLessThan(8000);
    }

    @Test
    void shouldAllocateNothingOnceAllIntervalsWereUsed() {
        KeySampler sampler = new KeySampler();
        ByteString key = ByteString.copyFromUtf8("/registry/leases/node");
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        recordIntervals(sampler, key);

        long before = threads.getCurrentThreadAllocatedBytes();
        recordIntervals(sampler, key);
        assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(10_000);
    }

    private static void recordIntervals(KeySampler sampler, ByteString key) {
        for (int interval = 0; interval < 100; interval++) {
            for (int i = 0; i < 50; i++) {
                sampler.record(key);
            }
            sampler.nextInterval();
        }
    }
}
