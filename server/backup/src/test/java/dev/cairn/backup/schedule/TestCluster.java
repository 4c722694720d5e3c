package dev.cairn.backup.schedule;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.archive.PointInTime;
import dev.cairn.backup.archive.Target;
import dev.cairn.backup.destination.BackupSource;
import dev.cairn.backup.destination.BranchChoice;
import dev.cairn.backup.destination.ListingLimits;
import dev.cairn.backup.remote.BackupBucket;
import dev.cairn.backup.remote.Encryption;
import dev.cairn.backup.writer.BackupHost;
import dev.cairn.backup.writer.Timelines;
import dev.cairn.config.BackupSettings;
import dev.cairn.config.BucketUrl;
import dev.cairn.config.UploadSettings;
import dev.cairn.files.Directories;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.request.MemberStatus;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.cairnpb.BackupStatus;
import dev.cairn.proto.cairnpb.MemberOverview;
import dev.cairn.proto.cairnpb.ReportRequest;
import dev.cairn.storage.directory.BackupLink;
import dev.cairn.storage.snapshot.WorkProgress;
import dev.cairn.telemetry.metrics.BackupMetrics;
import dev.cairn.telemetry.metrics.Metrics;
import dev.cairn.telemetry.metrics.UploadMetrics;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The scheduled backups of some members, on the test's thread. The members share one store and one manual clock, and
 * each has its own timelines. A member ID that was not started stands for a member that runs etcd.
 */
final class TestCluster {
    static final BucketUrl URL = new BucketUrl("bucket", "etcd", null, null, false, null);
    static final Duration STEP = Duration.ofSeconds(10);

    final BackupFixture fixture;
    final Path top;
    final Map<Long, Member> members = new TreeMap<>();

    /** The members that do not respond. */
    final Set<Long> down = new HashSet<>();

    /** The members that run and can call the others, but cannot be called. */
    final Set<Long> unreachable = new HashSet<>();

    /** The stores of the members that do not use the shared one. */
    final Map<Long, MvccStore> ownStores = new HashMap<>();

    // Settings for the members that are started from now on.
    long bootstrapId = BackupFixture.BOOTSTRAP_ID;
    Duration interval = Duration.ofMinutes(5);
    Duration uploadInterval = Duration.ofSeconds(30);
    long retention = 3;
    long bucketRetention = 2;
    boolean archive = true;
    ListingLimits limits = ListingLimits.DEFAULT;

    @Nullable
    MemoryBucket bucket;

    @Nullable
    Encryption key;

    @Nullable
    BackupLink link;

    /** The size of the volume of each backup directory. */
    long volumeBytes = Long.MAX_VALUE;

    /** While this is set, the threads that use a destination do not return. */
    boolean hanging;

    private final Path logs;
    private final List<Runnable> hung = new ArrayList<>();
    private long directoryIds = 1000;
    private long leader = 1;

    record Member(ScheduledBackups backups, Timelines timelines, BackupMetrics metrics, Path directory) {
        UploadMetrics uploads() {
            return Objects.requireNonNull(metrics.scheduledUploads());
        }

        BackupStatus status() {
            return backups.status(ReportRequest.getDefaultInstance());
        }
    }

    /** The data directories at one moment, as in a snapshot of their volumes. */
    record Copy(
            List<BackupFixture.Entry> log,
            Map<String, byte[]> files,
            long bootstrapId,
            long directoryIds,
            long revision) {}

    TestCluster(Path top) throws IOException {
        this.top = top;
        this.fixture = new BackupFixture(top);
        this.logs = Files.createTempDirectory(top, "logs");
    }

    Copy copy() throws IOException {
        Map<String, byte[]> files = new HashMap<>();
        for (Path log : Directories.list(logs)) {
            for (Path file : Directories.list(log)) {
                files.put(logs.relativize(file).toString(), Files.readAllBytes(file));
            }
        }
        return new Copy(List.copyOf(fixture.log), files, bootstrapId, directoryIds, revision());
    }

    /** A cluster on the copy, with the settings and the time of this one. None of its members runs yet. */
    TestCluster cloneOf(Copy copy) throws IOException {
        TestCluster clone = new TestCluster(top);
        clone.divergeFrom(this);
        copy.log().forEach(clone.fixture::apply);
        clone.fixture.store.hash();
        clone.fixture.step(Duration.between(clone.fixture.now(), fixture.now()));
        for (Map.Entry<String, byte[]> file : copy.files().entrySet()) {
            Path path = clone.logs.resolve(file.getKey());
            Files.createDirectories(Objects.requireNonNull(path.getParent()));
            Files.write(path, file.getValue());
        }
        clone.bootstrapId = copy.bootstrapId();
        clone.directoryIds = copy.directoryIds();
        clone.interval = interval;
        clone.uploadInterval = uploadInterval;
        clone.retention = retention;
        clone.bucketRetention = bucketRetention;
        clone.archive = archive;
        clone.bucket = bucket;
        clone.limits = limits;
        return clone;
    }

