package dev.cairn.supervisor;

import static dev.cairn.supervisor.replacement.FakeCluster.urls;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.cairn.config.ServerConfig;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.membership.RepairIds;
import dev.cairn.member.membership.Replaced;
import dev.cairn.member.stop.StartException;
import dev.cairn.member.stop.StopException;
import dev.cairn.member.stop.StopReason;
import dev.cairn.mvcc.DamagedStoreException;
import dev.cairn.raft.LostLogException;
import dev.cairn.supervisor.files.RepairFiles;
import dev.cairn.supervisor.protocol.BootstrapPlan;
import dev.cairn.supervisor.protocol.Obstacle;
import dev.cairn.supervisor.protocol.Presence;
import dev.cairn.supervisor.protocol.Refusal;
import dev.cairn.supervisor.protocol.RepairFormat;
import dev.cairn.supervisor.protocol.RepairReason;
import dev.cairn.supervisor.protocol.RepairRecord;
import dev.cairn.supervisor.protocol.RepairRecord.Step;
import dev.cairn.supervisor.protocol.ReplaceRequest;
import dev.cairn.supervisor.protocol.ReplaceRequest.Mode;
import dev.cairn.supervisor.protocol.ReplaceResponse;
import dev.cairn.supervisor.replacement.FakeCluster;
import dev.cairn.telemetry.metrics.Metrics;
import dev.cairn.telemetry.metrics.RepairMetrics;
import dev.cairn.testing.Seed;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Member 3 with real files and a separate log directory. Its first peer serves, and its second one is etcd. */
class SupervisorTest implements Supervisor.Host, Repair.Transport {
    private static final String SAME_HISTORY = "1=a,2=b,3=c";

    private final FakeCluster fake = new FakeCluster(3);
    private final RepairMetrics metrics = new Metrics().repair;
    private final List<Mode> asked = new ArrayList<>();
    private @Nullable ReplaceResponse secondPeer = ReplaceResponse.UNKNOWN;
    private boolean firstPeerIsEtcd;
    private boolean ownsUrl = true;
    private boolean repairsEmpty = true;
    private long freeBytes = Long.MAX_VALUE;
    private long nowNanos;

    /** Thrown by each start on the old files. */
    private @Nullable StartException startFailure = new StopException(new StopReason.Checksum("a checksum"));

    private @Nullable String scrubFinding;
    private Supervisor.@Nullable Run running;
    private int starts;

    @TempDir
    Path directory;

    @BeforeEach
    void stopMember() throws IOException {
        fake.connected.remove(3L);
        fake.directoryIds = SAME_HISTORY;
        writeFiles("old", true);
    }

    private void writeFiles(String content, boolean served) throws IOException {
        for (String name : List.of("member/lmdb/data.mdb", "log/0.wal")) {
            Files.createDirectories(directory.resolve(name).getParent());
            Files.writeString(directory.resolve(name), content);
        }
        Files.writeString(directory.resolve("log/directory-ids"), "served " + served + "\ndirectories 3=c,1=a,0=a\n");
    }

    private RepairFiles files() {
        return new RepairFiles(directory.resolve("member"), directory.resolve("log")) {
            @Override
            protected long freeBytes() {
                return freeBytes;
            }
        };
    }

    private Supervisor process() {
        return process(false);
    }

    private Supervisor process(boolean forced) {
        running = null;
        ServerConfig config = FakeCluster.config(
                "--auto-repair",
                "--repair-empty-data-dir=" + repairsEmpty,
                "--force-new-cluster=" + forced,
                "--name=m3",
                "--initial-advertise-peer-urls=" + urls(3).get(0),
                "--initial-cluster=m1=" + urls(1).get(0) + ",m2=" + urls(2).get(0));
        return new Supervisor(config, files(), this);
    }

    /** Runs for this many tenths of a second. */
    private Supervisor run(Supervisor supervisor, int steps) throws Exception {
        for (int i = 0; i < steps && !supervisor.isOver(); i++) {
            nowNanos += 100_000_000;
            supervisor.doWork(nowNanos);
        }
        return supervisor;
    }

