package dev.cairn.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cairn.testing.Seed;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class WalScrubTest {
    private static final WalOptions OPTIONS = Logs.SMALL.withoutSync();

    @TempDir
    Path directory;

    @Test
    void shouldAcceptALogThatChangesBetweenAnyTwoSteps() {
        Seed.forEach(2, random -> {
            Path log = Files.createTempDirectory(directory, "log").resolve("wal");
            WalWriter.create(log, Logs.METADATA, OPTIONS).close();
            try (WalWriter wal = Logs.resume(log, OPTIONS, new ArrayList<>())) {
                WalScrub scrub = wal.scrub();
                int passes = 0;
                for (int i = 0; i < 500; i++) {
                    change(wal, log, random);
                    scrub.step(random.nextInt(3000));
                    if (scrub.isDone()) {
                        passes++;
                        scrub = wal.scrub();
                    }
                }
                assertThat(passes).isGreaterThan(5);
            }
        });
    }

    @Test
    void shouldAcceptALogThatAnotherThreadWrites() throws IOException {
        Path log = directory.resolve("wal");
        Random random = new Random(Seed.choose());
        AtomicBoolean writing = new AtomicBoolean(true);
        try (WalWriter wal = WalWriter.create(log, Logs.METADATA, OPTIONS)) {
            CompletableFuture<Long> scrubbed = new CompletableFuture<>();
            new Thread(() -> {
                        try {
                            long bytes = 0;
                            do {
                                bytes += scrub(wal);
                            } while (writing.get());
                            scrubbed.complete(bytes);
                        } catch (IOException | RuntimeException e) {
                            scrubbed.completeExceptionally(e);
                        }
                    })
                    .start();
            try {
                for (int i = 0; i < 1000; i++) {
                    change(wal, log, random);
                }
            } finally {
                writing.set(false);
            }
            assertThat(scrubbed.join()).isPositive();
        }
    }

    @Test
    void shouldFindAChangeOfAnyRecordAndALostEnd() throws IOException {
        Path log = directory.resolve("wal");
        try (WalWriter wal = WalWriter.create(log, Logs.METADATA, OPTIONS)) {
            for (int i = 1; i <= 4; i++) {
                wal.append(List.of(Logs.entry(1, i, "entry " + i)), Logs.state(1, i));
                wal.sync();
                if (i == 2) {
                    wal.cutSegment();
                }
            }
            for (WalSegmentName name : WalDirectory.segments(log)) {
                Path file = log.resolve(name.fileName());
                byte[] intact = Files.readAllBytes(file);
                int end = name.sequence() == 0 ? intact.length : (int) wal.end();
                for (int at = 0; at < end; at++) {
                    // Zeros may be padding, which no reader looks at.
                    if (intact[at] != 0) {
                        assertFound(wal, file, intact, at, new byte[] {(byte) (intact[at] ^ 1)});
                        assertFound(wal, file, intact, at, new byte[end - at]);
                    }
                }
            }
            assertThat(scrub(wal)).isPositive();
            Files.delete(log.resolve(Logs.FIRST_SEGMENT));
            assertThatThrownBy(() -> scrub(wal)).hasMessageContaining("has been deleted");
        }
    }

    private static void assertFound(WalWriter wal, Path file, byte[] intact, int at, byte[] damage) throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            channel.write(ByteBuffer.wrap(damage), at);
            assertThatThrownBy(() -> scrub(wal), "%d bytes at %d of %s", damage.length, at, file)
                    .isInstanceOf(WalException.Damaged.class);
            channel.write(ByteBuffer.wrap(intact, at, damage.length), at);
        }
    }

    private static long scrub(WalWriter wal) throws IOException {
        long bytes = 0;
        for (WalScrub scrub = wal.scrub(); !scrub.isDone(); ) {
            bytes += scrub.step(100);
        }
        return bytes;
    }

    private static void change(WalWriter wal, Path log, Random random) throws IOException {
        wal.sync();
        long index = wal.lastIndex() + 1;
        wal.append(List.of(Logs.randomEntry(random, 1, index)), Logs.state(1, index));
        if (random.nextInt(20) == 0) {
            wal.cutSegment();
        }
        if (random.nextInt(40) == 0) {
            wal.release(index);
            WalDirectory.purge(log, 1, wal.firstHeldSequence());
        }
    }
}