    /** Gives all data directories and the bootstrap new IDs, as a restore and {@code --force-new-cluster} do. */
    void rebootstrap(long id) {
        stop();
        bootstrapId = id;
        directoryIds = id << 8;
    }

    /** Starts or restarts a member, with this backup directory below the top. */
    Member start(long id, String directory) throws IOException {
        startWithinTerm(id, directory);
        if (id == leader) {
            fixture.elect();
        }
        return member(id);
    }

    /** A leader that starts like this stands for one whose memory was copied too. */
    void startWithinTerm(long id, String directory) throws IOException {
        stop(id);
        Path path = top.resolve(directory);
        if (!directory.startsWith("unmounted")) {
            Files.createDirectories(path);
        }
        Timelines timelines = fixture.open(Files.createDirectories(logs.resolve("m" + id)), directoryIds + id);
        BackupHost host = new BackupHost(
                new MemberIdentity(BackupFixture.CLUSTER, id),
                ownStores.getOrDefault(id, fixture.store),
                new Status(fixture, id, () -> leader),
                completion -> completion.complete(fixture.index),
                request -> reports(id, request),
                timelines,
                () -> bootstrapId,
                directoryIds + id,
                link == null ? List.of() : List.of(link),
                ignored -> volumeBytes - (volumeBytes == Long.MAX_VALUE ? 0 : bytesIn(path)),
                limits,
                name -> new Direct(),
                fixture.clock,
                fixture::nanos);
        UploadSettings upload = bucket == null ? null : new UploadSettings(URL, uploadInterval, bucketRetention, null);
        BackupMetrics metrics = new Metrics().backups();
        ScheduledBackups backups = new ScheduledBackups(
                new BackupSettings(path, interval, retention, 0, archive, upload),
                bucket == null ? null : new BackupBucket(bucket, URL, key),
                host,
                metrics);
        members.put(id, new Member(backups, timelines, metrics, path));
        down.remove(id);
    }

    /** A host for the tests of single parts. */
    static BackupHost hostAlone(BackupFixture fixture, long member, Timelines timelines) {
        return new BackupHost(
                new MemberIdentity(BackupFixture.CLUSTER, member),
                fixture.store,
                new Status(fixture, member, () -> member),
                completion -> completion.complete(fixture.index),
                request -> CompletableFuture.completedFuture(List.of()),
                timelines,
                () -> BackupFixture.BOOTSTRAP_ID,
                member,
                List.of(),
                directory -> Long.MAX_VALUE,
                ListingLimits.DEFAULT,
                name -> {
                    throw new AssertionError("no thread is needed for " + name);
                },
                fixture.clock,
                fixture::nanos);
    }

