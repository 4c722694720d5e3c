package dev.cairn.member.audit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.cairn.config.AuditSettings;
import dev.cairn.config.ConfigException;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.telemetry.metrics.Metrics;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
class AuditLogTest {
    private final Metrics metrics = new Metrics();
    private final Path file;

    AuditLogTest(@TempDir Path directory) throws IOException {
        file = Files.createDirectory(directory.resolve("audit")).resolve("calls (1).log");
    }

    private AuditLog open(boolean sync, long bytesMax) throws IOException {
        return new AuditLog(
                new AuditSettings(true, file, List.of(), sync, bytesMax, 2),
                metrics.cairn,
                Executors.newSingleThreadExecutor());
    }

    private static AuditRecord call(String user, AuditSettings.Kind kind, String prefix) {
        var keys = new AuditRecord.Keys(
                kind == AuditSettings.Kind.READ ? "get" : "delete", KeyRange.ofPrefix(ByteString.copyFromUtf8(prefix)));
        return new AuditRecord(
                0,
                new AuditRecord.Client(user, "", "", "grpc"),
                new AuditRecord.Action(kind, "Txn", List.of(keys), "", 0),
                "OK",
                2,
                true);
    }

    private static CompletableFuture<Void> add(AuditLog audit, String key) {
        CompletableFuture<Void> responded = new CompletableFuture<>();
        audit.add(call("a\"\n\u2028é", AuditSettings.Kind.WRITE, key), () -> responded.complete(null));
        return responded;
    }

    private void write(int lines, long bytesMax) throws IOException {
        try (AuditLog audit = open(true, bytesMax)) {
            for (int i = 0; i < lines; i++) {
                add(audit, "/key\n" + i).join();
            }
        }
    }

    @Test
    void shouldContinueTheChainAfterRotationAndATornLine() throws IOException {
        write(20, 1000);
        Files.writeString(file, "{\"seq\":21,\"ti", StandardOpenOption.APPEND);
        write(3, 1000);

        assertThat(AuditVerifier.verify(file, null).last()).isEqualTo(23);
        assertThat(AuditFile.rotated(file)).hasSize(2);
        Files.delete(AuditFile.rotated(file).lastEntry().getValue());
        assertThatThrownBy(() -> AuditVerifier.verify(file, null)).hasMessageContaining("missing");
    }

    @Test
    void shouldContinueAFileOfTheFirstFormat() throws IOException {
        Files.writeString(file, """
                {"seq":1,"time":"2026-12-25T05:00:00Z","via":"grpc","kind":"admin","call":"Defragment","outcome":"OK",\
                "hash":"2b087b0b097d3252db5bf14c080f420bb5b4f47d268dd570b8b141f6128d5073"}
                """);
        write(1, 1000);

        assertThat(AuditVerifier.verify(file, null).last()).isEqualTo(2);
    }

    @Test
    void shouldContinueInAFileThatWasEmptied() throws IOException {
        try (AuditLog audit = open(true, 1000)) {
            add(audit, "a").join();
            Files.writeString(file, "");
            add(audit, "b").join();
        }

        assertThat(Files.readString(file)).startsWith("{\"seq\":2,");
    }

    @Test
    void shouldFindEveryRemovedLineAndEveryChangedByte() throws IOException {
        write(3, Long.MAX_VALUE);
        String hash = AuditVerifier.verify(file, null).hash();
        List<String> lines = Files.readAllLines(file);
        byte[] intact = Files.readAllBytes(file);
        for (String removed : lines) {
            Files.write(
                    file, lines.stream().filter(line -> !line.equals(removed)).toList());
            assertThatThrownBy(() -> AuditVerifier.verify(file, hash)).isInstanceOf(IOException.class);
        }
        for (int at = 0; at < intact.length - 1; at++) {
            byte[] changed = intact.clone();
            changed[at] ^= 1;
            Files.write(file, changed);
            assertThatThrownBy(() -> AuditVerifier.verify(file, null), "byte %s", at)
                    .hasMessageContaining(file + ":");
        }

        Files.writeString(file, "\uFEFF" + String.join("\r\n", lines));
        assertThat(AuditVerifier.verify(file, hash).last()).isEqualTo(3);
    }

    @ParameterizedTest
    @ValueSource(strings = {"notes", "notes\n", "notes\n{"})
    void shouldLeaveAForeignFileAlone(String content) throws IOException {
        Files.writeString(file, content);

        assertThatThrownBy(() -> open(false, 1000)).hasMessageContaining("move it away");
        assertThat(Files.readString(file)).isEqualTo(content);
    }

    @Test
    void shouldHoldResponsesWhileASynchronousAuditFails() throws IOException {
        try (AuditLog audit = open(true, 1)) {
            add(audit, "a").join();
            Path away =
                    Files.move(file.resolveSibling(""), file.resolveSibling("").resolveSibling("away"));

            CompletableFuture<Void> held = add(audit, "b");
            await().until(audit::isBlocked);
            assertThat(held).isNotDone();
            Files.move(away, file.resolveSibling(""));

            held.join();
            assertThat(audit.isBlocked()).isFalse();
        }
        assertThat(AuditVerifier.verify(file, null).last()).isEqualTo(2);
    }

    @Test
    void shouldReportWhatItDropsWhileTheDiskStands() throws IOException {
        ExecutorService writer = Executors.newSingleThreadExecutor();
        CompletableFuture<Void> disk = new CompletableFuture<>();
        writer.execute(disk::join);
        try (AuditLog audit = new AuditLog(
                new AuditSettings(true, file, List.of(), false, Long.MAX_VALUE, 0), metrics.cairn, writer)) {
            for (int i = 0; i < 100; i++) {
                assertThat(add(audit, "k".repeat(1 << 20))).isDone();
            }
            disk.complete(null);
        }

        assertThat(metrics.cairn.auditDropped.value()).isEqualTo(92);
        assertThat(AuditVerifier.verify(file, null).gaps()).isEqualTo(1);
        assertThat(Files.readString(file)).contains("92 calls");
    }

    @ParameterizedTest
    @CsvSource({
        "ada, WRITE, /a/, true",
        "ada, READ, /a/, false",
        "ada, WRITE, /leases/x, false",
        "ada, WRITE, /lea, true",
        "ada, READ, /secrets/x, true",
        "ada, READ, /, true",
        "a b, READ, /secrets/x, false"
    })
    void shouldFollowTheFirstRuleThatMatches(String user, AuditSettings.Kind kind, String prefix, boolean recorded)
            throws ConfigException {
        List<AuditSettings.Rule> rules = List.of(
                AuditSettings.Rule.parse("skip user=a%20b"),
                AuditSettings.Rule.parse(" skip  prefix=/leases/"),
                AuditSettings.Rule.parse("record kind=read prefix=/secrets/"));
        AuditRecord call = call(user, kind, prefix);

        assertThat(new AuditRules(new AuditSettings(true, null, rules, false, 1, 0))
                        .records(call.client(), call.action()))
                .isEqualTo(recorded);
    }
}
