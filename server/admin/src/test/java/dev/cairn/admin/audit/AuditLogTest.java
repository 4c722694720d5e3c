package dev.cairn.admin.audit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.cairn.config.AuditSettings;
import dev.cairn.config.ConfigException;
import dev.cairn.member.request.Revocation;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.telemetry.metrics.Metrics;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import java.util.zip.GZIPOutputStream;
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
    private final Path member;

    AuditLogTest(@TempDir Path directory) throws IOException {
        member = directory;
        file = Files.createDirectory(directory.resolve("audit")).resolve("calls (1).log");
    }

    private AuditLog open(boolean sync, long bytesMax) throws IOException {
        return new AuditLog(
                new AuditSettings(true, file, List.of(), sync, bytesMax, 2),
                member,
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

    private Path sibling(String suffix) {
        return file.resolveSibling(file.getFileName() + suffix);
    }

    @Test
    void shouldFollowAFileThatLogrotateMovesAndCompresses() throws IOException {
        try (AuditLog audit = open(true, Long.MAX_VALUE)) {
            add(audit, "a").join();
            try (OutputStream out = new GZIPOutputStream(Files.newOutputStream(sibling(".2.gz")))) {
                Files.copy(file, out);
            }
            Files.delete(file);
            add(audit, "b").join();
            Files.move(file, sibling(".1"));
            Files.createFile(file);
            add(audit, "c").join();
        }
        Files.move(file, sibling("-20260102"));
        write(1, Long.MAX_VALUE);

        assertThat(Files.readString(file)).startsWith("{\"seq\":4,").hasLineCount(1);
        assertThat(AuditVerifier.verify(file, null))
                .extracting(AuditVerifier.Result::first, AuditVerifier.Result::last)
                .containsExactly(1L, 4L);
        Path elsewhere = Files.move(sibling(".1"), member.resolve("old"));
        assertThatThrownBy(() -> AuditVerifier.verify(file, null)).hasMessageContaining("found seq 3 instead of 2");
        assertThat(AuditVerifier.verify(file, List.of(elsewhere), 0, null).last())
                .isEqualTo(4);
    }

    @Test
    void shouldNotCallAnEmptyOrDeletedChainIntact() throws IOException {
        write(2, Long.MAX_VALUE);
        Files.writeString(file, "");
        assertThatThrownBy(() -> AuditVerifier.verify(file, null)).hasMessageContaining("has no lines");

        write(1, Long.MAX_VALUE);

        assertThatThrownBy(() -> AuditVerifier.verify(file, null)).hasMessageContaining("found seq 3 instead of 1");
        assertThat(AuditVerifier.verify(file, List.of(), 3, null).first()).isEqualTo(3);
    }

    @Test
    void shouldShowLinesThatWereCutOffWhileTheMemberWasDown() throws IOException {
        write(3, Long.MAX_VALUE);
        Files.write(file, Files.readAllLines(file).subList(0, 1));
        write(2, Long.MAX_VALUE);
        Files.writeString(file, Files.readString(file).replace("/key%0A1", "/other"));

        assertThatThrownBy(() -> AuditVerifier.verify(file, null))
                .hasMessageContainingAll(":2: found seq 4 instead of 2", ":3: wrong hash");
    }

    @Test
    void shouldNotCallARestartedChainIntact() throws IOException {
        write(2, Long.MAX_VALUE);
        Files.move(file, sibling(".1"));
        Files.delete(member.resolve("audit-head"));
        write(1, Long.MAX_VALUE);

        assertThatThrownBy(() -> AuditVerifier.verify(file, null)).hasMessageContaining("started again");
    }

    private static AuditRecord refusal(String address) {
        KeyRange wide = KeyRange.ofPrefix(ByteString.copyFromUtf8("\1".repeat(5000)));
        List<AuditRecord.Keys> keys = Collections.nCopies(256, new AuditRecord.Keys("delete", wide));
        return AuditRecord.of(
                new AuditRecord.Client("", "", address, "grpc"),
                new AuditRecord.Action(AuditSettings.Kind.WRITE, "Txn", keys, "\1".repeat(5000), 0),
                "PERMISSION_DENIED");
    }

    @Test
    void shouldCountAFloodOfRefusalsWithoutHidingThoseOfOthers() throws IOException {
        try (AuditLog audit = open(false, Long.MAX_VALUE)) {
            for (int port = 0; port < 1000; port++) {
                audit.addRefused(refusal("127.0.0.1:" + port), () -> {});
            }
            audit.addRefused(refusal("127.0.0.2:1"), () -> {});
            audit.countRefusals();
            for (int port = 0; port < 5; port++) {
                audit.addRefused(refusal("127.0.0.1:" + port), () -> {});
            }
        }

        assertThat(Files.readAllLines(file))
                .hasSize(RefusalLimit.BURST_LINES + 4)
                .allMatch(line -> line.length() < 2500);
        assertThat(Files.readString(file)).contains("127.0.0.2:1", "\"970 calls\"", "\"4 calls\"", "\"more_keys\":254");
        assertThat(metrics.cairn.auditRefusalsCounted.value()).isEqualTo(974);
    }

    @Test
    void shouldBoundTheRefusalsOfManyHosts() {
        RefusalLimit limit = new RefusalLimit();

        assertThat(IntStream.range(0, 5000)
                        .filter(host -> limit.admits(refusal(host + ":1").client())))
                .hasSize(RefusalLimit.SOURCES_MAX + RefusalLimit.BURST_LINES);
    }

    @Test
    void shouldNameEveryKeyOfALargeLease() throws IOException {
        List<ByteString> keys = IntStream.range(0, 600)
                .mapToObj(i -> ByteString.copyFromUtf8("/key/" + i + "."))
                .toList();
        try (AuditLog audit = open(false, Long.MAX_VALUE)) {
            audit.leaseExpired(new Revocation(7, keys, 9));
        }

        assertThat(Files.readString(file))
                .hasLineCount(3)
                .contains(keys.stream().map(ByteString::toStringUtf8).toList());
    }

    @Test
    void shouldEscapeControlAndDirectionCharactersInAllTexts() throws IOException {
        String name = "é\u202e\u009b\u007f\u001b%";
        try (AuditLog audit = open(false, Long.MAX_VALUE)) {
            audit.add(AuditRecord.of(
                    new AuditRecord.Client(name, name, "", "grpc"),
                    new AuditRecord.Action(AuditSettings.Kind.ADMIN, "UserAdd", List.of(), name, 0),
                    name));
        }

        assertThat(Files.readString(file).split("é%E2%80%AE%C2%9B%7F%1B%25")).hasSize(5);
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
    void shouldLoseNoCallWhileItsFileFails() throws IOException {
        List<CompletableFuture<Void>> responses = new ArrayList<>();
        try (AuditLog audit = open(false, Long.MAX_VALUE)) {
            Path away =
                    Files.move(file.resolveSibling(""), file.resolveSibling("").resolveSibling("away"));
            responses.add(add(audit, "a"));
            await().until(() -> metrics.cairn.auditFailing.value() == 1);
            assertThat(responses.get(0)).isDone();
            assertThat(audit.isBlocked()).as("while there is room").isFalse();

            for (int i = 0; i < 10; i++) {
                responses.add(add(audit, "k".repeat(1 << 20)));
            }
            assertThat(audit.isBlocked()).isTrue();
            assertThat(responses.get(10)).isNotDone();
            Files.move(away, file.resolveSibling(""));

            responses.forEach(CompletableFuture::join);
            assertThat(audit.isBlocked()).isFalse();
        }
        assertThat(metrics.cairn.auditDropped.value()).isZero();
        assertThat(AuditVerifier.verify(file, null).last()).isEqualTo(11);
    }

    @Test
    void shouldReportWhatItDropsWhileTheDiskStands() throws IOException {
        ExecutorService writer = Executors.newSingleThreadExecutor();
        CompletableFuture<Void> disk = new CompletableFuture<>();
        writer.execute(disk::join);
        try (AuditLog audit = new AuditLog(
                new AuditSettings(true, file, List.of(), false, Long.MAX_VALUE, 0), member, metrics.cairn, writer)) {
            for (int i = 0; i < 100; i++) {
                // No response waits for this record, so nothing can be refused in its place.
                audit.add(call("", AuditSettings.Kind.WRITE, "k".repeat(1 << 20)));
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
        "a b, READ, /secrets/x, false",
        "ada, READ, /_cairn/v2/keys/secrets/x, true",
        "ada, WRITE, /v2/keys/leases/x, true"
    })
    void shouldFollowTheFirstRuleThatMatches(String user, AuditSettings.Kind kind, String prefix, boolean recorded)
            throws ConfigException {
        List<AuditSettings.Rule> rules = List.of(
                AuditSettings.Rule.parse("skip user=a%20b"),
                AuditSettings.Rule.parse(" skip  prefix=/leases/"),
                AuditSettings.Rule.parse("record kind=read prefix=/secrets/"));
        AuditRecord call = call(user, kind, prefix);

        assertThat(new AuditRules(new AuditSettings(true, null, rules, false, 1, 0)).records(call))
                .isEqualTo(recorded);
    }
}
