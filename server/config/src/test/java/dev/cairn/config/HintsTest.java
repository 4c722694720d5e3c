package dev.cairn.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Goal: each refusal ends in a fatal line, whose hint says what would be accepted or what was meant. */
class HintsTest {
    private static String hint(List<String> arguments, Map<String, String> environment) {
        return ((Outcome.Exit) CommandLine.read(arguments, environment))
                .notices().stream()
                        .filter(notice -> notice.severity() == ConfigNotice.Severity.FATAL)
                        .flatMap(notice -> notice.fields().stream())
                        .filter(field -> field.key().equals("hint"))
                        .map(field -> field.value().toString())
                        .findAny()
                        .orElse("none");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '\0',
            value = {
                "--quota-backend-bytes 8GB | 1 GiB is 1073741824",
                "--heartbeat-interval 100ms | in milliseconds",
                "--max-concurrent-streams 4294967296 | at most 4294967295",
                "--grpc-keepalive-timeout 5 | such as 500ms",
                "--initial-cluster-state old | one of new, existing",
                "--listen-peer-urls 127.0.0.1:2380 | such as http://localhost:2380",
                "--listen-peer-urls http://a.example:2380 | an IP address",
                "--feature-gates Corrupt=true | InitialCorruptCheck",
                "--log-level verbose | debug, info",
                "--auto-compaction-mode daily | periodic or revision",
                "--auto-compaction-retention 7d | such as 30m",
                "--pre-vote false | --pre-vote=false",
                "--nmae a | did you mean --name?",
                "--data_dir a | did you mean --data-dir?",
                "--quota 1 | did you mean --quota-backend-bytes?",
                "--experimental-max-learners=2 | replaced by --max-learners",
                "--experimental-initial-corrupt-check | replaced by --feature-gates=InitialCorruptCheck=true",
                "--endpoints a | --endpoints is a flag of etcdctl",
                "--nope | none",
                "version | did you mean --version?",
                "gatway start | did you mean 'etcd gateway'?",
                "put a b | 'put' is a command of etcdctl",
                "snapshot save a | 'snapshot save' is a command of etcdctl",
                "snapshot restore a | 'snapshot' is a command of etcdutl",
                "docter | did you mean 'etcdutl doctor'?",
            })
    void shouldSayWhatToWrite(String line, String hint) {
        assertThat(hint(List.of(line.split(" ", -1)), Map.of())).contains(hint);
    }

    static Stream<String> optionsWithSyntax() {
        List<Option.Kind> texts =
                List.of(Option.Kind.STRING, Option.Kind.STRINGS, Option.Kind.HOSTS, Option.Kind.IGNORED);
        return Options.all().stream()
                .filter(option -> !texts.contains(option.kind) && option != Options.VERSION)
                .map(option -> option.name);
    }

    @ParameterizedTest
    @MethodSource("optionsWithSyntax")
    void shouldSayWhatAFlagAndItsVariableAccept(String name) {
        String ofFlag = hint(List.of("--" + name + "=wrong"), Map.of());
        assertThat(ofFlag).startsWith("expected ");
        assertThat(hint(
                        List.of(),
                        Map.of("ETCD_" + name.toUpperCase(Locale.ROOT).replace('-', '_'), "wrong")))
                .isEqualTo(ofFlag);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "quota-backend-bytes: 8GB | quota-backend-bytes: expected a whole number",
                "pre-vote: maybe | pre-vote: expected true or false",
                "name: [a] | name: expected text",
                "log-outputs: [1] | log-outputs: expected a list",
                "advertise-client-urls: a | advertise-client-urls: expected URLs",
                "initial-cluster-state: old | initial-cluster-state: expected one of new, existing",
                "peer-transport-security: a | peer-transport-security: expected a section",
            })
    void shouldSayWhatAKeyAccepts(String yaml, String hint, @TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("etcd.yml"), yaml);
        assertThat(hint(List.of("--config-file=" + file), Map.of())).startsWith(hint);
    }

    @Test
    void shouldSuggestAVariable() {
        Outcome.Start start = (Outcome.Start) CommandLine.read(List.of(), Map.of("ETCD_SNAPSHOT_CUONT", "1"));
        assertThat(start.config().notices().toString()).contains("did you mean ETCD_SNAPSHOT_COUNT?");
    }
}
