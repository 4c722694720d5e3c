package dev.cairn.cluster.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cairn.cluster.peer.PeerQueries;
import dev.cairn.config.CommandLine;
import dev.cairn.config.Outcome;
import dev.cairn.config.ServerConfig;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.meter.StorageMeter;
import dev.cairn.memory.MemoryPlan;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.raft.message.HardState;
import dev.cairn.storage.check.Findings;
import dev.cairn.storage.check.MemberCheck;
import dev.cairn.storage.directory.BootstrapLog;
import dev.cairn.storage.directory.StoppedMember;
import dev.cairn.storage.recovery.DiskStorage;
import dev.cairn.telemetry.metrics.Metrics;
import dev.cairn.wal.WalMetadata;
import dev.cairn.wal.WalWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Goal: a member that has crashed in its first moments starts again, and files that do not match are still refused. */
@Timeout(60)
class InterruptedFirstStartTest {
    private static final MemberIdentity JOINER = new MemberIdentity(7, 2);

    @TempDir
    Path dataDir;

    private ServerConfig config;
    private DiskStorage disk;
    private final StorageMeter meter = new StorageMeter(new Metrics());

    @BeforeEach
    void configure() throws Exception {
        config = ((Outcome.Start) CommandLine.read(List.of("--data-dir=" + dataDir), Map.of())).config();
        disk = new DiskStorage(config);
        Files.createDirectories(config.memberDir().resolve("lmdb"));
    }

    @Test
    void shouldBootstrapAClusterOnAStoreThatWasNeverUsed() throws Exception {
        openStore().close();
        assertThat(startAndStop().memberId()).isEqualTo(0x8e9e05c52164694dL);
    }

    @Test
    void shouldRefuseAUsedStoreWithoutALog() {
        storeWithInitialMember(1);
        assertThatThrownBy(this::startAndStop).hasMessageContaining("but no write-ahead log");
    }

    @Test
    void shouldStartAJoinerThatHasNotAppliedItsOwnAddition() throws Exception {
        storeWithInitialMember(1);
        logWithInitialMember(1);
        assertThat(startAndStop()).isEqualTo(JOINER);
        assertThat(problemsOfCheck()).isEmpty();
    }

    @Test
    void shouldRefuseTheLogOfAnotherCluster() throws Exception {
        storeWithInitialMember(1);
        logWithInitialMember(3);
        assertThatThrownBy(this::startAndStop).hasMessageContaining("log and store are from different members");
        assertThat(problemsOfCheck()).singleElement().asString().contains("which is not in the store");
    }

    private List<String> problemsOfCheck() throws Exception {
        List<String> problems = new ArrayList<>();
        try (StoppedMember member = StoppedMember.open(dataDir, Optional.empty(), Duration.ofSeconds(1))) {
            MemberCheck.run(member, new Findings() {
                @Override
                public void problem(String what) {
                    problems.add(what);
                }

                @Override
                public void fact(String what) {}

                @Override
                public void at(String step, long done, long all) {}
            });
        }
        return problems;
    }

    private static Member initialMember(long id) {
        return new Member(id, List.of("http://127.0.0.1:1"), false, "initial member", List.of());
    }

    private MvccStore openStore() {
        return MvccStore.open(disk.store(config.memberDir().resolve("lmdb")));
    }

    private void storeWithInitialMember(long id) {
        try (MvccStore store = openStore()) {
            new Cluster(JOINER, store).add(initialMember(id));
            store.applied(1, BootstrapLog.TERM);
        }
    }

    private void logWithInitialMember(long id) throws Exception {
        WalWriter.create(
                        config.walDir(),
                        new WalMetadata(JOINER.memberId(), JOINER.clusterId()),
                        BootstrapLog.entries(List.of(initialMember(id))),
                        new HardState(BootstrapLog.TERM, 0, 1),
                        disk.log(Runnable::run, meter))
                .close();
    }

    @SuppressWarnings("NullAway") // A single member queries no services.
    private MemberIdentity startAndStop() throws Exception {
        Bootstrap.Result started = Bootstrap.run(
                config,
                MemoryPlan.ofHeap(config.heapBytes()),
                disk,
                failure -> {},
                meter,
                Runnable::run,
                new BootstrapServices(new PeerQueries(null), null, null, name -> {}));
        started.close();
        return started.state().identity();
    }
}
