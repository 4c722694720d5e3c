package dev.cairn.member.guard;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.config.CommandLine;
import dev.cairn.config.Outcome;
import dev.cairn.config.ServerConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Goal: only a setting that the member has really seen turned off acts a second time. */
class ForceRearmingTest {
    @TempDir
    Path directory;

    private ForceMarker marker;
    private ForceRearming rearming;

    @BeforeEach
    void startForced() throws IOException {
        Path file = write("true");
        Outcome outcome = CommandLine.read(List.of(), Map.of("ETCD_CONFIG_FILE", file.toString()));
        ServerConfig config = ((Outcome.Start) outcome).config();
        marker = new ForceMarker(config, directory);
        marker.record();
        rearming = new ForceRearming(config, directory);
    }

    private Path write(String force) throws IOException {
        return Files.writeString(
                directory.resolve("etcd.yml"),
                "name: m1\ndata-dir: " + directory + "\nlisten-peer-urls: http://127.0.0.1:1\nforce-new-cluster: "
                        + force);
    }

    private void check(int times) {
        IntStream.range(0, times).forEach(_ -> rearming.run());
    }

    @Test
    void shouldActAgainAfterItWasOff() throws IOException {
        write("false");
        check(2);
        write("true");
        check(2);
        assertThat(marker.isDue()).isTrue();
    }

    @Test
    void shouldNotTakeARewrittenFileForThat() throws IOException {
        for (String halfWritten : List.of("", "name: m1", "name: m1\ndata-dir: " + directory, "name: [")) {
            Files.writeString(directory.resolve("etcd.yml"), halfWritten);
            check(3);
        }
        write("false");
        check(1);
        write("true");
        check(3);
        assertThat(marker.isDue()).isFalse();
    }
}
