package dev.cairn.backup.scrub;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cairn.member.api.DamagedMemberException;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.store.MvccStore;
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
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The schedule of the scrub and of the check of pages, on a virtual clock. The file of the store has no sound page. */
class ScrubTest {
    private static final Duration DAY = Duration.ofDays(1);

    @TempDir
    Path member;

    private final ScrubMetrics metrics = new Metrics().scrub;
    private final MvccStore store = MvccStore.open(StoreOptions.of(new MemoryBackend.Disk()));
    private WalWriter wal;
    private LastRun lastRun;
    private boolean repairable;
    private long now;

    @BeforeEach
    void createFiles() throws IOException {
        WalOptions small = WalOptions.of(Runnable::run, WalListener.NONE).withSegmentBytes(4096);
        wal = WalWriter.create(member.resolve("wal"), new WalMetadata(1, 1), small);
        lastRun = new LastRun(member, member.resolve("wal"));
        Files.write(member.resolve("data.mdb"), new byte[8192]);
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
    void shouldEndTheMemberOnlyOnceARepairCanFollow() throws Exception {
        Files.writeString(member.resolve("wal/0000000000000000-0000000000000000.wal"), "not a log segment");
        Scrub scrub = start(DAY);
        run(scrub, Duration.ofMinutes(11));
        assertThat(metrics.damaged.value()).isOne();
        repairable = true;
        assertThatThrownBy(() -> run(scrub, Duration.ofSeconds(2)))
                .isInstanceOf(DamagedMemberException.class)
                .hasMessageContaining("is damaged at offset 0");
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
        assertThat(lastRun.missing("no log")).isNotInstanceOf(DamagedMemberException.class);
        start(DAY).onStop();
        LastRun mistyped = new LastRun(member, member.resolveSibling("elsewhere"));
        mistyped.begin(member);
        assertThat(mistyped.missing("no log"))
                .isNotInstanceOf(DamagedMemberException.class)
                .hasMessageContaining("--wal-dir");
        assertThat(lastRun.missing("no log")).isInstanceOf(DamagedMemberException.class);
    }

    private Scrub start(Duration interval) throws IOException, DamagedMemberException {
        lastRun.begin(member);
        return new Scrub(interval, wal, store, lastRun, () -> repairable, metrics, () -> now);
    }

    private void run(Scrub scrub, Duration duration) throws DamagedMemberException {
        long end = now + duration.toNanos();
        while (scrub.nextDeadlineNanos() <= end) {
            now = scrub.nextDeadlineNanos();
            scrub.doWork(now);
        }
        now = end;
    }
}
