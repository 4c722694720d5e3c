package dev.cairn.mvcc.backend.lmdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.cairn.mvcc.backend.Backend;
import dev.cairn.mvcc.backend.BackendContractTest;
import dev.cairn.mvcc.backend.BackendException;
import dev.cairn.mvcc.backend.Cursor;
import dev.cairn.mvcc.backend.ReadTxn;
import dev.cairn.mvcc.backend.TableRef;
import dev.cairn.mvcc.backend.WriteTxn;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.lmdbjava.Meta;

class LmdbBackendTest extends BackendContractTest {
    @TempDir
    Path directory;

    @Override
    protected Backend open() {
        return LmdbBackend.open(directory.resolve("env"), 1L << 30, TABLES);
    }

    @Test
    void shouldLoadTheLmdbThatWroteExistingStores() {
        Meta.Version version = Meta.version();
        assertThat(version.major + "." + version.minor).isEqualTo("0.9");
    }

    @Test
    void shouldRefuseAnotherLmdbWithoutReportingDamage() {
        assertThatThrownBy(() -> LmdbBackend.checkVersion(1, 0))
                .hasMessageContaining("needs LMDB 0.9, but LMDB 1.0 is loaded")
                .hasNoCause()
                .matches(refusal -> !LmdbBackend.isDamage(refusal));
    }

    @Test
    void shouldRemoveAnUnfinishedCopyAtOpen() throws Exception {
        Path copy = directory.resolve("other").resolve("defragment.tmp");
        Files.createDirectories(copy);
        Files.write(copy.resolve("data.mdb"), new byte[10]);
        LmdbBackend.open(directory.resolve("other"), 1L << 30, TABLES).close();
        assertThat(copy).doesNotExist();
    }

    @Test
    void shouldCopyByStepsWithoutFreePages() throws Exception {
        List<Long> steps = new ArrayList<>();
        try (Backend backend = LmdbBackend.open(directory.resolve("steps"), 1L << 30, TABLES)) {
            fill(backend);
            assertThat(backend.stats().pagesFree()).isGreaterThan(100);
            long before = backend.sizeInUse();
            backend.defragment(steps::add).close();
            assertThat(backend.sizeInUse()).isLessThanOrEqualTo(before);
            assertThat(backend.stats().pagesFree()).isLessThan(20);
            try (ReadTxn txn = backend.read();
                    Cursor cursor = txn.cursor(FIRST)) {
                assertThat(txn.entries(FIRST)).isEqualTo(PAIRS / 2);
                assertThat(txn.entries(SECOND)).isEqualTo(1);
                int i = 1;
                for (boolean at = cursor.first(); at; at = cursor.next(), i += 2) {
                    assertThat(cursor.key().getInt()).isEqualTo(i);
                    assertThat(cursor.value().remaining()).isEqualTo(bytes(i));
                }
            }
        }
        assertThat(steps).hasSizeGreaterThan(2).allMatch(nanos -> nanos > 0);
    }

    @Test
    void shouldFreeItsDiskSpaceAfterReplacement() throws Exception {
        Path place = directory.resolve("place");
        Backend before = LmdbBackend.open(place, 1L << 30, TABLES);
        fill(before);
        long bytes = before.sizeOnDisk();
        try (FileChannel replacedFile = FileChannel.open(place.resolve("data.mdb"));
                Backend after = LmdbBackend.open(directory.resolve("after"), 1L << 30, TABLES)) {
            after.replaceStoreOf(before);
            assertThat(replacedFile.size()).isEqualTo(bytes);
            before.close();
            await().until(replacedFile::size, size -> size < bytes);
        }
    }

    private static final int PAIRS = 10_000;

    private static void fill(Backend backend) {
        try (WriteTxn txn = backend.write()) {
            for (int i = 0; i < PAIRS; i++) {
                txn.put(FIRST, key(i), new byte[bytes(i)]);
            }
            txn.put(SECOND, key(0), new byte[3 << 20]);
            txn.commit();
        }
        try (WriteTxn txn = backend.write()) {
            for (int i = 0; i < PAIRS; i += 2) {
                txn.delete(FIRST, key(i));
            }
            txn.commit();
        }
    }

    private static int bytes(int i) {
        return i % 100 == 1 ? 9000 : 500;
    }

