package dev.cairn.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cairn.raft.message.ConfState;
import dev.cairn.raft.message.SnapshotMetadata;
import java.io.IOException;
import java.nio.file.Files;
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

    @Test
    void shouldAcceptAGapAtTheBeginningOnlyIfItsSnapshotFollows() throws IOException {
        SnapshotMetadata before = new SnapshotMetadata(ConfState.EMPTY, 10, 1);
        Path intact = logFromEntry11("intact", before);
        Path damaged = logFromEntry11("damaged", new SnapshotMetadata(ConfState.EMPTY, 11, 1));

        assertThat(WalReader.newestSnapshot(intact)).contains(before);
        assertThat(Logs.read(intact, 10, 1).entries()).hasSize(1);
        assertThatThrownBy(() -> WalReader.newestSnapshot(damaged)).hasMessageContaining("entry 11 follows entry 0");
    }

    private Path logFromEntry11(String name, SnapshotMetadata recorded) throws IOException {
        Path log = Files.createDirectory(directory.resolve(name));
        Path file = log.resolve("0000000000000000-0000000000000000.wal");
        // The writer refuses this order of records.
        try (SegmentFile segment = SegmentFile.create(WalFiles.REAL, file, 4096)) {
            WalAppender appender = new WalAppender(segment, 0, new ChainedCrc(), 4096, WalListener.NONE);
            appender.start(segment);
            appender.metadata(Logs.METADATA);
            appender.snapshot(SnapFormat.encodeRecord(SnapshotMetadata.EMPTY));
            appender.entry(Logs.entry(1, 11, "a"));
            appender.state(Logs.state(1, 11));
            appender.snapshot(SnapFormat.encodeRecord(recorded));
            appender.flush();
        }
        return log;
    }
}
