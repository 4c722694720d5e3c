package dev.cairn.mvcc.accounting;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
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
}
