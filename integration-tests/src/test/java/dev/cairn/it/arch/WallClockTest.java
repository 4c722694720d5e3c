package dev.cairn.it.arch;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * The wall clock may step, so durations and deadlines use {@code System.nanoTime} or {@code NanoClock}. Only classes
 * that need a date may read it.
 */
@Tag("smoke")
@Timeout(120)
class WallClockTest {
    /** Methods that read the wall clock or wait for it, including this project's own ways to pass it on. */
    private static final Pattern WALL_CLOCK = Pattern.compile(String.join(
            "|",
            "java.lang.System.currentTimeMillis\\(.*",
            "java.time.[\\w.]+.(now|dateNow)\\(.*",
            "java.time.(Clock|InstantSource).(instant|millis)\\(.*",
            "java.util.(Date|GregorianCalendar).<init>\\(\\)",
            "java.util.(Calendar.getInstance|Timer\\.).*",
            "java.util.concurrent.locks.\\w+.(parkUntil|awaitUntil)\\(.*",
            "ch.qos.logback.[\\w.]+.(getTimeStamp|getInstant)\\(.*",
            "dev.cairn.[\\w.$]+.(wallClockMillis|wallNanos)\\(.*"));

    /** The classes that need a date, by what they need it for. */
    private static final Map<String, List<String>> DATES = Map.of(
            "the time by which a person names a revision",
            List.of("StateMachine", "PastOptions", "UndoCommand"),
            "the time of a log line, an audit record, a span or a metric",
            List.of(
                    "LineEncoder",
                    "OutputAppender",
                    "RequestStatsLog",
                    "CallTrace",
                    "StorageMeter",
                    "AuditRecord",
                    "CallAudit",
                    "AuditedRequest",
                    "MemberV3Store"),
            "a date in a response, and its comparison with that of a peer",
            List.of("HttpExchanges", "RaftHttpHandler", "PeerHandlers", "Prober", "StatsHandlers"),
            "the name or the age of a file that outlives the process",
            List.of(
                    "FullBackup",
                    "RevisionArchive",
                    "Recorder",
                    "BucketGaps",
                    "FullBackups",
                    "FullUploads",
                    "SegmentUploads",
                    "UploadedState",
                    "ForcedBootstrap",
                    "RotatingFile",
                    "RotatedFiles",
                    "FileExchange",
                    "FileStamps"),
            "the date of a restore, and the age of a backup",
            List.of(
                    "PointOptions",
                    "SnapshotRestoreCommand",
                    "BackupCommand",
                    "BackupVerifyCommand",
                    "PointSource",
                    "RestoreLosses",
                    "BackupComparison",
                    "MemberCore",
                    "Seeding",
                    "RecoverCommand",
                    "NodeSettings"),
            "the validity of a certificate or a token",
            List.of("ParsedCertificate", "SelfSignedCertificate", "ServerTls", "JwtTokenProvider"),
            "the expiration of v2 keys, which is a date in that API",
            List.of("SystemClocks", "ExpiredDirectorySweep", "KeysApi", "WaitRequest", "WriteRequest"),
            "events that are compared between members",
            List.of("SelfObserver", "MetricSamples", "Replacements", "RepairRules"),
            "a number that differs between starts",
            List.of("ServerEnvironment", "Replication", "Reconfiguration"));

    @Test
    void shouldReadTheWallClockOnlyForDates() {
        Set<String> allowed = DATES.values().stream().flatMap(List::stream).collect(Collectors.toSet());
        Map<String, String> readers = new TreeMap<>();
        for (JavaClass type : ModuleBordersTest.CLASSES) {
            for (JavaAccess<?> access : type.getAccessesFromSelf()) {
                if (WALL_CLOCK.matcher(access.getTarget().getFullName()).matches()) {
                    readers.put(type.getName().replaceAll(".*\\.|\\$.*", ""), access.getDescription());
                }
            }
        }
        assertThat(readers)
                .as("a call, a call through a clock, and a method reference")
                .containsKeys("AuditRecord", "FullBackup", "Replacements");

        readers.keySet().removeAll(allowed);
        assertThat(readers)
                .as("measure durations with the monotonic clock; list a class here only if it needs a date")
                .isEmpty();
    }
}
