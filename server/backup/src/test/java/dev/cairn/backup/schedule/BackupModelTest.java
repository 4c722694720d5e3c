package dev.cairn.backup.schedule;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cairn.backup.archive.ArchiveException;
import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.archive.PointInTime;
import dev.cairn.backup.archive.Target;
import dev.cairn.backup.destination.Branch;
import dev.cairn.files.Directories;
import dev.cairn.mvcc.HistoryHolder;
import dev.cairn.storage.snapshot.WorkProgress;
import dev.cairn.testing.Seed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Random;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Goal: after every step, the newest revision that a cluster has reported as uploaded restores exactly, or the restore
 * refuses and lists its branch, which then restores it. Method: a seeded history of clusters with one ID and one
 * prefix. They are cloned in every way, killed, and lose their destinations. The model of each is a store with all
 * history, and all other tables after each entry. A member then starts on the point, and takes a lease and a write.
 */
@Tag("slow")
@Timeout(600)
class BackupModelTest {
    private static final int STEPS = Integer.getInteger("cairn.backup.steps", 100);
    private static final int ALIVE_MAX = 3;
    private static final String SETTINGS = "(AUTH|CLUSTER cairn/).*";

    @TempDir
    Path top;

    private final long seed = Seed.choose();
    private final Random random = new Random(seed);
    private final MemoryBucket bucket = new MemoryBucket();
    private final List<Model> models = new ArrayList<>();
    private boolean shared;
    private boolean damaged;

    private final class Model {
        final TestCluster cluster;
        final String directory;

        /** The small tables that the store had while each revision was its newest. */
        final Map<Long, List<Map<String, String>>> tablesAt = new HashMap<>();

        /** Whether changes of leases may have been lost before they were archived. */
        boolean lostJournal;

        boolean alive = true;
        long reported;

        /** A clone descends from everything up to this revision, and may let it expire. */
        long inherited;

        @Nullable
        Saved saved;

        Model(TestCluster cluster, String directory) {
            this.cluster = cluster;
            this.directory = directory;
            // The transactions of each cluster differ, and follow from the seed.
            cluster.fixture.random.setSeed(random.nextLong());
        }

        void start(long id) throws IOException {
            cluster.start(id, shared ? directory : directory + '-' + id);
        }

        void note() {
            tablesAt.computeIfAbsent(cluster.revision(), revision -> new ArrayList<>())
                    .add(RestoredMember.tablesOf(cluster.fixture.twin));
        }

        void write() {
            Clients clients = new Clients(cluster.fixture);
            for (int i = random.nextInt(4); i > 0; i--) {
                clients.writeKeys(random);
                note();
                while (random.nextBoolean()) {
                    clients.writeTable(random);
                    note();
                }
            }
        }

        void tick() {
            cluster.tick();
            for (TestCluster.Member member : cluster.members.values()) {
                reported = Math.max(reported, (long) member.uploads().revision.value());
            }
        }

        /** Restores a point, compares it with the model, and returns its revision. */
        long restore(Target target, OptionalLong branch) throws IOException {
            Path scratch = Files.createTempDirectory(top, "scratch");
            try {
                PointInTime found = cluster.source()
                        .open(scratch, WorkProgress.UNSEEN)
                        .find(target, branch, false)
                        .point();
                long revision = found.revision();
                assertThat(cluster.fixture.restored(found).at(revision))
                        .isEqualTo(cluster.fixture.history().at(revision));
                try (RestoredMember member = new RestoredMember(found)) {
                    if (revision > inherited || branch.isPresent()) {
                        compareTables(found, member.tables());
                    }
                    member.assertWorks();
                }
                return revision;
            } finally {
                Directories.deleteTree(scratch);
            }
        }

