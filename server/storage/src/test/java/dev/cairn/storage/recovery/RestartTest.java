package dev.cairn.storage.recovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.cairn.config.CommandLine;
import dev.cairn.config.Outcome;
import dev.cairn.config.ServerConfig;
import dev.cairn.files.Directories;
import dev.cairn.member.LogReplay;
import dev.cairn.member.RecoveredState;
import dev.cairn.member.guard.DirectoryIdFile;
import dev.cairn.member.guard.SupersededClusters;
import dev.cairn.member.loop.LoopLimits;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.restore.RevisionBump;
import dev.cairn.member.stop.StartException;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RequestHeader;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.EntryType;
import dev.cairn.raft.message.HardState;
import dev.cairn.storage.directory.BootstrapLog;
import dev.cairn.storage.directory.EtcdExport;
import dev.cairn.storage.directory.RestoredCluster;
import dev.cairn.storage.directory.RestoredDirectory;
import dev.cairn.storage.directory.StoppedMember;
import dev.cairn.storage.snapshot.DatabaseExport;
import dev.cairn.storage.snapshot.DatabaseFile;
import dev.cairn.storage.snapshot.NewestRevision;
import dev.cairn.storage.snapshot.WorkProgress;
import dev.cairn.wal.SnapListener;
import dev.cairn.wal.WalDirectory;
import dev.cairn.wal.WalListener;
import dev.cairn.wal.WalOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Goal: a start replays only the log of its own store, and {@code --force-new-cluster} acts once. */
@Timeout(120)
class RestartTest {
    private static final String NOT_PAIRED = "was not written with the data";
    private static final String KEEP_REVISION = "--force-new-cluster-bump-revision=false";
    private static final ByteString KEY = ByteString.copyFromUtf8("key");
    private static final List<Member> THREE = LongStream.rangeClosed(1, 3)
            .mapToObj(id -> new Member(id, List.of("http://127.0.0.1:" + id), false, "m" + id, List.of()))
            .toList();

    @TempDir
    Path temp;

    /** Bootstraps or restarts a member of {@link #THREE}. */
    private RecoveredState open(long id, String data, String log, boolean forced, String... more) throws Exception {
        List<String> flags = new ArrayList<>(List.of(
                "--data-dir=" + temp.resolve(data), "--wal-dir=" + temp.resolve(log), "--force-new-cluster=" + forced));
        flags.addAll(List.of(more));
        ServerConfig config = ((Outcome.Start) CommandLine.read(flags, Map.of())).config();
        Path lmdb = Files.createDirectories(config.memberDir().resolve("lmdb"));
        Path snap = Files.createDirectories(config.memberDir().resolve("snap"));
        Recovery recovery = new Recovery(
                config,
                LoopLimits.forHeap(config.heapBytes()),
                new Recovery.Paths(config.walDir(), snap, lmdb),
                StoreOptions.lmdb(lmdb, 0),
                path -> StoreOptions.lmdb(path, 0),
                WalOptions.of(Runnable::run, WalListener.NONE).withSegmentBytes(1 << 16),
                SnapListener.NONE);
        return WalDirectory.exists(config.walDir())
                ? recovery.restart()
                : recovery.create(new MemberIdentity(7, id), THREE);
    }

    /** Starts and stops a member, and returns the last index of its log. */
    private long start(String data, String log, boolean forced) throws Exception {
        RecoveredState state = open(1, data, log, forced);
        close(state);
        return state.raftStorage().lastIndex();
    }

    private static void close(RecoveredState state) throws IOException {
        state.store().close();
        state.wal().close();
    }

    /** Runs a member until it has applied one entry after the bootstrap, and saves a snapshot. */
    private void run(long id, String data, String log) throws Exception {
        RecoveredState state = open(id, data, log, false);
        if (state.store().appliedState().index() == 0) {
            LogReplay.apply(state.store(), BootstrapLog.entries(THREE), false);
        }
        List<Entry> entries = List.of(new Entry(2, 4, EntryType.NORMAL, ByteString.EMPTY));
        state.wal().append(entries, new HardState(2, 1, 4));
        state.wal().sync();
        LogReplay.apply(state.store(), entries, false);
        Files.deleteIfExists(temp.resolve("snapshot"));
        DatabaseExport.writeSnapshot(state.store(), temp.resolve("snapshot"), (done, all) -> {});
        close(state);
    }