    @Override
    public Supervisor.Run start() throws IOException, StartException {
        starts++;
        RepairRecord record = files().load();
        boolean joins = record.step() == Step.JOINING;
        if (startFailure != null && Files.exists(directory.resolve("log"))) {
            throw startFailure;
        }
        if (joins) {
            files().save(record.at(Step.NONE));
            scrubFinding = null;
        }
        running = new Supervisor.Run(
                new Cluster(joins ? record.identity() : new MemberIdentity(FakeCluster.ID, 3), fake.tables),
                !joins,
                () -> 1L << 30,
                this,
                () -> scrubFinding,
                CompletableFuture.completedFuture(null),
                new CompletableFuture<>(),
                new CompletableFuture<>(),
                () -> {},
                () -> running = null);
        return running;
    }

    @Override
    public Supervisor.Pause pause(boolean listens) {
        return new Supervisor.Pause(this, () -> {});
    }

    @Override
    public CompletableFuture<Optional<Refusal>> consultBackups(BootstrapPlan plan) {
        return CompletableFuture.completedFuture(Optional.empty());
    }

    @Override
    public RepairMetrics metrics() {
        return metrics;
    }

    @Override
    public void ask(String url, ReplaceRequest request, Consumer<@Nullable ReplaceResponse> reply) {
        if (urls(2).contains(url)) {
            reply.accept(secondPeer);
        } else if (firstPeerIsEtcd) {
            reply.accept(ReplaceResponse.UNKNOWN);
        } else {
            asked.add(request.mode());
            fake.newPeer().serve(request, any -> true, false, reply::accept);
            fake.applyAll();
        }
    }

    @Override
    public void presenceAt(String url, Consumer<@Nullable Presence> reply) {
        throw new AssertionError("a member without --auto-join asks for no presence");
    }

    @Override
    public String token() {
        return "token";
    }

    @Override
    public void leadsTo(String url, String process, Consumer<Boolean> reply) {
        reply.accept(ownsUrl);
    }

    private void assertReplaced() {
        assertThat(fake.cluster.view().removed()).containsExactly(3L);
        assertThat(directory.resolve("member/set-aside/lmdb/data.mdb")).hasContent("old");
        assertThat(directory.resolve("log.set-aside/0.wal")).hasContent("old");
        assertThat(running).isNotNull();
    }

    private void assertUntouched() {
        assertThat(fake.cluster.view().removed()).isEmpty();
        assertThat(directory.resolve("log/0.wal")).hasContent("old");
    }

    private void copySample(String name) throws IOException {
        try (InputStream sample = Objects.requireNonNull(getClass().getResourceAsStream(name))) {
            Files.copy(sample, directory.resolve("member/repair.json"));
        }
    }

    @Test
    void shouldReadTheRecordsThatAutoJoinHasStored() throws IOException {
        copySample("founding.json");
        RepairRecord record = files().load();
        Files.delete(directory.resolve("member/repair.json"));
        copySample("removed.json");
        RepairRecord removed = files().load();

        assertThat(record.step()).isEqualTo(Step.FOUNDING);
        assertThat(record.members()).extracting(Member::name).containsExactly("m2", "m1");
        assertThat(removed.step()).isEqualTo(Step.REMOVED);
        assertThat(List.of(record.identity(), removed.identity()))
                .containsOnly(new MemberIdentity(0xad2a858118c9a1f3L, 0x2943212f5e2cf73L));
    }

    @Test
    void shouldFinishOneRepairHoweverEarlyEachProcessEnds() throws Exception {
        for (int steps = 1; running == null; steps++) {
            assertThat(steps).isLessThan(20);
            run(process(), steps);
        }

        assertReplaced();
        assertThat(RepairIds.awaitsPromotion(
                        fake.cluster, files().load().identity().memberId()))
                .isTrue();
    }

    @Test
    void shouldAskOnceASecondAndExamineItsFilesAgainWithoutAQuorum() throws Exception {
        fake.quorum = false;
        Supervisor supervisor = run(process(), 100);
        assertThat(supervisor.waitingFor()).contains("no quorum");
        assertThat(asked).hasSizeBetween(9, 11);

        startFailure = null;
        run(supervisor, 250);
        assertThat(running).isNotNull();
        fake.quorum = true;
        run(supervisor, 700);
        assertUntouched();
        assertThat(files().load().step()).isEqualTo(Step.NONE);
    }

