package dev.cairn.mvcc.format;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.mvcc.Revision;
import dev.cairn.testing.Seed;
import java.nio.ByteBuffer;
import java.util.Random;
import org.junit.jupiter.api.Test;

class KeyStateTest {
    private final Random random = new Random(Seed.choose());

    @Test
    void shouldDecodeWhatItEncodes() {
        for (int i = 0; i < 20_000; i++) {
            KeyState state = state();
            ByteBuffer encoded = ByteBuffer.allocate(state.bytes());
            state.encode(encoded);
            assertThat(encoded.hasRemaining()).isFalse();
            encoded.flip();
            assertThat(KeyState.isComplete(encoded)).isTrue();
            assertThat(KeyState.decode(encoded)).isEqualTo(state);
            assertThat(KeyState.mainAt(encoded)).isEqualTo(state.revision().main());
            assertThat(KeyState.idMainAt(encoded)).isEqualTo(state.id().main());
        }
    }

    private KeyState state() {
        Revision revision = revision();
        Revision id = random.nextBoolean() ? revision : revision();
        int step = random.nextInt(Layout.STEPS);
        if (random.nextInt(4) == 0) {
            return KeyState.tombstone(id, revision, step);
        }
        return new KeyState(
                id,
                revision,
                step,
                false,
                random.nextBoolean() ? id.main() : number(),
                1 + number(),
                random.nextBoolean() ? 0 : random.nextLong(),
                random.nextInt() >>> 1 + random.nextInt(31),
                random.nextBoolean() ? 0 : random.nextInt());
    }

    private Revision revision() {
        return new Revision(number(), random.nextBoolean() ? 0 : random.nextInt() >>> 1 + random.nextInt(31));
    }

    /** Of any length, and mostly one that fits the short form. */
    private long number() {
        return random.nextLong() >>> 2 + random.nextInt(61);
    }

    @Test
    void shouldTakeFewBytesForAnOrdinaryKey() {
        Revision created = new Revision(1_000_000, 0);
        KeyState state = new KeyState(created, new Revision(2_000_000, 0), 3, false, 1_000_000, 4, 0, 300, 0x1234_5678);

        assertThat(state.bytes()).isEqualTo(21);
    }

    @Test
    void shouldNoticeEntriesThatAreCutOff() {
        ByteBuffer encoded = ByteBuffer.allocate(state().bytes());
        assertThat(KeyState.isComplete(encoded.limit(1))).isFalse();
        assertThat(KeyState.isComplete(encoded.limit(0))).isFalse();
    }
}
