package dev.cairn.mvcc.inspection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.DamagedStoreException;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.Table;
import dev.cairn.mvcc.backend.BackendException;
import dev.cairn.mvcc.backend.lmdb.LmdbBackend;
import dev.cairn.mvcc.backend.lmdb.PageCheck;
import dev.cairn.mvcc.snapshot.StoreCopies;
import dev.cairn.mvcc.snapshot.StoreImage;
import dev.cairn.mvcc.snapshot.StoreReplacement;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.testing.Seed;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@link PageCheck} and {@link StoreScrub} on LMDB: they accept every intact store, and find damage. */
@Timeout(300)
class DamagedPagesTest {
    private static final int FLIPS = Integer.getInteger("cairn.flips", 300);
    private static final int PAGE_BYTES = 4096;
    private static final int BRANCH = 1;
    private static final int LEAF = 2;

    @TempDir
    Path directory;

    private final List<Throwable> failures = new ArrayList<>();

    @Test
    void shouldAcceptAStoreThatChangesBetweenAnyTwoSteps() {
        Seed.forEach(2, random -> {
            Path place = Files.createTempDirectory(directory, "store");
            try (MvccStore store = open(place)) {
                long index = write(store, random, 0, 300);
                StoreScrub scrub = store.scrub();
                for (int round = 0; round < 60; round++) {
                    index = write(store, random, index, random.nextInt(60));
                    switch (random.nextInt(12)) {
                        case 0 -> store.defragment();
                        case 1 -> index = replace(store, random, index);
                        case 2, 3 -> index = compact(store, index);
                        default -> {}
                    }
                    scrub = scrub.isDone() ? store.scrub() : scrub;
                    scrub.step(random.nextInt(30_000));
                    assertThat(store.backendStats().readers()).isZero();
                    assertThat(PageCheck.run(place)).isEmpty();
                }
            }
        });
    }

    @Test
    void shouldEndAPassThatWritesOutrun() throws KvException {
        Random random = new Random(1);
        try (MvccStore store = open(directory)) {
            long index = write(store, random, 0, 20);
            StoreScrub scrub = store.scrub();
            for (int steps = 0; !scrub.isDone(); steps++) {
                assertThat(steps).isLessThan(500);
                scrub.step(1);
                index = write(store, random, index, 2);
            }
        }
    }

    @Test
    void shouldFindAChangedValueWithoutFailingTheStore() throws Exception {
        byte[] file = intact();
        int page = leafOfRevisions(file);
        file[page + PAGE_BYTES - 2] ^= 1;
        try (MvccStore store = open(place(file))) {
            assertThatThrownBy(() -> scrub(store)).isInstanceOf(DamagedStoreException.class);
            assertThat(failures).isEmpty();
        }
    }

    @Test
    void shouldFindABranchThatMisleadsSearches() throws Exception {
        byte[] file = intact();
        int page = pages(file, BRANCH).findFirst().orElseThrow();
        // The last byte of the main revision in the second key.
        file[page + order(file).getChar(page + 18) + 8 + 7] += 2;
        assertThat(PageCheck.run(place(file))).get().asString().contains("table rev has a key that is out of order");
        try (MvccStore store = open(place(file))) {
            assertThatThrownBy(() -> scrub(store)).hasMessageContaining("is not where a search leads");
        }
    }

    @Test
    void shouldNotDefragmentAwayRecordsThatAPageHides() throws Exception {
        byte[] file = intact();
        int page = leafOfRevisions(file);
        file[page + 12] -= 2;
        assertThat(PageCheck.run(place(file))).get().asString().contains("table rev should have");
        try (MvccStore store = open(place(file))) {
            assertThatThrownBy(store::defragment).hasMessageContaining("table rev lacks 1 records");
            assertThat(failures).singleElement().isInstanceOf(DamagedStoreException.class);
        }
    }

