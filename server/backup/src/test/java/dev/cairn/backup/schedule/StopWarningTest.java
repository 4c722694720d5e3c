package dev.cairn.backup.schedule;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import dev.cairn.files.Directories;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

/** Goal: a member that stops warns if the destination may lack its last revisions, and only then. */
@Timeout(120)
class StopWarningTest {
    private final MemoryBucket bucket = new MemoryBucket();

    @TempDir
    Path top;

    private TestCluster cluster;

    @BeforeEach
    void open() throws IOException {
        cluster = new TestCluster(top);
        cluster.bucket = bucket;
        cluster.interval = Duration.ofHours(1);
    }

    @ParameterizedTest
    @CsvSource({"true,false", "false,true", "false,false"})
    void shouldNotWarnIfNothingIsMissing(boolean inBucket, boolean shared) throws IOException {
        cluster.bucket = inBucket ? bucket : null;
        cluster.start(2, shared ? "one" : "two");
        startLeaderAndWrite();
        assertThat(warningsAtStop()).isEmpty();
        assertThat(cluster.restoreLatest()).isEqualTo(cluster.revision());
    }

    @Test
    void shouldWarnIfTheBucketFails() throws IOException {
        cluster.start(2, "two");
        startLeaderAndWrite();
        long uploaded = cluster.restoreLatest();
        bucket.failing = request -> true;
        List<String> warnings = warningsAtStop();
        assertThat(warnings)
                .hasSize(2)
                .allSatisfy(warning -> assertThat(warning)
                        .contains(
                                "the bucket may lack the last revisions",
                                " revision=" + cluster.revision(),
                                "unreachable"));
        assertThat(warnings.get(0)).contains("uploaded-revision=" + uploaded);
        assertThat(warnings.get(1)).as("the follower does not know the bucket").doesNotContain("uploaded-revision");
    }

    @Test
    void shouldWarnIfTheBucketHasOnlyFullBackups() throws IOException {
        cluster.archive = false;
        startLeaderAndWrite();
        assertThat(warningsAtStop()).singleElement().asString().contains("--backup-archive is off");
    }

    @ParameterizedTest
    @CsvSource({"true,true", "true,false", "false,true", "false,false"})
    void shouldWarnIfTheVolumeIsMissingOrFull(boolean inBucket, boolean missing) throws IOException {
        cluster.bucket = inBucket ? bucket : null;
        startLeaderAndWrite();
        if (missing) {
            Directories.deleteTree(top.resolve("one"));
        } else {
            cluster.volumeBytes = 0;
        }
        assertThat(warningsAtStop())
                .singleElement()
                .asString()
                .contains((inBucket ? "bucket" : "directory") + " may lack", " revision=" + cluster.revision());
    }

    @Test
    void shouldWarnIfTheLastRevisionsWereCompactedWithoutAWriter() throws IOException {
        cluster.bucket = null;
        cluster.start(2, "one");
        startLeaderAndWrite();
        cluster.stop(1);
        cluster.fixture.put("unarchived", 0);
        cluster.fixture.put("unarchived", 0);
        cluster.fixture.compact();
        assertThat(warningsAtStop()).singleElement().asString().contains("its archive ends at revision 6");
    }

    private void startLeaderAndWrite() throws IOException {
        cluster.start(1, "one");
        cluster.write(Duration.ofSeconds(40));
        cluster.fixture.put("last", 0);
    }

    /** Stops all members. They run on this thread, which tells their messages from those of other tests. */
    private List<String> warningsAtStop() {
        Thread own = Thread.currentThread();
        List<String> warnings = new ArrayList<>();
        AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
            @Override
            protected void append(ILoggingEvent event) {
                if (Thread.currentThread().equals(own)
                        && event.getLevel().equals(Level.WARN)
                        && event.getMessage().startsWith("stopping although")) {
                    warnings.add(event.getMessage()
                            + event.getKeyValuePairs().stream()
                                    .map(pair -> " " + pair.key + "=" + pair.value)
                                    .collect(Collectors.joining()));
                }
            }
        };
        Logger logger = (Logger) LoggerFactory.getLogger("dev.cairn.backup");
        appender.start();
        logger.addAppender(appender);
        try {
            cluster.stop();
        } finally {
            logger.detachAppender(appender);
        }
        return warnings;
    }
}
