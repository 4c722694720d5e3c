package dev.cairn.member.stop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.cairn.mvcc.DamagedStoreException;
import dev.cairn.mvcc.StoreFailedException;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.BackendException;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.wal.WalListener;
import dev.cairn.wal.WalMetadata;
import dev.cairn.wal.WalOptions;
import dev.cairn.wal.WalReader;
import dev.cairn.wal.WalWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StopReasonTest {
    private static final WalOptions SMALL =
            WalOptions.of(Runnable::run, WalListener.NONE).withSegmentBytes(4096);

    @TempDir
    Path directory;

    @Test
    void shouldFindDamageAmongTheCauses() throws IOException {
        Files.write(directory.resolve("data.mdb"), new byte[16384]);
        Files.writeString(directory.resolve("0000000000000000-0000000000000000.wal"), "not a log segment");
        for (Throwable cause : List.of(
                new DamagedStoreException("a record"),
                new StopException(new StopReason.Checksum("a gap")),
                catchThrowable(() -> MvccStore.open(StoreOptions.lmdb(directory, 0))),
                catchThrowable(() -> WalReader.validSnapshots(directory)))) {
            Throwable failure = new StartException("failed", new StoreFailedException(cause));
            assertThat(StopReason.of(failure))
                    .as(cause.toString())
                    .isInstanceOfSatisfying(
                            StopReason.BadFiles.class,
                            files -> assertThat(files.damage()).doesNotContain("docs/"));
            assertThat(StopReason.of(failure).runbook()).isEqualTo(Runbook.DAMAGED_MEMBER);
        }
    }

    @Test
    void shouldSeeNoDamageInOtherFailures() throws IOException {
        Path log = directory.resolve("wal");
        try (WalWriter wal = WalWriter.create(log, new WalMetadata(1, 1), SMALL)) {
            assertThat(wal.lastIndex()).isZero();
            for (Throwable failure : List.of(
                    catchThrowable(() -> WalReader.openForAppend(log, 0, 0)),
                    new StoreFailedException(new BackendException("cannot commit: Input/output error", null)),
                    new BackendException("the store has format 9", null),
                    new StartException("membership: too many learner members in cluster"),
                    new OutOfMemoryError())) {
                assertThat(StopReason.of(failure).mayBeRepaired())
                        .as(failure.toString())
                        .isFalse();
                assertThat(StopReason.of(failure).runbook()).isEqualTo(Runbook.MEMBER_DOWN);
            }
        }
        assertThat(StopReason.of(new StartException("failed", new IOException("No space left on device")))
                        .runbook())
                .isEqualTo(Runbook.FULL_DISK);
    }
}