    /**
     * Goal: no copy of a store lacks records in silence. Method: one page after the other counts too few nodes, which
     * hides its last records or children although all checksums match.
     */
    @Test
    void shouldCopyAllRecordsOrReportDamage() throws Exception {
        Random random = new Random(Seed.choose());
        byte[] whole = intact();
        List<String> expected = copy(whole);
        int found = 0;
        for (int page :
                IntStream.concat(pages(whole, LEAF), pages(whole, BRANCH)).toArray()) {
            // LMDB ends the process at a branch with one child.
            int least = order(whole).getChar(page + 10) == BRANCH ? 2 : 1;
            if (nodes(whole, page) <= least) {
                continue;
            }
            byte[] file = whole.clone();
            int nodes = random.nextInt(least, nodes(whole, page));
            order(file).putChar(page + 12, (char) (16 + 2 * nodes));
            try {
                assertThat(copy(file))
                        .as("page %d with %d nodes", page / PAGE_BYTES, nodes)
                        .isEqualTo(expected);
            } catch (DamagedStoreException e) {
                found++;
            }
        }
        assertThat(found).isGreaterThan(10);
    }

    /** The buckets and keys that a snapshot, a backup or another member would get. */
    private List<String> copy(byte[] file) throws IOException {
        List<String> content = new ArrayList<>();
        Consumer<StoreImage.Pair> add =
                pair -> content.add(ByteString.copyFrom(pair.key()).toStringUtf8());
        try (MvccStore store = open(place(file));
                StoreImage image = store.image()) {
            for (StoreImage.Bucket bucket : image.buckets()) {
                content.add(bucket.name());
                bucket.pairs().forEach(add);
            }
            while (image.next(add)) {
                image.release();
            }
        }
        return content;
    }

    @Test
    void shouldFindATruncatedFile() throws Exception {
        byte[] file = intact();
        for (int length : new int[] {100, PAGE_BYTES, 3 * PAGE_BYTES, file.length / 2, file.length - 1}) {
            assertThat(PageCheck.run(place(Arrays.copyOf(file, length)))).isPresent();
        }
    }

    /**
     * Goal: LMDB survives whatever the check of pages lets pass, and every failure counts as damage. Method: a seeded
     * byte of a header or a node is changed; a failure of the check may end this process by a signal.
     */
    @Test
    void shouldLetPassOnlyPagesThatLmdbSurvives() throws Exception {
        Random random = new Random(Seed.choose());
        intact();
        long index;
        try (MvccStore store = open(directory.resolve("intact"))) {
            // For a free list.
            index = write(store, random, store.appliedState().index(), 20);
        }
        byte[] whole = Files.readAllBytes(directory.resolve("intact/data.mdb"));
        int found = 0;
        for (int i = 0; i < FLIPS; i++) {
            byte[] file = whole.clone();
            file[structure(file, random)] ^= (byte) (1 << random.nextInt(Byte.SIZE));
            if (PageCheck.run(place(file)).isPresent()) {
                found++;
                continue;
            }
            try (MvccStore store = open(place(file))) {
                scrub(store);
                compact(store, write(store, random, index, 10));
            } catch (DamagedStoreException e) {
                found++;
            } catch (BackendException e) {
                // The version of LMDB's format, which a later release may change.
                Throwable cause = e.getCause();
                assertThat((cause != null && LmdbBackend.isDamage(cause))
                                || e.toString().contains("version mismatch"))
                        .as(e.toString())
                        .isTrue();
            }
        }
        assertThat(found).isGreaterThan(FLIPS / 3);
    }

    /** An offset in a meta page, in the header of a page, or at the start of a node. */
    private static int structure(byte[] file, Random random) {
        if (random.nextInt(8) == 0) {
            return random.nextInt(2) * PAGE_BYTES + random.nextInt(152);
        }
        int[] pages = pages(file, random.nextInt(4) == 0 ? BRANCH : LEAF).toArray();
        int page = pages[random.nextInt(pages.length)];
        return random.nextBoolean()
                ? page + random.nextInt(24)
                : page + order(file).getChar(page + 16 + 2 * random.nextInt(nodes(file, page))) + random.nextInt(10);
    }

