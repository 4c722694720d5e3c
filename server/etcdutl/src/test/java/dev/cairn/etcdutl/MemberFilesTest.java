package dev.cairn.etcdutl;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.EntryType;
import dev.cairn.raft.message.HardState;
import dev.cairn.storage.directory.BootstrapLog;
import dev.cairn.storage.directory.EtcdExport;
import dev.cairn.wal.WalListener;
import dev.cairn.wal.WalMetadata;
import dev.cairn.wal.WalOptions;
import dev.cairn.wal.WalWriter;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** Goal: the commands accept the files that the server accepts, and refuse the others without changing them. */
@Timeout(60)
class MemberFilesTest {
    private static final long INITIAL_MEMBER = 1;
    private static final long JOINER = 7;
    private static final long STRANGER = 3;
    private static final String RECOVER = "recover --yes --initial-advertise-peer-urls=http://127.0.0.1:1";
    private static final String WITHOUT_LOG =
            "recover --without-log --yes --initial-advertise-peer-urls=http://127.0.0.1:1";
    private static final String EXPORT = "export --data-dir";
    private static final String DEFRAG = "defrag --data-dir";
    private static final String CHECK = "check";

    @TempDir
    Path temp;

    private Path dataDir;
    private Path lmdb;

    private record Result(int exit, String text) {}

    @BeforeEach
    void createDirectories() throws IOException {
        dataDir = temp.resolve("data");
        lmdb = Files.createDirectories(dataDir.resolve("member/lmdb"));
        Files.createDirectories(dataDir.resolve("member/snap"));
    }

    @ParameterizedTest
    @ValueSource(strings = {RECOVER, WITHOUT_LOG, EXPORT, DEFRAG, CHECK})
    void shouldRefuseTheLogOfAnotherCluster(String command) throws IOException {
        storeWithInitialMember();
        assertRefused(command, log(STRANGER, STRANGER));
    }

    @ParameterizedTest
    @ValueSource(strings = {RECOVER, WITHOUT_LOG, DEFRAG, CHECK})
    void shouldRefuseTheLogOfAnotherClusterForADatabaseOfEtcd(String command) throws IOException {
        storeWithInitialMember();
        assertAccepted(EXPORT, log(INITIAL_MEMBER, INITIAL_MEMBER));
        assertRefused(command, log(STRANGER, STRANGER));
    }

    @Test
    void shouldNotRepairTheTornLogOfAnotherCluster() throws IOException {
        storeWithInitialMember();
        Path wal = log(STRANGER, STRANGER);
        Path segment = wal.resolve("0000000000000000-0000000000000000.wal");
        byte[] bytes = Files.readAllBytes(segment);
        int end = bytes.length;
        while (bytes[end - 1] == 0) {
            end--;
        }
        Files.write(segment, Arrays.copyOf(bytes, end - 1));
        assertRefused(EXPORT, wal);
    }

    @ParameterizedTest
    @ValueSource(strings = {RECOVER, WITHOUT_LOG, EXPORT, DEFRAG, CHECK})
    void shouldAcceptAJoinerThatHasNotAppliedItsOwnAddition(String command) throws IOException {
        storeWithInitialMember();
        assertAccepted(command, log(JOINER, INITIAL_MEMBER));
    }

    @ParameterizedTest
    @ValueSource(strings = {RECOVER, EXPORT, DEFRAG, CHECK})
    void shouldAcceptAStoreThatHasAppliedNothing(String command) throws IOException {
        changeStore(store -> {});
        assertAccepted(command, log(INITIAL_MEMBER, INITIAL_MEMBER));
    }

    @ParameterizedTest
    @ValueSource(strings = {RECOVER, EXPORT, DEFRAG})
    void shouldAcceptARemovedMember(String command) throws IOException {
        storeWithInitialMember();
        changeStore(store -> {
            cluster(store).add(member(JOINER));
            cluster(store).remove(JOINER, ByteString.EMPTY);
            store.applied(2, BootstrapLog.TERM);
        });
        assertAccepted(command, log(JOINER, INITIAL_MEMBER));
    }