    @Test
    void shouldAskOnceASecondWhileThePeersDisagreeAboutItsId() throws Exception {
        secondPeer = new ReplaceResponse(
                ReplaceResponse.Kind.IDENTIFIED,
                Refusal.NONE,
                new MemberIdentity(FakeCluster.ID, 9),
                fake.cluster.view().members(),
                SAME_HISTORY,
                false);

        Supervisor supervisor = run(process(), 100);
        assertThat(supervisor.waitingFor()).contains("disagree");
        assertThat(asked).hasSizeLessThan(15);

        run(supervisor, 250);
        assertThat(starts).isEqualTo(2);
        assertUntouched();
    }

    @Test
    void shouldLeaveMissingFilesToAPerson() {
        startFailure = new StopException(new StopReason.Incomplete("no write-ahead log"));

        assertThatThrownBy(() -> run(process(), 1)).isSameAs(startFailure);
        assertThat(directory.resolve("member/repair.json")).doesNotExist();
    }

    @Test
    void shouldStartOnIntactFilesAlthoughAnEarlierReleaseHasRecordedARepair() throws Exception {
        copySample("asking.json");
        startFailure = null;

        run(process(), 700);

        assertThat(asked).isEmpty();
        assertThat(running).isNotNull();
        assertThat(files().load().step()).isEqualTo(Step.NONE);
    }

    @Test
    void shouldFinishARepairThatAnEarlierReleaseHasBegun() throws Exception {
        copySample("asking.json");
        fake.newPeer()
                .serve(
                        new ReplaceRequest(
                                new MemberIdentity(FakeCluster.ID, 3),
                                "m3",
                                urls(3),
                                false,
                                false,
                                false,
                                Mode.REPLACE,
                                ""),
                        any -> true,
                        false,
                        answer -> {});
        fake.applyAll();
        startFailure = null;
        Supervisor supervisor = run(process(), 2);

        Objects.requireNonNull(running).removed().complete(null);
        run(supervisor, 10);

        assertReplaced();
    }

    @Test
    void shouldKeepWhatAnEarlierReleaseWasSettingAside() throws Exception {
        copySample("setting-aside.json");
        freeBytes = 0;

        run(process(), 50);

        assertThat(directory.resolve("member/set-aside/lmdb/data.mdb")).hasContent("old");
        assertThat(Objects.requireNonNull(running).cluster().identity().memberId())
                .isEqualTo(9);
    }

    @Test
    void shouldNotMoveTheFilesThatAnOperatorForcesToBeACluster() throws Exception {
        copySample("setting-aside.json");

        assertThatThrownBy(() -> run(process(true), 1)).hasMessageContaining("#a-member-under-repair");
        assertUntouched();
    }

    @Test
    void shouldEndWhenItIsRemovedWhileItServes() throws Exception {
        startFailure = null;
        Supervisor supervisor = run(process(), 2);

        Objects.requireNonNull(running).removed().complete(null);

        assertThat(run(supervisor, 10).isOver()).isTrue();
        assertThat(asked).isEmpty();
    }

    /** Lets a start find that the log lacks acknowledged entries, and runs until shortly before the next start. */
    private Supervisor startOnAnOlderCopy() throws Exception {
        startFailure = null;
        Supervisor supervisor = run(process(), 1);
        Objects.requireNonNull(running).failure().complete(new ExecutionException(new LostLogException("tocommit")));
        return run(supervisor, 8);
    }

    @Test
    void shouldReplaceAnOlderCopyAndKeepItEvenOnAFullDisk() throws Exception {
        freeBytes = 0;

        run(startOnAnOlderCopy(), 50);

        assertReplaced();
    }