    /** Restores with the flags of the bootstrap, and without {@code --wal-dir}. */
    private void restore(String data) throws Exception {
        Directories.deleteTree(temp.resolve(data));
        try (DatabaseFile content = DatabaseFile.open(temp.resolve("snapshot"), false, WorkProgress.UNSEEN)) {
            RestoredDirectory.at(temp.resolve(data), Optional.empty())
                    .write(content, new RestoredCluster(new MemberIdentity(7, 1), THREE), 0, WorkProgress.UNSEEN);
        }
    }

    /** Leaves a directory as etcd or an earlier build writes it. */
    private void unpair(String directory) throws IOException {
        for (Path file : Directories.list(temp.resolve(directory))) {
            if (file.getFileName().toString().startsWith("paired-")) {
                Files.delete(file);
            }
        }
    }

    private void assertRefused(String data, String log) throws Exception {
        // The second start shows that the first has not changed the files.
        for (int attempt = 0; attempt < 2; attempt++) {
            assertThatThrownBy(() -> start(data, log, false))
                    .isInstanceOf(StartException.class)
                    .hasMessageContainingAll(NOT_PAIRED, "--wal-dir");
        }
        try (StoppedMember member =
                StoppedMember.open(temp.resolve(data), Optional.of(temp.resolve(log)), Duration.ofSeconds(1))) {
            assertThat(member.foreignLog().orElse("")).contains(NOT_PAIRED);
        }
    }

    @ParameterizedTest
    @CsvSource({
        // The old log is paired, is from a restore itself, and the new log is still in the data directory.
        "true, false, false",
        "true, true, false",
        "false, false, false",
        "false, true, true"
    })
    void shouldNotReplayAnOldLogOverARestore(boolean paired, boolean wasRestored, boolean keepsNewLog)
            throws Exception {
        run(1, "data", "log");
        if (wasRestored) {
            restore("data");
            Directories.deleteTree(temp.resolve("log"));
            Files.move(temp.resolve("data/member/wal"), temp.resolve("log"));
            run(1, "data", "log");
        }
        if (!paired) {
            unpair("log");
        }
        restore("data");
        String newLog = keepsNewLog ? "data/member/wal" : "new-log";
        Files.move(temp.resolve("data/member/wal"), temp.resolve(newLog));

        assertRefused("data", "log");
        assertThat(start("data", newLog, false)).isEqualTo(3);
        assertRefused("data", "log");
    }

    @Test
    void shouldNotReplayTheLogOfAnEarlierRestoreOnWhichAnEarlierBuildHasRun() throws Exception {
        run(1, "first", "first-log");
        restore("data");
        Files.move(temp.resolve("data/member/wal"), temp.resolve("log"));
        run(1, "data", "log");
        unpair("log");
        restore("data");
        Directories.deleteTree(temp.resolve("data/member/wal"));
        Path ids = temp.resolve("log").resolve(DirectoryIdFile.NAME);
        DirectoryIdFile.rebootstrap(temp.resolve("log"), new MemberIdentity(7, 1), 0xd1);
        assertRefused("data", "log");

        // These are now the files of an etcd that has ended before its first commit.
        Files.delete(ids);
        assertThat(start("data", "log", false)).isEqualTo(4);
    }

    @Test
    void shouldStartOnACopyOfTheRestoredLog() throws Exception {
        run(1, "first", "first-log");
        restore("data");
        Path copy = Files.createDirectory(temp.resolve("log"));
        for (Path file : Directories.list(temp.resolve("data/member/wal"))) {
            Files.copy(file, copy.resolve(file.getFileName()));
        }
        run(1, "data", "log");
        assertThat(start("data", "log", false)).isEqualTo(4);
    }

    @Test
    void shouldRefuseSwappedLogs() throws Exception {
        run(1, "a", "log-a");
        run(2, "b", "log-b");
        assertRefused("a", "log-b");
        assertRefused("b", "log-a");

        Files.move(temp.resolve("log-a"), temp.resolve("moved"));
        assertThat(start("a", "moved", false)).isEqualTo(4);
    }

    @Test
    void shouldPairTheFilesOfAnEarlierBuildAndFinishAnInterruptedPairing() throws Exception {
        run(1, "a", "log-a");
        run(2, "b", "log-b");
        for (List<String> left : List.of(
                List.<String>of(),
                List.of("a/member/lmdb/pairing-1"),
                List.of("a/member/lmdb/pairing-1", "log-a/paired-1"))) {
            unpair("log-a");
            unpair("a/member/lmdb");
            for (String file : left) {
                Files.createFile(temp.resolve(file));
            }
            assertRefused("a", "log-b");
            assertThat(start("a", "log-a", false)).isEqualTo(4);
            assertThat(temp.resolve("a/member/lmdb")).isDirectoryContaining("glob:**/paired-*");
            assertThat(start("a", "log-a", false)).isEqualTo(4);
        }
    }

