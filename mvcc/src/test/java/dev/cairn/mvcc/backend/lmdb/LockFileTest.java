package dev.cairn.mvcc.backend.lmdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.cairn.mvcc.backend.Backend;
import dev.cairn.mvcc.backend.BackendException;
import dev.cairn.mvcc.backend.ReadTxn;
import dev.cairn.mvcc.backend.TableRef;
import dev.cairn.mvcc.backend.WriteTxn;
import dev.cairn.testing.ChildJvm;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.lmdbjava.Env;

/** Goal: reads need no file system, and yet no reader loses its pages and no store is open twice. */
@Timeout(120)
class LockFileTest {
    private static final TableRef TABLE = new TableRef(0, "table");
    private static final int KEYS = 200;
    private static final int VALUE_BYTES = 1000;

    @TempDir
    Path directory;

    private static Backend open(Path place) {
        return LmdbBackend.open(place, 1L << 30, List.of(TABLE));
    }

    private static byte[] value(int round) {
        byte[] value = new byte[VALUE_BYTES];
        Arrays.fill(value, (byte) round);
        return value;
    }

    private static void overwrite(Backend backend, int round) {
        try (WriteTxn txn = backend.write()) {
            for (int key = 0; key < KEYS; key++) {
                txn.put(TABLE, new byte[] {(byte) key}, value(round));
            }
            txn.commit();
        }
    }

    private static void assertRound(ReadTxn txn, int round) {
        for (int key = 0; key < KEYS; key++) {
            assertThat(txn.get(TABLE, new byte[] {(byte) key})).isEqualTo(ByteBuffer.wrap(value(round)));
        }
    }

    private List<String> mappedLockFiles() throws IOException {
        String own = directory.toRealPath().toString();
        return Files.readAllLines(Path.of("/proc/self/maps")).stream()
                .filter(line -> line.contains(own) && line.contains(LockFile.NAME))
                .toList();
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void shouldMapNoLockFileWhicheverWayAStoreIsOpened() throws IOException {
        try (Backend backend = open(directory.resolve("with a blank"))) {
            overwrite(backend, 1);
            assertThat(mappedLockFiles()).isEmpty();
            backend.defragment(nanos -> {}).close();
            assertThat(mappedLockFiles()).isEmpty();
            try (Backend received = open(directory.resolve("received"))) {
                received.replaceStoreOf(backend);
                assertThat(mappedLockFiles()).isEmpty();
            }
        }
    }

    @Test
    void shouldKeepThePagesOfAnOldReaderAndReuseThemAfterIt() {
        try (Backend backend = open(directory)) {
            overwrite(backend, 1);
            try (ReadTxn old = backend.read()) {
                for (int round = 2; round < 12; round++) {
                    overwrite(backend, round);
                }
                assertRound(old, 1);
            }
            overwrite(backend, 12);
            long bytes = backend.sizeOnDisk();
            for (int round = 13; round < 23; round++) {
                overwrite(backend, round);
            }
            assertThat(backend.sizeOnDisk()).isEqualTo(bytes);
        }
    }

    @Test
    void shouldKnowItsSizeWithoutTheFileSystem() throws IOException {
        Path place = directory.resolve("store");
        try (Backend backend = open(place)) {
            overwrite(backend, 1);
            long bytes = Files.size(place.resolve("data.mdb"));
            Files.move(place, directory.resolve("elsewhere"));

            assertThat(backend.sizeOnDisk()).isEqualTo(bytes);
            assertThat(backend.stats().pagesFree()).isNotNegative();
        }
    }

    @Test
    void shouldRefuseEveryOtherOpenAlsoAfterADefragmentation() throws Exception {
        try (Backend backend = open(directory)) {
            overwrite(backend, 1);
            backend.defragment(nanos -> {}).close();

            assertThatThrownBy(() -> open(directory)).hasMessageContaining("already open in this process");
            // The refused attempt has not released the lock.
            Process other = start("hold");
            try {
                assertThat(other.inputReader().readLine()).contains("in use by another process");
            } finally {
                other.destroyForcibly().waitFor();
            }
        }
    }

    @Test
    void shouldOpenAfterItsHolderWasKilled() throws Exception {
        Process holder = start("hold");
        try {
            assertThat(holder.inputReader().readLine()).isEqualTo("open");
            assertThatThrownBy(() -> open(directory)).hasMessageContaining("in use by another process");
        } finally {
            holder.destroyForcibly().waitFor();
        }
        try (Backend backend = open(directory);
                ReadTxn txn = backend.read()) {
            assertRound(txn, 3);
        }
    }

    /** LMDB alone, as in earlier releases and in its own tools, waits for the lock and then reads the file's table. */
    @Test
    @EnabledOnOs(OS.LINUX)
    void shouldLeaveNoOutdatedTableToAProgramThatWaited() throws Exception {
        Backend backend = open(directory);
        Process plain = start("plain");
        try {
            overwrite(backend, 1);
            String waiting = "-> POSIX +ADVISORY +READ +" + plain.pid() + " ";
            await().atMost(Duration.ofMinutes(1))
                    .until(() -> Pattern.compile(waiting)
                            .matcher(Files.readString(Path.of("/proc/locks")))
                            .find());
            backend.close();

            assertThat(plain.inputReader().readLine()).isEqualTo("refused");
        } finally {
            backend.close();
            plain.destroyForcibly().waitFor();
        }
    }

    private Process start(String mode) throws IOException {
        // The other process also shows that the store works in a JVM that denies the use of Unsafe.
        List<String> options = List.of("-XX:+UseSerialGC", "--sun-misc-unsafe-memory-access=deny");
        return ChildJvm.of(options, Other.class, mode, directory.toString())
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
    }

    /** Opens the store in another process, and prints the outcome. */
    static final class Other {
        private Other() {}

        public static void main(String[] arguments) throws IOException {
            Path place = Path.of(arguments[1]);
            if (arguments[0].equals("plain")) {
                try {
                    Env.builder(SegmentProxy.INSTANCE).open(place).close();
                    System.out.println("open");
                } catch (Env.FileInvalidException e) {
                    System.out.println("refused");
                }
                return;
            }
            try (Backend backend = open(place)) {
                overwrite(backend, 1);
                try (ReadTxn txn = backend.read()) {
                    overwrite(backend, 2);
                    overwrite(backend, 3);
                    assertRound(txn, 1);
                    System.out.println("open");
                    System.in.readAllBytes();
                }
            } catch (BackendException e) {
                System.out.println(e.getMessage());
            }
        }
    }
}
