package dev.cairn.s3;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cairn.backup.remote.Encryption;
import dev.cairn.testing.Seed;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
class KeyFileEncryptionTest {
    private static final String KEY = "0123456789abcdef".repeat(4);
    private static final String OTHER = "fedcba9876543210".repeat(4);
    private static final String NAME = "00000000000000c1/a.db";

    /** The two headers and the first segment. */
    private static final int FIRST_SEGMENT_END = 16 + 128 + (64 << 10);

    @TempDir
    Path directory;

    private final long seed = Seed.choose();
    private final Random random = new Random(seed);

    private Encryption keys(byte[] content) throws IOException {
        return KeyFileEncryption.read(Files.write(directory.resolve("key"), content));
    }

    private Encryption keys(String text) throws IOException {
        return keys(text.getBytes(UTF_8));
    }

    private byte[] content(int bytes) {
        byte[] content = new byte[bytes];
        random.nextBytes(content);
        return content;
    }

    private static byte[] encrypt(Encryption keys, byte[] plain) throws IOException {
        ByteArrayOutputStream stored = new ByteArrayOutputStream();
        try (OutputStream out = keys.encrypt(stored, NAME)) {
            out.write(plain);
        }
        return stored.toByteArray();
    }

    private static byte[] decrypt(Encryption keys, byte[] stored) throws IOException {
        return keys.decrypt(new ByteArrayInputStream(stored), NAME).readAllBytes();
    }

    @Test
    void shouldPredictTheSizeAndReturnTheContent() throws IOException {
        Encryption keys = keys(KEY);
        // Around the ends of the first and the second segment.
        for (int bytes : List.of(1, 65_479, 65_480, 65_481, 130_999, 131_000, 131_001, random.nextInt(500_000))) {
            byte[] plain = content(bytes);
            byte[] stored = encrypt(keys, plain);
            assertThat((long) stored.length).as("%d bytes", bytes).isEqualTo(keys.encryptedBytes(bytes));
            assertThat(decrypt(keys, stored)).isEqualTo(plain);
        }
    }

    @Test
    void shouldReadWhatTheFirstReleaseWrote() throws IOException {
        byte[] stored = HexFormat.of()
                .parseHex("434149524e454e31f5b5227b9984a45128efc1f92ceed82e1578852a4bd3ac5bcd2086bd6bc62b"
                        + "1326eb655fceb66c8f3e7fd40c01ac32618c24dffceb911f230bf8460a08a2517d6196216ade7f");
        assertThat(decrypt(keys(KEY), stored)).asString(UTF_8).isEqualTo("backup");
    }

    @Test
    void shouldFindEveryChangedByteAndEveryCut() throws IOException {
        Encryption keys = keys(KEY);
        byte[] stored = encrypt(keys, content(140_000));
        for (int i = 0; i < 230; i++) {
            int at = i < 190 ? i : i == 190 ? FIRST_SEGMENT_END : 60 + random.nextInt(stored.length - 60);
            byte[] changed = stored.clone();
            changed[at] ^= (byte) (1 << random.nextInt(8));
            assertThatThrownBy(() -> decrypt(keys, changed), "seed %d, byte %d", seed, at)
                    .hasMessageContainingAll(NAME, at / 8 == 1 ? "wrong key" : "is damaged");
            assertThatThrownBy(() -> decrypt(keys, Arrays.copyOf(stored, at)), "seed %d, cut at %d", seed, at)
                    .hasMessageContaining(NAME + " is damaged");
        }
        assertThatThrownBy(() -> decrypt(keys, Arrays.copyOf(stored, stored.length + 1)))
                .hasMessageContaining("is damaged");
        assertThatThrownBy(() ->
                        keys.decrypt(new ByteArrayInputStream(stored), "b.db").read())
                .hasMessageContaining("renamed");
    }

    @Test
    void shouldEncryptWithTheFirstKeyAndDecryptWithAny() throws IOException {
        byte[] plain = content(10);
        byte[] old = encrypt(keys(KEY), plain);
        Encryption both = keys(OTHER + "\n" + KEY);

        assertThat(decrypt(both, old)).isEqualTo(plain);
        assertThat(decrypt(keys(OTHER), encrypt(both, plain))).isEqualTo(plain);
        assertThatThrownBy(() -> decrypt(keys(OTHER), old)).hasMessageStartingWith("wrong key: " + NAME);
    }

    @Test
    void shouldReadKeyFilesWithAnyLineEnds() throws IOException {
        byte[] plain = content(10);
        byte[] stored = encrypt(keys(KEY), plain);
        for (byte[] file : List.of(
                (KEY + "\r\n").getBytes(UTF_8),
                ("# 2026\r\r\t" + KEY.toUpperCase(Locale.ROOT) + " \r").getBytes(UTF_8))) {
            assertThat(decrypt(keys(file), stored)).isEqualTo(plain);
        }
    }

    @Test
    void shouldNameTheLineOfAWrongKeyButNotItsText() {
        assertThatThrownBy(() -> keys(KEY + "\n\n" + OTHER.substring(1)))
                .hasMessageContainingAll(directory.toString(), "line 3", "openssl rand -hex 32")
                .hasMessageNotContaining("9876");
        for (byte[] marked : List.of(("\uFEFF" + KEY).getBytes(UTF_8), KEY.getBytes(UTF_16))) {
            assertThatThrownBy(() -> keys(marked)).hasMessageContaining("line 1, or is not in plain ASCII");
        }
        assertThatThrownBy(() -> keys("# none\n")).hasMessageContaining("has no key");
        assertThatThrownBy(() -> keys(new byte[1 << 20])).hasMessageContaining("is longer than");
        assertThatThrownBy(() -> KeyFileEncryption.read(directory.resolve("none")))
                .hasMessageEndingWith("none: no such file or directory");
    }
}
