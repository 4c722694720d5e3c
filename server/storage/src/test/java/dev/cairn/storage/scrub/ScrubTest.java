package dev.cairn.storage.scrub;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.cairn.member.stop.StopException;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.telemetry.metrics.Metrics;
import dev.cairn.telemetry.metrics.ScrubMetrics;
import dev.cairn.wal.WalListener;
import dev.cairn.wal.WalMetadata;
import dev.cairn.wal.WalOptions;
import dev.cairn.wal.WalWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The schedule of the scrub and of the check of pages, on a virtual clock. The file of the store has no intact page.
 */
class ScrubTest {
    private static final Duration DAY = Duration.ofDays(1);

    @TempDir
    Path member;

    private final ScrubMetrics metrics = new Metrics().scrub;
    private final MvccStore store = MvccStore.open(StoreOptions.of(new MemoryBackend.Disk()));
    private WalWriter wal;
    private LastRun lastRun;
    private long now;

    @BeforeEach
    void createFiles() throws IOException {
        WalOptions small = WalOptions.of(Runnable::run, WalListener.NONE).withSegmentBytes(4096);
        wal = WalWriter.create(member.resolve("wal"), new WalMetadata(1, 1), small);
        lastRun = new LastRun(member, member.resolve("wal"));
        Files.write(Files.createDirectory(member.resolve("lmdb")).resolve("data.mdb"), new byte[8192]);
    }

    @AfterEach
    void closeFiles() throws IOException {
        store.close();
        wal.close();
    }

    @Test
    void shouldPassSoonAfterTheStartAndThenAtIntervals() throws Exception {
        Scrub scrub = start(DAY);
        run(scrub, Duration.ofMinutes(9));
        assertThat(metrics.logBytes.value()).isZero();
        run(scrub, Duration.ofHours(49));
        assertThat(metrics.passes.value()).isEqualTo(3);
        assertThat(metrics.storeBytes.value()).isPositive();
    }

    @Test
    void shouldNotReadWithoutAnInterval() throws Exception {
        start(Duration.ZERO);
        run(start(Duration.ZERO), DAY);
        assertThat(metrics.logBytes.value()).isZero();
    }

    @Test
    void shouldReportDamageAndGoOn() throws Exception {
        Files.writeString(member.resolve("wal/0000000000000000-0000000000000000.wal"), "not a log segment");
        Scrub scrub = start(DAY);
        run(scrub, Duration.ofMinutes(11));
        assertThat(metrics.damaged.value()).isOne();
        assertThat(scrub.damage()).contains("is damaged at offset 0");
        assertThat(scrub.copyRefusal()).contains("damaged");
    }

    @Test
    void shouldVerifyTheFilesAtOnceForEachCopyAlsoWithoutAnInterval() throws Exception {
        Files.delete(member.resolve("lmdb/data.mdb"));
        Scrub scrub = start(Duration.ZERO);
        assertThat(scrub.copyRefusal()).contains("verifying");
        scrub.doWork(now);
        run(scrub, Duration.ofSeconds(1));
        assertThat(scrub.copyRefusal()).isNull();

        Files.writeString(member.resolve("wal/0000000000000000-0000000000000000.wal"), "not a log segment");
        run(scrub, Duration.ofMinutes(1));
        assertThat(scrub.copyRefusal()).contains("verifying");
        scrub.doWork(now);
        assertThat(scrub.copyRefusal()).contains("damaged");
    }

    @Test
    void shouldCheckThePagesForACopyBeforeLmdbReadsThem() throws Exception {
        Scrub scrub = start(DAY);
        assertThat(scrub.copyRefusal()).contains("verifying");
        scrub.doWork(now);
        assertThat(scrub.copyRefusal()).contains("damaged");

        run(scrub, Duration.ofHours(25));
        assertThat(scrub.damage()).contains("page 0 is no meta page");
        assertThat(metrics.storeBytes.value()).isZero();
    }

    @Test
    void shouldFindNoDamagedPageBesideAWriter() throws Exception {
        Files.delete(member.resolve("lmdb/data.mdb"));
        try (MvccStore live = MvccStore.open(StoreOptions.lmdb(member.resolve("lmdb"), 0))) {
            Scrub scrub = new Scrub(Duration.ZERO, wal, live, lastRun, () -> {}, metrics, () -> now);
            CompletableFuture<Void> writer = CompletableFuture.runAsync(() -> write(live));
            do {
                now += DAY.toNanos();
                assertThat(scrub.copyRefusal()).contains("verifying");
                scrub.doWork(now);
                run(scrub, Duration.ofSeconds(1));
                assertThat(scrub.copyRefusal()).isNull();
            } while (!writer.isDone());
            writer.get();
        }
    }

    private static void write(MvccStore live) {
        try {
            for (int i = 1; i <= 200; i++) {
                live.put(PutRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8("key" + i % 50))
                        .setValue(ByteString.copyFromUtf8("value".repeat(i)))
                        .build());
                live.applied(i, 2);
                // Commits.
                live.hashKv(0);
            }
        } catch (KvException e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void shouldCheckThePagesAfterTwoAbruptEnds() throws Exception {
        start(DAY);
        start(DAY).onStop();
        run(start(DAY), Duration.ofSeconds(5));
        assertThat(metrics.passes.value()).isOne();
        for (int i = 0; i < 2; i++) {
            assertThatThrownBy(() -> start(DAY)).hasMessageContaining("is damaged: page 0 is no meta page");
        }
    }

    @Test
    void shouldNotCheckThePagesAfterStopsOrOccasionalCrashes() throws Exception {
        for (int i = 0; i < 3; i++) {
            start(DAY).onStop();
        }
        for (int i = 0; i < 4; i++) {
            run(start(DAY), Duration.ofSeconds(62));
        }
        assertThat(metrics.passes.value()).isEqualTo(3);
    }

    @Test
    void shouldTakeAMissingHalfForDamageOnlyWhereItWasBefore() throws Exception {
        assertThat(lastRun.missing("no log")).isNotInstanceOf(StopException.class);
        start(DAY).onStop();
        LastRun mistyped = new LastRun(member, member.resolveSibling("elsewhere"));
        mistyped.begin();
        assertThat(mistyped.missing("no log"))
                .isNotInstanceOf(StopException.class)
                .hasMessageContaining("--wal-dir");
        assertThat(lastRun.missing("no log")).isInstanceOf(StopException.class);
    }

    private Scrub start(Duration interval) throws IOException, StopException {
        lastRun.begin();
        return new Scrub(interval, wal, store, lastRun, () -> {}, metrics, () -> now);
    }

    private void run(Scrub scrub, Duration duration) {
        long end = now + duration.toNanos();
        while (scrub.nextDeadlineNanos() <= end) {
            now = scrub.nextDeadlineNanos();
            scrub.doWork(now);
        }
        now = end;
    }
}
