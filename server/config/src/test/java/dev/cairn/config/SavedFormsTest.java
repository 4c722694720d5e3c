package dev.cairn.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Goal: configuration as people, editors and container engines save it is read like the clean one, or the error names
 * the file, the position and the problem.
 */
class SavedFormsTest {
    private static final String CLEAN = """
            # the first member
            name: m1
            data-dir: /var/lib/etcd
            listen-client-urls: http://127.0.0.1:2379,http://[::1]:2379
            advertise-client-urls: http://127.0.0.1:2379
            quota-backend-bytes: 8589934592
            heartbeat-interval: 100
            warning-unary-request-duration: 500000000
            pre-vote: true
            auto-compaction-mode: periodic
            auto-compaction-retention: 1h
            log-outputs: [stderr]
            client-transport-security:
              auto-tls: false
              client-cert-auth: false
            """;

    private static final Map<String, String> VARIABLES = Map.of(
            "ETCD_NAME", "m1",
            "ETCD_DATA_DIR", "/var/lib/etcd",
            "ETCD_LISTEN_CLIENT_URLS", "http://127.0.0.1:2379,http://[::1]:2379",
            "ETCD_ADVERTISE_CLIENT_URLS", "http://127.0.0.1:2379",
            "ETCD_QUOTA_BACKEND_BYTES", "8589934592",
            "ETCD_WARNING_UNARY_REQUEST_DURATION", "500ms",
            "ETCD_PRE_VOTE", "true",
            "ETCD_LOG_OUTPUTS", "stderr");

    @TempDir
    Path directory;

    private Outcome read(byte[] file) throws IOException {
        Path path = Files.write(directory.resolve("etcd (copy 2).YML"), file);
        return CommandLine.read(List.of("--config-file=" + path), Map.of());
    }

    private static Map<String, Object> started(Outcome outcome) {
        assertThat(outcome).as("%s", outcome).isInstanceOf(Outcome.Start.class);
        return StartFields.of(((Outcome.Start) outcome).config());
    }

    private static Arguments form(String name, UnaryOperator<String> change) {
        return Arguments.of(name, change, StandardCharsets.UTF_8);
    }

    private static UnaryOperator<String> with(String text, String replacement) {
        return clean -> {
            assertThat(clean).contains(text);
            return clean.replace(text, replacement);
        };
    }

