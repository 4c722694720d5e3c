package dev.cairn.schedules;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.admin.audit.AuditLog;
import dev.cairn.admin.audit.AuditRecord;
import dev.cairn.admin.audit.AuditVerifier;
import dev.cairn.config.AuditSettings;
import dev.cairn.telemetry.metrics.CairnMetrics;
import dev.cairn.telemetry.metrics.Metrics;
import dev.cairn.virtual.MemoryDisk;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Calls are recorded on several threads. Each gets its line and then its response, as with {@code --audit-sync}. */
final class AuditScenario {
    private static final CairnMetrics METRICS = new Metrics().cairn;
    private static final List<String> USERS = List.of("a", "b", "c");

    private final Schedule schedule;

    AuditScenario(Schedule schedule) {
        this.schedule = schedule;
    }

    void run() throws Exception {
        Path file = Files.createDirectory(new MemoryDisk().fileSystem().getPath("/audit"))
                .resolve("calls");
        AuditSettings settings = new AuditSettings(true, file, List.of(), true, 1 << 20, 2);
        List<String> responses = new ArrayList<>();
        try (AuditLog audit = new AuditLog(settings, file.resolveSibling(""), METRICS, schedule.newLoop("audit"))) {
            for (String user : USERS) {
                AuditRecord record = new AuditRecord(
                        0,
                        new AuditRecord.Client(user, "", "", "grpc"),
                        new AuditRecord.Action(AuditSettings.Kind.ADMIN, "Defragment", List.of(), "", 0),
                        "OK",
                        0,
                        false);
                schedule.start(user, () -> audit.add(record, () -> responses.add(user)));
            }
            schedule.awaitIdle();
            assertThat(responses).as("responses").containsExactlyInAnyOrderElementsOf(USERS);
        }
        assertThat(AuditVerifier.verify(file, null).last()).as("lines").isEqualTo(USERS.size());
    }
}
