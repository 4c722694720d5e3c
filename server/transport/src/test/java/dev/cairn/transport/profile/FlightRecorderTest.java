package dev.cairn.transport.profile;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class FlightRecorderTest {
    @Test
    void shouldRecordNeitherVariablesNorPropertiesNorCommandLines() throws Exception {
        FlightRecorder.Session session = new FlightRecorder(Runnable::run).record("profile", Duration.ZERO);
        Path file = Objects.requireNonNull(session).file().get();
        try {
            Set<String> kinds = RecordingFile.readAllEvents(file).stream()
                    .map(event -> event.getEventType().getName())
                    .collect(Collectors.toSet());
            assertThat(kinds)
                    .contains("jdk.CPUInformation")
                    .doesNotContain(
                            "jdk.InitialEnvironmentVariable",
                            "jdk.InitialSystemProperty",
                            "jdk.JVMInformation",
                            "jdk.SystemProcess");
        } finally {
            Files.delete(file);
        }
    }
}