    @Test
    void shouldReplaceAnOlderCopyOnlyIfThePeersKnowItAndItsUrlLeadsToIt() throws Exception {
        for (String ids : List.of("", "1=a,2=b", "1=a,3=f")) {
            fake.directoryIds = ids;
            assertThat(startOnAnOlderCopy().waitingFor()).contains("may be the only copy");
        }
        fake.directoryIds = SAME_HISTORY;
        ownsUrl = false;
        assertThat(startOnAnOlderCopy().waitingFor()).contains("do not lead to this process");
        ownsUrl = true;
        firstPeerIsEtcd = true;
        assertThat(startOnAnOlderCopy().waitingFor()).contains("no peer that can replace");
        assertUntouched();
    }

    @Test
    void shouldLeaveAnOlderCopyWithoutDirectoryIdsToAPerson() throws Exception {
        writeFiles("old", false);

        assertThat(startOnAnOlderCopy().failure()).hasCauseInstanceOf(LostLogException.class);
        assertThat(asked).isEmpty();
    }

    @Test
    void shouldNotGiveUpDamagedFilesForAClusterThatWasBootstrappedAgain() throws Exception {
        for (String ids : List.of("1=a,3=f", "1=f,2=b", "7=e,0=e")) {
            fake.directoryIds = ids;
            assertThat(run(process(), 50).waitingFor()).contains("may be the only copy");
        }
        assertUntouched();
    }

    @Test
    void shouldWaitUntilEveryConnectedVoterAgrees() throws Exception {
        secondPeer = ReplaceResponse.of(ReplaceResponse.Kind.WAIT, Obstacle.decode("its files are damaged too"));
        Supervisor supervisor = run(process(), 30);
        assertThat(supervisor.waitingFor()).contains("damaged too");
        secondPeer = null;
        assertThat(run(supervisor, 30).waitingFor()).contains("no response");
        assertThat(asked).as("computing a hash would end a damaged voter").containsOnly(Mode.CHECK);
        assertUntouched();

        secondPeer = ReplaceResponse.UNKNOWN;
        run(supervisor, 30);
        assertReplaced();
    }

    @Test
    void shouldReplaceANewDirectoryOnlyAtItsOwnUrl() throws Exception {
        writeFiles("old", false);
        startFailure = StopException.noData(fake.cluster.view().members());
        ownsUrl = false;
        Supervisor supervisor = run(process(), 30);
        assertThat(supervisor.waitingFor()).contains("do not lead to this process");
        assertUntouched();

        ownsUrl = true;
        run(supervisor, 30);
        assertReplaced();
    }

    @Test
    void shouldNotTakeANewDirectoryForALostDiskUnlessItIsToldTo() throws Exception {
        repairsEmpty = false;
        writeFiles("old", false);
        startFailure = StopException.noData(fake.cluster.view().members());

        assertThatThrownBy(() -> run(process(), 30)).isSameAs(startFailure);
        assertThat(asked).isEmpty();
    }

    @Test
    void shouldKeepServingAndVotingWhileNoStoreCouldReachIt() throws Exception {
        startFailure = null;
        scrubFinding = "a checksum";
        fake.dials = false;

        assertThat(run(process(), 50).waitingFor()).contains("cannot dial");
        assertThat(starts).isOne();
        assertUntouched();
    }

    /**
     * Together with a voter that was put back to an older copy, the files could elect a leader of another membership.
     */
    @Test
    void shouldNotOpenItsFilesAgainOnceAPeerHasAppliedItsRemoval() throws Exception {
        startFailure = null;
        Supervisor supervisor = run(process(), 3);
        fake.cluster.remove(3, new Replaced(new Member(3, urls(3), false, "m3", List.of()), 0, true, false).encode());
        fake.quorum = false;

        Objects.requireNonNull(running).failure().complete(new DamagedStoreException("a checksum"));
        run(supervisor, 600);
        assertThat(starts).isOne();

        fake.quorum = true;
        run(supervisor, 30);
        assertReplaced();
    }

    @Test
    void shouldNotGiveTheIdOfASuccessorToAStrayProcess() throws Exception {
        copySample("asking.json");
        writeFiles("new", false);
        fake.cluster.remove(3, ByteString.EMPTY);
        fake.cluster.add(new Member(9, urls(3), true, "", List.of()));
        ownsUrl = false;

        assertThat(run(process(), 30).waitingFor()).contains("do not lead to this process");
        assertThat(running).isNull();
    }