        void compareTables(PointInTime found, Map<String, String> restored) {
            List<Map<String, String>> moments = tablesAt.get(found.revision());
            assertThat(found.obstacles())
                    .hasSameSizeAs(rows(restored, "ALARM.*").keySet());
            if (found.notes().stream().noneMatch(note -> note.contains("no complete record"))) {
                assertThat(moments).contains(restored);
                return;
            }
            assertThat(lostJournal || damaged)
                    .as("a reason for %s", found.notes())
                    .isTrue();
            assertThat(moments).anyMatch(moment -> rows(moment, SETTINGS).equals(rows(restored, SETTINGS)));
            assertThat(moments)
                    .as("no lease or alarm comes back")
                    .anyMatch(moment -> moment.keySet()
                            .containsAll(rows(restored, "(ALARM|LEASE).*").keySet()));
        }

        void check() throws IOException {
            if (reported <= inherited) {
                return;
            }
            Target safe = new Target.AtRevision(reported);
            try {
                assertThat(restore(safe, OptionalLong.empty())).isEqualTo(reported);
            } catch (ArchiveException refused) {
                // The branch that ends with the latest timeline of this cluster.
                Branch own = Collections.max(
                        cluster.open(cluster.source()).branches(),
                        Comparator.comparingInt(branch -> cluster.leading()
                                .timelines()
                                .edgesTo(branch.id())
                                .size()));
                assertThat(refused).hasMessageContaining("--branch=" + BackupDirectory.hex(own.id()));
                assertThat(restore(safe, OptionalLong.of(own.id()))).isEqualTo(reported);
            }
        }
    }

    /** The volumes of a cluster and its model at one moment. */
    private record Saved(TestCluster.Copy copy, Map<Long, List<Map<String, String>>> tablesAt) {}

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldRestoreWhatWasReportedAsSafe(boolean sharedDirectory) throws IOException {
        shared = sharedDirectory;
        TestCluster first = new TestCluster(top);
        first.bucket = bucket;
        first.interval = Duration.ofMinutes(2);
        first.uploadInterval = Duration.ofSeconds(20);
        first.retention = 1L + random.nextInt(2);
        first.bucketRetention = 1L + random.nextInt(2);
        launch(new Model(first, "first"));
        for (int step = 0; step < STEPS; step++) {
            try {
                // Retention works only while there is no fork, so the first clone comes late.
                step(alive().get(random.nextInt(alive().size())), step > STEPS / 2);
            } catch (IOException | AssertionError e) {
                throw new AssertionError(Seed.replay(seed) + ", step " + step, e);
            }
        }
        try {
            checkProgress();
        } catch (IOException | AssertionError e) {
            throw new AssertionError(Seed.replay(seed), e);
        }
    }

    private static Map<String, String> rows(Map<String, String> tables, String pattern) {
        Map<String, String> matching = new TreeMap<>(tables);
        matching.keySet().removeIf(key -> !key.matches(pattern));
        return matching;
    }

    private List<Model> alive() {
        return models.stream().filter(model -> model.alive).toList();
    }

    private void launch(Model model) throws IOException {
        models.add(model);
        model.note();
        for (long id = 1; id <= 3; id++) {
            model.start(id);
        }
    }

    private void step(Model model, boolean mayClone) throws IOException {
        TestCluster cluster = model.cluster;
        if (random.nextInt(3) == 0) {
            bucket.failing = request -> random.nextInt(3) == 0;
        }
        model.write();
        int choice = random.nextInt(mayClone ? 16 : 13);
        switch (choice) {
            case 0, 1 -> cluster.elect(1L + random.nextInt(3));
            case 2 -> cluster.fixture.step(Duration.ofSeconds(random.nextInt(1200) - 600L));
            case 3 -> cluster.fixture.step(Duration.ofDays(random.nextInt(700) - 350L));
            case 4 -> {
                if (!cluster.hanging) {
                    long id = 1L + random.nextInt(3);
                    if (random.nextBoolean()) {
                        cluster.kill(id);
                        if (mayClone) {
                            // The members share one store, so this stands for a crash of all of them.
                            cluster.fixture.store.journal().reset(cluster.fixture.index);
                            model.lostJournal = true;
                        }
                    }
                    model.start(id);
                }
            }
            case 5, 6 -> {
                cluster.fixture.compact();
                if (random.nextBoolean()) {
                    cluster.fixture.store.dropReaders(HistoryHolder.BACKUP);
                }
            }
            case 7 -> cluster.hanging = true;
            case 8 -> cluster.volumeBytes = random.nextInt(100_000);
            case 9, 10 -> heal(cluster);
            case 11 -> model.saved = save(model);
            case 13 -> cloneOf(model);
            case 14 -> {
                if (alive().size() > 1) {
                    model.alive = false;
                }
            }
            default -> {}
        }
        for (int i = random.nextInt(4); i >= 0; i--) {
            alive().forEach(Model::tick);
        }
        bucket.failing = request -> false;
        model.check();
        models.get(random.nextInt(models.size())).check();
        if (choice == 12 && models.size() == 1 && model.reported > 0) {
            restoreDamaged(model);
        }
    }

