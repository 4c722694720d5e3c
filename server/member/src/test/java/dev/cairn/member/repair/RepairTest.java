package dev.cairn.member.repair;

import static dev.cairn.member.repair.FakeCluster.urls;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.repair.RepairRecord.Step;
import dev.cairn.telemetry.metrics.Metrics;
import dev.cairn.testing.Seed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Member 3 with real files and a separate log directory. Its first peer is etcd, its second one serves. */
class RepairTest {
    private final FakeCluster fake = new FakeCluster(3);
    private final List<String> asked = new ArrayList<>();
    private long nowNanos;

    @TempDir
    Path directory;

    private RepairFiles files() {
        return new RepairFiles(directory.resolve("member"), directory.resolve("log"));
    }

    @BeforeEach
    void stopMember() throws IOException {
        fake.connected.remove(3L);
        writeFiles("old");
    }

    private void writeFiles(String content) throws IOException {
        for (String name : List.of("member/lmdb/data.mdb", "log/0.wal")) {
            Files.createDirectories(directory.resolve(name).getParent());
            Files.writeString(directory.resolve(name), content);
        }
    }

    private Repair start() throws IOException {
        return new Repair(
                "m3",
                urls(3),
                false,
                List.of(urls(1).get(0), urls(2).get(0)),
                files(),
                (url, request, reply) -> {
                    asked.add(url);
                    if (urls(1).contains(url)) {
                        reply.accept(null);
                    } else {
                        fake.newPeer().serve(request, any -> true, reply::accept);
                        fake.applyAll();
                    }
                },
                new Metrics().repair);
    }

    private void run(Repair repair, int steps) throws IOException {
        for (int i = 0; i < steps; i++) {
            nowNanos += 100_000_000;
            repair.doWork(nowNanos);
        }
    }

    @Test
    void shouldFinishOneRepairHoweverEarlyEachProcessEnds() throws IOException {
        assertThat(start().report("damage")).isTrue();

        for (int steps = 1; start().isAsking(); steps++) {
            assertThat(steps).isLessThan(20);
            run(start(), steps);
        }

        RepairRecord record = files().load();
        assertThat(record.step()).isEqualTo(Step.JOINING);
        assertThat(RepairIds.awaitsPromotion(fake.cluster, record.identity().memberId()))
                .isTrue();
        assertThat(fake.cluster.view().removed()).containsExactly(3L);
        assertThat(directory.resolve("member/set-aside/lmdb/data.mdb")).hasContent("old");
        assertThat(directory.resolve("log.set-aside/0.wal")).hasContent("old");
        assertThat(directory.resolve("log")).doesNotExist();
    }

    @Test
    void shouldKeepItsFilesInPlaceAndAskOnceASecondWithoutAQuorum() throws IOException {
        fake.quorum = false;
        Repair repair = start();
        repair.report("damage");

        run(repair, 100);

        assertThat(repair.waitingFor()).contains("no quorum");
        assertThat(asked).hasSizeBetween(10, 20);
        assertThat(directory.resolve("member/lmdb/data.mdb")).hasContent("old");
        fake.quorum = true;
        run(repair, 30);
        assertThat(files().load().step()).isEqualTo(Step.JOINING);
    }

    @Test
    void shouldKeepOnlyTheFilesOfTheLatestRepair() throws IOException {
        for (String content : List.of("first", "second")) {
            writeFiles(content);
            fake.nowMillis += 60_000;
            Repair repair = start();
            repair.report("damage");
            run(repair, 30);
        }

        assertThat(directory.resolve("member/set-aside/lmdb/data.mdb")).hasContent("second");
        assertThat(directory.resolve("log.set-aside/0.wal")).hasContent("second");
    }

    @Test
    void shouldCompleteAnInterruptedMove() throws IOException {
        files().setAside();
        Files.createDirectories(directory.resolve("member/lmdb"));

        files().setAside();

        assertThat(directory.resolve("member/set-aside/lmdb/data.mdb")).hasContent("old");
    }

    @Test
    void shouldEndWithItsFilesInPlaceAfterARemovalByAnOperator() throws IOException {
        fake.cluster.remove(3);
        Repair repair = start();
        repair.report("damage");

        run(repair, 10);

        assertThat(repair.isAsking()).isFalse();
        assertThat(repair.refusal()).contains("no member has the peer URLs");
        assertThat(directory.resolve("log/0.wal")).hasContent("old");
    }

    @Test
    void shouldNotBeginInTheLastMemberOfACluster() throws IOException {
        Member self = new Member(3, urls(3), false, "m3", List.of());
        files().save(new RepairRecord(Step.NONE, "", new MemberIdentity(FakeCluster.ID, 3), List.of(self)));

        assertThat(start().report("damage")).isFalse();
        assertThat(start().isAsking()).isFalse();
    }

    @Test
    void shouldReadOrIgnoreEveryDamagedRecord() throws IOException {
        RepairRecord record = new RepairRecord(
                Step.ASKING,
                "a \"reason\"",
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