    @Test
    void shouldNotRemoveAStoppedMemberWhileTheVotersDiffer() throws Exception {
        fake.difference = Obstacle.HASHES_DIFFER.with(1, 2);
        Supervisor supervisor = run(process(), 30);
        assertThat(supervisor.waitingFor()).isEqualTo(String.valueOf(fake.difference));
        assertUntouched();

        fake.difference = null;
        run(supervisor, 30);
        assertReplaced();
    }

    @Test
    void shouldRememberItsDamageIfItRecordsAPeerWhileItStops() throws Exception {
        startFailure = null;
        Supervisor supervisor = run(process(), 3);
        Objects.requireNonNull(running).failure().complete(new DamagedStoreException("a checksum"));
        run(supervisor, 1);
        Files.writeString(directory.resolve("log/directory-ids"), "served true\ndirectories 3=c,1=a,0=a,2=b\n");

        run(supervisor, 30);
        assertReplaced();
    }

    @Test
    void shouldAcceptItsRemovalAlthoughAnotherPeerHasNoQuorum() throws Exception {
        fake.cluster.remove(3, ByteString.EMPTY);
        secondPeer = ReplaceResponse.of(ReplaceResponse.Kind.WAIT, Obstacle.NO_QUORUM.with("the peer has no leader"));

        assertThat(run(process(), 30).isOver()).isTrue();
        assertThat(directory.resolve("log/0.wal")).hasContent("old");
    }

    @Test
    void shouldStopAskingWhenAVolumeIsMountedOverAnEmptyDirectory() throws Exception {
        writeFiles("new", false);
        Files.writeString(directory.resolve("log/directory-ids"), "served false\ndirectories 3=e\n");
        startFailure = StopException.noData(fake.cluster.view().members());
        fake.quorum = false;
        Supervisor supervisor = run(process(), 30);

        writeFiles("old", true);
        startFailure = null;
        fake.quorum = true;
        run(supervisor, 30);

        assertUntouched();
        assertThat(running).isNotNull();
    }

    @Test
    void shouldStopAMemberThatServesOnlyOnAYes() throws Exception {
        startFailure = null;
        scrubFinding = "a checksum";
        fake.cluster.add(new Member(4, urls(1).stream().map(url -> url + 4).toList(), true, "m4", List.of()));
        Supervisor supervisor = process();
        assertThat(run(supervisor, 50).waitingFor()).contains("no room for a learner");
        fake.learnersMax = 2;
        fake.difference = Obstacle.HASHES_DIFFER.with(1, 2);
        assertThat(run(supervisor, 30).waitingFor()).isEqualTo(String.valueOf(fake.difference));
        fake.difference = null;
        // Enough for the compressed file, but not for the snapshot.
        freeBytes = 1L << 30;
        assertThat(run(supervisor, 30).waitingFor()).contains("no room to receive");
        assertThat(starts).isOne();
        assertThat(running).isNotNull();
        assertThat(asked).containsOnly(Mode.CHECK, Mode.COMPARE);

        freeBytes = Long.MAX_VALUE;
        run(supervisor, 30);
        assertReplaced();
    }

    @Test
    void shouldServeAgainAtOnceIfTheQuorumIsLostAfterTheYes() throws Exception {
        startFailure = null;
        scrubFinding = "a checksum";
        Supervisor supervisor = process();
        for (int step = 0; starts == 0 || running != null; step++) {
            assertThat(step).isLessThan(50);
            run(supervisor, 1);
        }

        fake.quorum = false;
        run(supervisor, 15);

        assertThat(running).isNotNull();
        assertUntouched();
    }

    @Test
    void shouldServeAgainSoonAfterAFailedReadUnlessItIsReplaced() throws Exception {
        startFailure = null;
        fake.quorum = false;
        Supervisor supervisor = run(process(), 2);

        Objects.requireNonNull(running).failure().complete(new DamagedStoreException("a checksum"));
        run(supervisor, 60);
        assertThat(starts).isEqualTo(2);
        assertThat(running).isNotNull();

        fake.quorum = true;
        run(supervisor, 50);
        assertReplaced();
    }