    private static void heal(TestCluster cluster) {
        cluster.hanging = false;
        cluster.volumeBytes = Long.MAX_VALUE;
    }

    private static Saved save(Model model) throws IOException {
        Map<Long, List<Map<String, String>>> tablesAt = new HashMap<>();
        model.tablesAt.forEach((revision, moments) -> tablesAt.put(revision, new ArrayList<>(moments)));
        return new Saved(model.cluster.copy(), tablesAt);
    }

    /** Starts a copy of now or of an earlier moment, as it is or as a new bootstrap. The original may end at once. */
    private void cloneOf(Model original) throws IOException {
        Saved saved = original.saved == null || random.nextBoolean() ? save(original) : original.saved;
        TestCluster cluster = original.cluster.cloneOf(saved.copy());
        if (random.nextInt(3) == 0) {
            cluster.rebootstrap(0x100L + models.size());
        }
        Model clone = new Model(cluster, random.nextBoolean() ? original.directory : "clone" + models.size());
        saved.tablesAt().forEach((revision, moments) -> clone.tablesAt.put(revision, new ArrayList<>(moments)));
        clone.lostJournal = true;
        clone.inherited = saved.copy().revision();
        original.inherited = Math.max(original.inherited, saved.copy().revision());
        original.alive = alive().size() < ALIVE_MAX && random.nextInt(3) > 0;
        launch(clone);
    }

    /** Once the faults end, each cluster is safe to its last revision, and a choice lets retention go on. */
    private void checkProgress() throws IOException {
        alive().forEach(model -> heal(model.cluster));
        for (int i = 0; i < 30; i++) {
            alive().forEach(Model::tick);
        }
        for (Model model : models) {
            model.check();
        }
        for (Model model : alive()) {
            TestCluster cluster = model.cluster;
            assertThat(cluster.leading().uploads().revision.value()).isEqualTo(cluster.revision());
            assertThat(model.restore(cluster.latest(), OptionalLong.of(cluster.timeline())))
                    .isEqualTo(cluster.revision());
            if (alive().size() > 1) {
                assertThatThrownBy(cluster::restoreLatest).hasMessageContaining("specify one of them");
            }
        }
        Model last = alive().get(0);
        last.cluster.choose();
        last.cluster.idle(Duration.ofMinutes(10));
        assertThat(last.restore(last.cluster.latest(), OptionalLong.empty())).isEqualTo(last.cluster.revision());
        assertThat(last.cluster
                        .open(last.cluster.source())
                        .branchOf(last.cluster.timeline())
                        .files()
                        .fulls())
                .hasSizeLessThanOrEqualTo((int) last.cluster.bucketRetention + 1);
    }

    /** A damaged object may prevent a restore, but never changes its result. */
    private void restoreDamaged(Model model) throws IOException {
        List<String> keys = bucket.keys("").stream()
                .filter(key -> bucket.content(key).length > 0)
                .toList();
        byte[] content = bucket.content(keys.get(random.nextInt(keys.size())));
        int at = random.nextInt(content.length);
        content[at] ^= 1;
        damaged = true;
        for (Target target : List.of(new Target.AtRevision(model.reported), model.cluster.latest())) {
            try {
                assertThat(model.restore(target, OptionalLong.empty())).isGreaterThanOrEqualTo(model.reported);
            } catch (ArchiveException refused) {
                assertThat(refused).hasMessageMatching("(?s).*(cannot be restored|is unusable).*");
            }
        }
        content[at] ^= 1;
        damaged = false;
    }
}
