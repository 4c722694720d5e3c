package dev.cairn.mvcc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.testing.Seed;
import java.util.Random;
import org.junit.jupiter.api.Test;

class KeyRangeTest {
    private final long seed = Seed.choose();
    private final Random random = new Random(seed);

    @Test
    void shouldOrderShortAndLongKeysAsUnsignedBytes() {
        for (int round = 0; round < 5000; round++) {
            ByteString common = bytes(random.nextInt(300));
            ByteString one = common.concat(bytes(random.nextInt(3)));
            // A part of a longer string, as are the keys of a request.
            ByteString other =
                    bytes(1).concat(common).concat(bytes(random.nextInt(3))).substring(1);

            assertThat(Integer.signum(KeyRange.KEY_ORDER.compare(one, other)))
                    .as("seed %d, round %d", seed, round)
                    .isEqualTo(Integer.signum(
                            ByteString.unsignedLexicographicalComparator().compare(one, other)));
        }
    }

    private ByteString bytes(int length) {
        byte[] bytes = new byte[length];
        random.nextBytes(bytes);
        return ByteString.copyFrom(bytes);
    }
}