    private static byte[] key(int i) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(i).array();
    }

    @Test
    void shouldRefuseToCopyUnknownTables() {
        Path newer = directory.resolve("newer");
        List<TableRef> more = List.of(FIRST, SECOND, new TableRef(2, "third"));
        LmdbBackend.open(newer, 1L << 30, more).close();
        try (Backend backend = LmdbBackend.open(newer, 1L << 30, TABLES)) {
            assertThatThrownBy(() -> backend.defragment(nanos -> {}))
                    .isInstanceOf(BackendException.class)
                    .hasMessageContaining("the table third was created by a newer version");
            assertThat(newer.resolve("defragment.tmp")).doesNotExist();
        }
    }

    @Test
    void shouldReportAFullMapAndKeepWhatWasCommitted() {
        try (Backend small = LmdbBackend.open(directory.resolve("small"), 1 << 20, TABLES)) {
            try (WriteTxn txn = small.write()) {
                txn.put(FIRST, new byte[] {1}, new byte[1000]);
                txn.commit();
            }
            try (WriteTxn txn = small.write()) {
                assertThatThrownBy(() -> txn.put(FIRST, new byte[] {2}, new byte[2 << 20]))
                        .isInstanceOf(BackendException.class);
            }
            try (var txn = small.read()) {
                assertThat(txn.entries(FIRST)).isEqualTo(1);
            }
        }
    }

    @Test
    void shouldReserveFarMoreAddressesThanAnyQuotaNeeds() {
        for (long quotaBytes : new long[] {-1, 0, 2L << 30, 100L << 40, Long.MAX_VALUE}) {
            try (Backend backend = LmdbBackend.open(directory.resolve("large"), MapSize.forQuota(quotaBytes), TABLES)) {
                assertThat(backend.stats().mapBytes()).isEqualTo(MapSize.RESERVED_BYTES);
            }
        }
    }

    @Test
    void shouldMapAFractionOfALimitedAddressSpace() {
        // No processor has such a large address space.
        long more = 1L << 62;
        try (Backend backend = LmdbBackend.open(directory.resolve("part"), new MapSize(1 << 20, more), TABLES)) {
            assertThat(backend.stats().mapBytes()).isBetween(1L << 30, more / 8);
            try (WriteTxn txn = backend.write()) {
                txn.put(FIRST, new byte[] {1}, new byte[1000]);
                txn.commit();
            }
            backend.defragment(nanos -> {});
        }
        assertThatThrownBy(() -> LmdbBackend.open(directory.resolve("none"), MapSize.exactly(more), TABLES))
                .isInstanceOf(BackendException.class)
                .hasMessageContaining("cannot reserve " + more + " bytes of address space");
    }

    @Test
    void shouldLeaveSpaceForAStartOnAFullDisk() throws Exception {
        Path place = directory.resolve("spare");
        try (Backend backend = LmdbBackend.open(place, 1L << 30, TABLES);
                WriteTxn txn = backend.write()) {
            txn.put(FIRST, new byte[] {1}, new byte[1000]);
            txn.commit();
        }
        assertThat(Files.size(place.resolve("data.mdb"))).isLessThan(1 << 20);
        assertThat(onDisk(place.resolve("data.mdb"))).isGreaterThanOrEqualTo(SpareSpace.BYTES);
        // LMDB only sets the length of this file. If a page had no disk space, the first reader that uses it would
        // crash the process.
        assertThat(onDisk(place.resolve("lock.mdb"))).isGreaterThanOrEqualTo(Files.size(place.resolve("lock.mdb")));
        LmdbBackend.open(place, 1L << 30, TABLES).close();
        assertThat(onDisk(place.resolve("data.mdb"))).isGreaterThanOrEqualTo(SpareSpace.BYTES);
    }

    /** The disk space that a file takes, which the JDK does not provide. */
    private static long onDisk(Path file) throws IOException {
        Process stat = new ProcessBuilder("stat", "-c", "%b", file.toString()).start();
        String blocks = new String(stat.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
        return Long.parseLong(blocks.strip()) * 512;
    }

    @Test
    void shouldOpenAFileThatIsLargerThanItsMap() {
        Path grown = directory.resolve("grown");
        try (Backend backend = LmdbBackend.open(grown, 8 << 20, TABLES);
                WriteTxn txn = backend.write()) {
            txn.put(FIRST, new byte[] {1}, new byte[4 << 20]);
            txn.commit();
        }
        try (Backend backend = LmdbBackend.open(grown, 1 << 20, TABLES)) {
            assertThat(backend.stats().mapBytes()).isGreaterThan(4 << 20);
        }
    }

    @Test
    void shouldRefuseADamagedFile() throws Exception {
        Path damaged = directory.resolve("damaged");
        Files.createDirectories(damaged);
        Files.write(
                damaged.resolve("data.mdb"),
                "this is not a database".repeat(1000).getBytes(StandardCharsets.US_ASCII));
        assertThatThrownBy(() -> LmdbBackend.open(damaged, 1L << 30, TABLES)).isInstanceOf(BackendException.class);
    }
}
