package dev.cairn.mvcc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.testing.Seed;
import java.util.Random;
import org.junit.jupiter.api.Test;

class KeyTextTest {
    private final long seed = Seed.choose();
    private final Random random = new Random(seed);

    @Test
    void shouldPrintEveryKeySoThatItReadsBack() {
        assertThat(KeyText.of(ByteString.copyFromUtf8("é 100%\n\u202e"))).isEqualTo("é 100%25%0A%E2%80%AE");
        for (int i = 0; i < 10_000; i++) {
            byte[] bytes = new byte[random.nextInt(5)];
            random.nextBytes(bytes);
            ByteString key = ByteString.copyFrom(bytes);
            assertThat(KeyText.parse(KeyText.of(key))).as("seed %s", seed).isEqualTo(key);
        }
    }
}