    @Test
    void shouldShortenThePauseAfterAFailedReadOnlyWithoutAQuorum() throws Exception {
        startFailure = null;
        fake.difference = Obstacle.HASHES_DIFFER.with(1, 2);
        Supervisor supervisor = run(process(), 2);
        Objects.requireNonNull(running).failure().complete(new DamagedStoreException("a checksum"));
        run(supervisor, 45);
        assertThat(running).isNull();
        run(supervisor, 20);

        fake.quorum = false;
        Objects.requireNonNull(running).failure().complete(new DamagedStoreException("a checksum"));
        run(supervisor, 3);
        assertThat(starts).isEqualTo(3);

        Objects.requireNonNull(running).failure().complete(new DamagedStoreException("a checksum"));
        assertThat(run(supervisor, 9).isOver()).isFalse();
        assertThat(starts).as("at most one start a second").isEqualTo(3);
        run(supervisor, 6);
        assertThat(running).isNotNull();
    }

    @Test
    void shouldDeleteOnlyFilesThatAPeerKnowsAsPartOfItsCluster() throws Exception {
        fake.directoryIds = "";
        freeBytes = 0;
        run(process(), 50);
        assertReplaced();

        fake.directoryIds = SAME_HISTORY;
        for (String content : List.of("second", "third")) {
            writeFiles(content, true);
            fake.nowMillis += 60_000;
            run(process(), 50);
        }

        assertThat(directory.resolve("member/set-aside/lmdb")).doesNotExist();
        assertThat(directory.resolve("log.set-aside/0.wal")).hasContent("third");
        assertThat(directory)
                .isDirectoryRecursivelyContaining("glob:**/member/set-aside.*/lmdb/data.mdb")
                .isDirectoryRecursivelyContaining("glob:**/log.set-aside.*/0.wal");
    }

    @Test
    void shouldNotBeginIfTheLogCannotBeMoved() throws IOException {
        Files.createSymbolicLink(
                directory.resolve("log"), Files.move(directory.resolve("log"), directory.resolve("volume")));

        assertThatThrownBy(() -> run(process(), 1)).isSameAs(startFailure);
        assertUntouched();
    }

    @Test
    void shouldCompleteAnInterruptedMove() throws IOException {
        files().setAside(false);
        Files.createDirectories(directory.resolve("member/lmdb"));

        files().setAside(false);

        assertThat(directory.resolve("member/set-aside/lmdb/data.mdb")).hasContent("old");
    }

    @Test
    void shouldEndWithItsFilesInPlaceAfterARemovalByAnOperator() throws Exception {
        fake.cluster.remove(3, ByteString.EMPTY);

        assertThat(run(process(), 10).isOver()).isTrue();
        assertThat(directory.resolve("log/0.wal")).hasContent("old");
    }

    @Test
    void shouldNotBeginInTheLastMemberOfACluster() throws IOException {
        Member self = new Member(3, urls(3), false, "m3", List.of());
        files().save(new RepairRecord(
                Step.NONE, RepairReason.NONE, new MemberIdentity(FakeCluster.ID, 3), List.of(self)));

        assertThatThrownBy(() -> run(process(), 1)).isSameAs(startFailure);
    }

    @Test
    void shouldReadOrIgnoreEveryDamagedRecord() throws IOException {
        RepairRecord record = new RepairRecord(
                Step.ASKING,
                RepairReason.damage("a \"reason\""),
                new MemberIdentity(-1, -2),
                fake.cluster.view().members());
        files().save(record);
        assertThat(files().load()).isEqualTo(record);

        long seed = Seed.choose();
        Random random = new Random(seed);
        for (int i = 0; i < 200; i++) {
            byte[] bytes = RepairFormat.encode(record);
            bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
            Files.write(directory.resolve("member/repair.json"), bytes);
            assertThat(files().load().step()).as(Seed.replay(seed)).isIn(Step.ASKING, Step.NONE);
        }
    }
}
