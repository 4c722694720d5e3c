package dev.cairn.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cairn.raft.message.ConfState;
import dev.cairn.raft.message.SnapshotMetadata;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class WalGapTest {
    @TempDir
    Path directory;

    /** A snapshot from a leader leaves a gap between records whose checksums are all correct. */
    @Test
    void shouldRefuseToReadAcrossAGapBetweenEntries() throws IOException {
        Path log = directory.resolve("wal");
        try (WalWriter writer = WalWriter.create(log, Logs.METADATA, Logs.SMALL)) {
            writer.append(List.of(Logs.entry(1, 1, "a")), Logs.state(1, 1));
            writer.sync();
            writer.saveSnapshot(new SnapshotMetadata(ConfState.EMPTY, 10, 1));
            writer.append(List.of(Logs.entry(1, 11, "b")), Logs.state(1, 11));
            writer.sync();
        }
        assertThat(Logs.read(log, 10, 1).entries()).hasSize(1);
        assertThatThrownBy(() -> Logs.read(log, 0, 0))
                .isInstanceOf(WalException.class)
                .hasMessageContaining("entry 11 follows entry 1");
    }
}