    /** The data file of a store without free pages. The table {@code rev} comes first in it. */
    private byte[] intact() throws IOException, KvException {
        Path place = directory.resolve("intact");
        try (MvccStore store = open(place)) {
            for (int i = 0; i < 200; i++) {
                ByteString name = ByteString.copyFromUtf8("user-" + i + (i % 20 == 0 ? "-".repeat(700) : ""));
                store.put(Table.AUTH_USERS, name, name);
            }
            compact(store, write(store, new Random(1), 0, 300));
            store.defragment();
        }
        return Files.readAllBytes(place.resolve("data.mdb"));
    }

    private Path place(byte[] file) throws IOException {
        Path place = Files.createDirectories(directory.resolve("damaged"));
        Files.write(place.resolve("data.mdb"), file);
        return place;
    }

    private static IntStream pages(byte[] file, int kind) {
        return IntStream.range(0, file.length / PAGE_BYTES)
                .filter(page -> order(file).getLong(page * PAGE_BYTES) == page)
                .map(page -> page * PAGE_BYTES)
                .filter(at -> order(file).getChar(at + 10) == kind);
    }

    /** A full leaf of the table {@code rev}, whose keys have twelve bytes. */
    private static int leafOfRevisions(byte[] file) {
        ByteBuffer bytes = order(file);
        return pages(file, LEAF)
                .filter(at -> bytes.getChar(at + bytes.getChar(at + 16) + 6) == 12 && nodes(file, at) > 3)
                .findFirst()
                .orElseThrow();
    }

    private static int nodes(byte[] file, int page) {
        return (order(file).getChar(page + 12) - 16) / 2;
    }

    private static ByteBuffer order(byte[] file) {
        return ByteBuffer.wrap(file).order(ByteOrder.nativeOrder());
    }

    private MvccStore open(Path place) {
        return MvccStore.open(StoreOptions.lmdbWithoutSync(place, 0).onFailure(failures::add));
    }

    private static void scrub(MvccStore store) {
        for (StoreScrub scrub = store.scrub(); !scrub.isDone(); ) {
            scrub.step(10_000);
        }
    }

    private long replace(MvccStore store, Random random, long index) throws IOException, KvException {
        StoreOptions aside = StoreOptions.lmdb(Files.createTempDirectory(directory, "newer"), 0);
        StoreCopies.copy(store, aside).close();
        try (MvccStore newer = MvccStore.open(aside)) {
            write(newer, random, index, 5);
        }
        try (StoreReplacement replacement = StoreReplacement.open(aside)) {
            store.replace(replacement).close();
        }
        return index + 5;
    }

    private static long compact(MvccStore store, long index) throws KvException {
        if (store.currentRevision() > store.compactedRevision()) {
            boolean[] removed = {false};
            store.scheduleCompaction(store.currentRevision(), () -> removed[0] = true);
            store.applied(index + 1, 1);
            for (long now = System.nanoTime(); !removed[0]; now += 1_000_000_000) {
                store.flusher().doWork(now);
            }
        }
        return index + 1;
    }

    /** Short and long keys and values, and deletions. Returns the last index. */
    private static long write(MvccStore store, Random random, long index, int count) throws KvException {
        for (int i = 1; i <= count; i++) {
            int number = random.nextInt(400);
            ByteString key = ByteString.copyFromUtf8(number + (number % 40 == 0 ? "-".repeat(700) : ""));
            byte[] value = new byte[random.nextInt(random.nextInt(25) == 0 ? 12_000 : 300)];
            random.nextBytes(value);
            if (random.nextInt(6) == 0) {
                store.deleteRange(DeleteRangeRequest.newBuilder().setKey(key).build());
            } else {
                store.put(PutRequest.newBuilder()
                        .setKey(key)
                        .setValue(ByteString.copyFrom(value))
                        .build());
            }

            store.applied(index + i, 1);
        }
        store.flusher().flush();
        return index + count;
    }
}