    @Test
    void shouldReportADatabaseThatConflictsWithTheStore() throws IOException {
        storeWithInitialMember();
        Path wal = log(INITIAL_MEMBER, INITIAL_MEMBER);
        assertAccepted(EXPORT, wal);
        // As after an interrupted export: both end at the same entry.
        Files.move(lmdb.resolveSibling(EtcdExport.SET_ASIDE), lmdb);
        assertAccepted(CHECK, wal);

        changeStore(store -> store.applied(2, BootstrapLog.TERM));
        Result result = run(CHECK, wal);
        assertThat(result.text()).contains("has applied index 1, but the store in " + lmdb + " has 2");
        assertThat(result.exit()).isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {EXPORT, DEFRAG})
    void shouldReportADamagedStoreWithoutAClassName(String command) throws IOException {
        storeWithInitialMember();
        Path file = lmdb.resolve("data.mdb");
        Files.writeString(file, Files.readString(file, ISO_8859_1).replace("member-1", "member-2"), ISO_8859_1);
        Result result = run(command, log(INITIAL_MEMBER, INITIAL_MEMBER));
        assertThat(result.text()).contains("the store is damaged").doesNotContain("Exception");
        assertThat(result.exit()).isEqualTo(1);
    }

    private void assertAccepted(String command, Path wal) {
        Result result = run(command, wal);
        assertThat(result.exit()).as(result.text()).isZero();
    }

    private void assertRefused(String command, Path wal) throws IOException {
        Map<Path, Integer> before = files();
        Result result = run(command, wal);
        assertThat(result.text())
                .contains("log and store are from different members")
                .doesNotContain("--without-log");
        assertThat(result.exit()).isEqualTo(1);
        assertThat(files()).isEqualTo(before);
    }

    /** The hash of each file, except for locks. */
    private Map<Path, Integer> files() throws IOException {
        Map<Path, Integer> hashes = new TreeMap<>();
        try (Stream<Path> files = Files.walk(temp)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                if (!file.getFileName().toString().startsWith("lock")) {
                    CRC32C checksum = new CRC32C();
                    try (InputStream in = new CheckedInputStream(Files.newInputStream(file), checksum)) {
                        in.transferTo(OutputStream.nullOutputStream());
                    }
                    hashes.put(file, (int) checksum.getValue());
                }
            }
        }
        return hashes;
    }

    private Result run(String command, Path wal) {
        List<String> words = new ArrayList<>(List.of(command.split(" ")));
        words.addAll(List.of(dataDir.toString(), "--wal-dir=" + wal));
        PrintStream out = System.out;
        PrintStream err = System.err;
        ByteArrayOutputStream text = new ByteArrayOutputStream();
        try (PrintStream both = new PrintStream(text, true, UTF_8)) {
            // The log keeps the stream that it finds at its start, which must not be the captured one.
            LoggerFactory.getILoggerFactory();
            System.setOut(both);
            System.setErr(both);
            return new Result(Main.run(words.toArray(String[]::new)), text.toString(UTF_8));
        } finally {
            System.setOut(out);
            System.setErr(err);
        }
    }

    private static Member member(long id) {
        return new Member(id, List.of("http://127.0.0.1:" + id), false, "member-" + id, List.of());
    }

    private static Cluster cluster(MvccStore store) {
        return new Cluster(new MemberIdentity(0, 0), store);
    }

    private void changeStore(Consumer<MvccStore> change) {
        try (MvccStore store = MvccStore.open(StoreOptions.lmdb(lmdb, 0))) {
            change.accept(store);
        }
    }

    private void storeWithInitialMember() {
        changeStore(store -> {
            cluster(store).add(member(INITIAL_MEMBER));
            store.applied(1, BootstrapLog.TERM);
        });
    }

    /** A log of two entries. The first adds the initial member. */
    private Path log(long writer, long initialMember) throws IOException {
        Path wal = temp.resolve(writer + ".wal");
        List<Entry> entries = new ArrayList<>(BootstrapLog.entries(List.of(member(initialMember))));
        entries.add(new Entry(BootstrapLog.TERM, 2, EntryType.NORMAL, ByteString.EMPTY));
        WalWriter.create(
                        wal,
                        new WalMetadata(writer, initialMember),
                        entries,
                        new HardState(BootstrapLog.TERM, 0, 2),
                        WalOptions.of(Runnable::run, WalListener.NONE))
                .close();
        return wal;
    }
}