    static long bytesIn(Path directory) {
        try (Stream<Path> files = Files.walk(directory)) {
            return files.filter(Files::isRegularFile)
                    .mapToLong(file -> file.toFile().length())
                    .sum();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private CompletableFuture<List<MemberOverview>> reports(long caller, ReportRequest request) {
        Set<Long> ids = new TreeSet<>(members.keySet());
        ids.add(leader);
        List<MemberOverview> rows = new ArrayList<>();
        for (long id : ids) {
            MemberOverview.Builder row = MemberOverview.newBuilder().setId(id);
            if (down.contains(id) || (unreachable.contains(id) && id != caller)) {
                row.setError("connection refused");
            } else if (members.containsKey(id)) {
                row.getReportBuilder()
                        .setAppliedIndex(fixture.index)
                        .setBackups(member(id).backups().status(request));
            }
            rows.add(row.build());
        }
        return CompletableFuture.completedFuture(rows);
    }

    Member member(long id) {
        return Objects.requireNonNull(members.get(id));
    }

    Member leading() {
        return member(leader);
    }

    /** The running members that write the backups. */
    List<Long> writers() {
        return members.keySet().stream()
                .filter(id -> !down.contains(id) && member(id).status().getWriting())
                .toList();
    }

    BackupDirectory directoryOf(long id) {
        return BackupDirectory.of(member(id).directory(), BackupFixture.CLUSTER, bootstrapId);
    }

    void elect(long id) {
        leader = id;
        fixture.elect();
    }

    void stop(long id) {
        Member member = members.get(id);
        if (member != null && !down.contains(id)) {
            member.backups().close();
            member.timelines().close();
            kill(id);
        }
    }

    void stop() {
        members.keySet().forEach(this::stop);
    }

    /** Ends a member without letting it archive or upload anything more. */
    void kill(long id) {
        fixture.listeners.remove(member(id).timelines());
        down.add(id);
    }

    /** Also removes its data directory. */
    void lose(long id) throws IOException {
        kill(id);
        Directories.deleteTree(logs.resolve("m" + id));
    }

    long revision() {
        return fixture.store.currentRevision();
    }

    /** The last timeline, which names the branch of this cluster. */
    long timeline() {
        return leading().timelines().last();
    }

    /** Lets ten seconds pass. */
    void tick() {
        tick(STEP);
    }

    void tick(Duration time) {
        fixture.pass(time);
        if (!hanging) {
            List<Runnable> resumed = List.copyOf(hung);
            hung.clear();
            resumed.forEach(Runnable::run);
        }
        members.forEach((id, member) -> {
            if (!down.contains(id)) {
                member.backups().doWork(fixture.nanos());
            }
        });
    }

    void idle(Duration time) {
        for (long step = 0; step < time.dividedBy(STEP); step++) {
            tick();
        }
    }

    /** Writes one revision in each step. */
    void write(Duration time) {
        for (long step = 0; step < time.dividedBy(STEP); step++) {
            fixture.put("key-" + fixture.random.nextInt(1000), 0);
            tick();
        }
    }

    /** The bucket if there is one, and otherwise the directory of the leader. */
    BackupSource source() throws IOException {
        return bucket == null
                ? BackupSource.of(leading().directory(), null)
                : BackupSource.of(new BackupBucket(bucket, URL, key), limits);
    }

    BranchChoice open(BackupSource source) throws IOException {
        return source.open(Files.createTempDirectory(top, "scratch"), WorkProgress.UNSEEN);
    }

    Target latest() {
        return new Target.Latest(fixture.now());
    }

    /** Restores a point, checks that it is one of this cluster, and returns its revision. */
    long restore(BackupSource source, Target target, OptionalLong branch) throws IOException {
        PointInTime point = open(source).find(target, branch, false).point();
        assertThat(point.revision()).as("seed %d, %s", fixture.seed, target).isLessThanOrEqualTo(revision());
        assertThat(fixture.restored(point).at(point.revision()))
                .as("seed %d, %s", fixture.seed, target)
                .isEqualTo(fixture.history().at(point.revision()));
        return point.revision();
    }

    long restore(Target target) throws IOException {
        return restore(source(), target, OptionalLong.empty());
    }

    long restoreLatest() throws IOException {
        return restore(latest());
    }

    /** The ranges of revisions that {@code etcdutl backup list} shows, each as "first-last". */
    List<String> restorable() throws IOException {
        BranchChoice selection = open(source());
        return selection.coverage(selection.branchOf(timeline())).ranges().stream()
                .map(range -> range.first() + "-" + range.last())
                .toList();
    }

    /** Restores the newest state with {@code --branch}. */
    long restoreOwnBranch() throws IOException {
        return restore(source(), latest(), OptionalLong.of(timeline()));
    }

    /** Does what {@code etcdutl backup choose} does for this cluster. */
    void choose() throws IOException {
        BranchChoice selection = open(source());
        selection.choose(selection.branchOf(timeline()));
    }

    private record Status(BackupFixture fixture, long member, LongSupplier leaders) implements MemberStatus {
        @Override
        public long leader() {
            return leaders.getAsLong();
        }

        @Override
        public long term() {
            return fixture.term;
        }

        @Override
        public long committedIndex() {
            return fixture.index;
        }

        @Override
        public long appliedIndex() {
            return fixture.index;
        }

        @Override
        public boolean isLearner() {
            return false;
        }

        @Override
        public boolean isLeader() {
            return leader() == member;
        }
    }

    /** Runs each task at once on the calling thread, unless destinations hang. */
    private final class Direct extends AbstractExecutorService {
        private boolean shut;

        @Override
        public void execute(Runnable command) {
            if (hanging) {
                hung.add(command);
            } else {
                command.run();
            }
        }

        @Override
        public void shutdown() {
            shut = true;
        }

        @Override
        public List<Runnable> shutdownNow() {
            shut = true;
            return List.of();
        }

        @Override
        public boolean isShutdown() {
            return shut;
        }

        @Override
        public boolean isTerminated() {
            return shut;
        }

        @Override
        public boolean awaitTermination(long timeout, TimeUnit unit) {
            return true;
        }
    }

    /** All fixtures of a test begin with one seed, which would give them the same timelines and writes. */
    void divergeFrom(TestCluster other) {
        fixture.random.setSeed(other.fixture.random.nextLong());
    }
}
