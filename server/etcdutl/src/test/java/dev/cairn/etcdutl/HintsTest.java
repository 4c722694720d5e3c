package dev.cairn.etcdutl;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.config.Program;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Goal: a refused command line says what would be accepted or what was meant. None of them reaches a cluster. */
class HintsTest {
    private static String output(int status, String line) {
        PrintStream out = System.out;
        PrintStream err = System.err;
        ByteArrayOutputStream text = new ByteArrayOutputStream();
        try (PrintStream both = new PrintStream(text, true, UTF_8)) {
            System.setOut(both);
            System.setErr(both);
            assertThat(Main.run(line.split(" ", -1))).isEqualTo(status);
        } finally {
            System.setOut(out);
            System.setErr(err);
        }
        return text.toString(UTF_8);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '\0',
            value = {
                "put a b | 'put' is a command of etcdctl",
                "get a --prefix | 'get' is a command of etcdctl",
                "snapshot save a.db --endpoints 127.0.0.1:1 | 'snapshot save' is a command of etcdctl",
                "--endpoints 127.0.0.1:1 member list | 'member list' is a command of etcdctl",
                "member lsit | did you mean 'etcdctl member list'?",
                "docter | did you mean 'etcdutl doctor'?",
                "snapshot restor1 | did you mean 'etcdutl snapshot restore'?",
                "doctor --endpoint a | did you mean --endpoints?",
                "defrag --endpoints a | --endpoints is a flag of etcdctl",
                "doctor --listen-client-urls a | --listen-client-urls is a flag of etcd,",
                "doctor --command-timeout 5 | '--command-timeout': \"5\": expected a duration with a unit",
                "hashkv a --rev x | expected a whole number",
                "doctor --insecure-skip-tls-verify=yes | expected true or false",
            })
    void shouldSayWhatToWrite(String line, String hint) {
        assertThat(output(CommandException.FAILURE, line)).contains(hint).doesNotContain("Usage:");
    }

    @Test
    void shouldListTheCommandsThatTheServerSuggestsAndNameTheManual() {
        String help = output(0, "--help");
        assertThat(Pattern.compile("(?m)^  ([a-z]+) ").matcher(help).results().map(line -> line.group(1)))
                .filteredOn(name -> !name.matches("completion|help|version"))
                .containsExactlyInAnyOrderElementsOf(Program.ETCDUTL.commands());
        assertThat(help).contains("etcdctl", "/docs/README.md");
    }
}
