package dev.cairn.mvcc.compaction;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.testing.Seed;
import java.util.Random;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;

class CombinedCrcTest {
    @Test
    void shouldEqualTheCrcOfAllBytes() {
        long seed = Seed.choose();
        Random random = new Random(seed);
        CRC32C expected = new CRC32C();
        CombinedCrc combined = new CombinedCrc();
        for (int i = 0; i < 500; i++) {
            byte[] part = new byte[random.nextInt(1 << random.nextInt(22))];
            random.nextBytes(part);
            expected.update(part);
            if (random.nextBoolean()) {
                combined.update(part);
            } else {
                CRC32C own = new CRC32C();
                own.update(part);
                combined.combine((int) own.getValue(), part.length);
            }
            assertThat(combined.value()).as(Seed.replay(seed)).isEqualTo((int) expected.getValue());
        }
    }
}