    static Stream<Arguments> files() {
        return Stream.of(
                form("as it is", clean -> clean),
                form("Windows line ends", with("\n", "\r\n")),
                form("old Mac line ends", with("\n", "\r")),
                form("mixed line ends", with("m1\n", "m1\r\n")),
                form("no line end at the end", String::stripTrailing),
                form("byte-order mark", clean -> '\ufeff' + clean),
                Arguments.of("UTF-16", with("first", "f\u00efrst"), StandardCharsets.UTF_16),
                Arguments.of(
                        "UTF-16 of Windows",
                        (UnaryOperator<String>) clean -> '\ufeff' + clean,
                        StandardCharsets.UTF_16LE),
                form("other scripts in a comment", with("first", "\u4fe9\u6751 \ud83d\ude00")),
                form("blank lines", with("m1\n", "m1\n\n   \n")),
                form("blanks at the end of lines", with("\n", "  \n")),
                form("a tab at the end of a line", with("m1\n", "m1\t\n")),
                form("no-break spaces", with(": ", ":\u00a0")),
                form("no-break spaces as indent", with("  auto", "\u00a0 auto")),
                form("comments behind values", with("\n", " # why\n")),
                form("a document marker", clean -> "---\n" + clean + "...\n"),
                form("double quotes", with("m1", "\"m1\"")),
                form("single quotes", with("/var/lib/etcd", "'/var/lib/etcd'")),
                form("a number in quotes", with("8589934592", "\"8589934592\"")),
                form("a number with underscores", with("8589934592", "8_589_934_592")),
                form("a duration as on the command line", with("500000000", "500ms")),
                form("a boolean in quotes", with("true", "'true'")),
                form("a boolean in capitals", with("true", "TRUE")),
                form("a boolean in other words", with("false", "no")),
                form("one text for a list", with("[stderr]", "stderr")),
                form("a list in lines", with("[stderr]", "\n  - stderr")),
                form("keys in capitals", with("name", "NAME")));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("files")
    void shouldReadLikeTheCleanFile(String name, UnaryOperator<String> change, Charset charset) throws IOException {
        Map<String, Object> clean = started(read(CLEAN.getBytes(StandardCharsets.UTF_8)));
        assertThat(clean).containsEntry("name", "m1").containsEntry("data-dir", "/var/lib/etcd");
        assertThat(started(read(change.apply(CLEAN).getBytes(charset)))).isEqualTo(clean);
    }

    static Stream<Arguments> mistakes() {
        return Stream.of(
                Arguments.of(with("  auto-tls", "\tauto-tls"), "line 14: .*Do not use .*TAB.* for indentation.*"),
                Arguments.of(with("# the", "```yaml\n# the"), "line 1: .*'`'.*"),
                Arguments.of(with("name: m1", "name: \"m1"), "line \\d+: .*"),
                Arguments.of(with("/var/lib/etcd", "\u201c/var/lib/etcd\u201d"), "data-dir is in typographic quotes"),
                Arguments.of(with("m1", "\u201em1\u201c"), "name is in typographic quotes"),
                Arguments.of(with("stderr", "\u2018stderr\u2019"), "log-outputs is in typographic quotes"),
                Arguments.of(with("true", "maybe"), ".*string.*pre-vote of type bool"),
                Arguments.of(with("8589934592", "8GB"), ".*string.*quota-backend-bytes of type int64"),
                Arguments.of(with("8589934592", "8,589,934,592"), ".*string.*quota-backend-bytes of type int64"),
                Arguments.of(with("periodic", "Periodic"), ".*auto-compaction-mode.*"));
    }

    @ParameterizedTest(name = "{1}")
    @MethodSource("mistakes")
    void shouldReportFileAndPosition(UnaryOperator<String> mistake, String reason) throws IOException {
        Outcome outcome = read(mistake.apply(CLEAN).getBytes(StandardCharsets.UTF_8));
        assertThat(outcome).isInstanceOf(Outcome.Exit.class);
        List<ConfigNotice> notices = ((Outcome.Exit) outcome).notices();
        Map<String, Object> fields = new HashMap<>();
        notices.get(notices.size() - 1).fields().forEach(field -> fields.put(field.key(), field.value()));
        assertThat(fields)
                .hasEntrySatisfying("path", path -> assertThat((String) path).endsWith("etcd (copy 2).YML"));
        assertThat((String) fields.get("error")).containsPattern(reason);
    }

    @Test
    void shouldNameTheFileOfABadUrl() throws IOException {
        Outcome outcome = read("listen-client-urls: 127.0.0.1:2379\n".getBytes(StandardCharsets.UTF_8));
        assertThat(((Outcome.Exit) outcome).stderr())
                .startsWith("unexpected error setting up listen-client-urls: ")
                .contains("in the configuration file " + directory);
    }

    /**
     * {@code docker --env-file} passes on everything after the equals sign, which other readers of the same file clean
     * up.
     */
    static Stream<Arguments> values() {
        return Stream.of(
                form("Windows line ends", value -> value + '\r'),
                form("blanks around", value -> "  " + value + "\t "),
                form("double quotes", value -> '"' + value + '"'),
                form("single quotes", value -> '\'' + value + "' "),
                form("typographic quotes", value -> '\u201c' + value + '\u201d'),
                form("no-break space", value -> value + '\u00a0'));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("values")
    void shouldRefuseAVariableWithStrayCharacters(String name, UnaryOperator<String> change, Charset charset) {
        assertThat(started(CommandLine.read(List.of(), VARIABLES))).containsEntry("name", "m1");

        VARIABLES.forEach((variable, value) -> {
            Map<String, String> saved = new HashMap<>(VARIABLES);
            saved.put(variable, change.apply(value));
            assertRefused(CommandLine.read(List.of(), saved), variable + " has quotes, blanks or a Windows line end");
        });
    }

    @Test
    void shouldNotLoseAQuotedClusterStateBesideAFile() throws IOException {
        Path file = Files.writeString(directory.resolve("etcd.yml"), CLEAN);
        Map<String, String> state = Map.of("ETCD_INITIAL_CLUSTER_STATE", "\"existing\"");
        assertRefused(
                CommandLine.read(List.of("--config-file=" + file), state), "ETCD_INITIAL_CLUSTER_STATE has quotes");
    }

    @Test
    void shouldTakeQuotesAndBlanksWithinAVariableOrAroundAFlag() {
        assertThat(started(CommandLine.read(List.of("--data-dir=\"a\" "), Map.of("ETCD_NAME", "Ann's \"first\""))))
                .containsEntry("data-dir", "\"a\" ")
                .containsEntry("name", "Ann's \"first\"");
    }

    @Test
    void shouldNameAnEncodingThatItCannotRead() throws IOException {
        byte[] file = CLEAN.replace("first", "f\u00efrst").getBytes(StandardCharsets.ISO_8859_1);
        assertRefused(read(file), "etcd (copy 2).YML: the file is not in UTF-8");
    }

    private static void assertRefused(Outcome outcome, String reason) {
        assertThat(outcome).isInstanceOf(Outcome.Exit.class).asString().contains(reason);
    }

    @Test
    void shouldWarnAboutCommentsAfterVariables() {
        Outcome outcome = CommandLine.read(List.of(), Map.of("ETCD_NAME", "m1 # here"));
        assertThat(((Outcome.Start) outcome).config().notices())
                .anySatisfy(notice -> assertThat(notice.message()).contains("may hold a comment"));
    }
}