    @Test
    void shouldTakeOverAgainAfterAnExport() throws Exception {
        run(1, "data", "log");
        EtcdExport.run(temp.resolve("data"), temp.resolve("log"), (done, all) -> {});
        assertThat(start("data", "log", false)).isEqualTo(4);
    }

    @Test
    void shouldGiveAnUnusedStoreANewLog() throws Exception {
        start("data", "log", false);
        Directories.deleteTree(temp.resolve("log"));
        start("data", "log", false);
        assertThat(start("data", "log", false)).isEqualTo(3);
    }

    /** Leaves a write in the log that is neither applied nor known to be committed. */
    private void logWrite() throws Exception {
        run(1, "data", "log");
        RecoveredState state = open(1, "data", "log", false);
        InternalRaftRequest put = InternalRaftRequest.newBuilder()
                .setHeader(RequestHeader.newBuilder().setID(1))
                .setPut(PutRequest.newBuilder().setKey(KEY).setValue(KEY))
                .build();
        state.wal().append(List.of(new Entry(2, 5, EntryType.NORMAL, put.toByteString())), new HardState(2, 1, 4));
        state.wal().sync();
        close(state);
    }

    /** Returns the revision of a forced member, which must have the logged write and no history. */
    private long assertRaised(boolean forced) throws Exception {
        RecoveredState state = open(1, "data", "log", forced);
        try {
            MvccStore store = state.store();
            LogReplay.apply(store, state.committedEntries(), false);
            assertThat(store.currentRevision())
                    .isGreaterThan(RevisionBump.MARGIN)
                    .isEqualTo(store.compactedRevision());
            assertThat(store.holdsAny(KeyRange.ofPrefix(KEY))).isTrue();
            DatabaseExport.writeSnapshot(store, temp.resolve("snapshot"), (done, all) -> {});
            try (DatabaseFile saved = DatabaseFile.open(temp.resolve("snapshot"), false, WorkProgress.UNSEEN)) {
                assertThat(NewestRevision.of(saved).revision()).isEqualTo(store.currentRevision());
            }
            return store.currentRevision();
        } finally {
            close(state);
        }
    }

    @Test
    void shouldBeginAForcedClusterAboveTheRevisionsOfTheLostMembersOnce() throws Exception {
        logWrite();
        long first = assertRaised(true);
        assertThat(assertRaised(true)).isEqualTo(first);
        assertThat(assertRaised(false)).isEqualTo(first);
        assertThat(assertRaised(true)).isGreaterThanOrEqualTo(first + RevisionBump.MARGIN);
    }

    @Test
    void shouldForceAboveARaiseThatIsNotAppliedYet() throws Exception {
        logWrite();
        start("data", "log", true);
        start("data", "log", false);
        assertThat(assertRaised(true)).isGreaterThan(RevisionBump.ofDate(Instant.now()) + RevisionBump.MARGIN / 2);
    }

    @Test
    void shouldKeepTheRevisionOfAForcedClusterIfAsked() throws Exception {
        logWrite();
        RecoveredState state = open(1, "data", "log", true, KEEP_REVISION);
        assertThat(state.store().currentRevision()).isOne();
        assertThat(state.hardState().commit()).isEqualTo(7);
        close(state);
    }

    /** The removals are not applied here, so each start that forces appends the two removals and a raise again. */
    @Test
    void shouldForceOnlyWhenTheFlagAppears() throws Exception {
        assertThat(start("data", "log", false)).isEqualTo(3);
        assertThat(start("data", "log", true)).isEqualTo(6);
        String superseded = SupersededClusters.load(temp.resolve("log")).toString();
        assertThat(superseded).startsWith("7/0/1=0,2=0,3=0/");
        assertThat(start("data", "log", true)).isEqualTo(6);
        assertThat(SupersededClusters.load(temp.resolve("log"))).hasToString(superseded);

        assertThat(start("data", "log", false)).isEqualTo(6);
        assertThat(start("data", "log", true)).isEqualTo(9);
        Files.delete(temp.resolve("log/forced"));
        assertThat(start("data", "log", true)).isEqualTo(12);
    }

    @Test
    void shouldNotForceAMemberThatHasHadTheFlagSinceItsFirstStart() throws Exception {
        start("data", "log", true);
        assertThat(start("data", "log", true)).isEqualTo(3);
    }
}
