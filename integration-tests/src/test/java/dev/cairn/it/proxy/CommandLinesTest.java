package dev.cairn.it.proxy;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.process.Command;
import dev.cairn.it.process.Programs;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares command lines that do not start a proxy with those of a real etcd: output, error output and exit code. */
@Timeout(120)
class CommandLinesTest {
    private static final Duration LIMIT = Duration.ofSeconds(30);

    @ParameterizedTest
    @ValueSource(
            strings = {
                "gateway",
                "gateway --help",
                "gateway -h",
                "gateway something",
                "gateway --nope",
                "gateway --retry-delay abc start",
                "gateway --endpoints 127.0.0.1:23790 start",
                "gateway start --help",
                "gateway start -h",
                "gateway start --nope",
                "gateway start --nope=1",
                "gateway start -x",
                "gateway start -listen-addr 1",
                "gateway start ---x",
                "gateway start --=x",
                "gateway start --retry-delay abc",
                "gateway start --retry-delay",
                "gateway start --retry-delay=5",
                "gateway start --endpoints",
                "gateway start --insecure-discovery=maybe",
                "gateway start --endpoints=foo",
                "gateway start --endpoints=http://foo",
                "gateway start --endpoints=127.0.0.1:1,foo",
                "gateway start --listen-addr=foo",
                "gateway start --listen-addr=",
                "gateway start --listen-addr nosuchhost.invalid:1",
                "gateway start --endpoints 127.0.0.1:23790",
                "gateway start --endpoints http://127.0.0.1:23790",
                "gateway start --endpoints nosuchhost.invalid:1",
                "gateway start --listen-addr 192.0.2.1:1",
                "grpc-proxy",
                "grpc-proxy -h",
                "grpc-proxy something",
                "grpc-proxy --nope",
                "grpc-proxy start --help",
                "grpc-proxy start -h",
                "grpc-proxy start --nope",
                "grpc-proxy start --max-concurrent-streams x",
                "grpc-proxy start --max-concurrent-streams 99999999999",
                "grpc-proxy start --resolver-ttl x",
                "grpc-proxy start --self-signed-cert-validity=-1",
                "grpc-proxy start --resolver-ttl 3",
                "grpc-proxy start --resolver-prefix a",
                "grpc-proxy start --resolver-prefix a --resolver-ttl 3 --advertise-client-url=",
                "grpc-proxy start --tls-min-version foo",
                "grpc-proxy start --tls-max-version foo",
                "grpc-proxy start --tls-min-version TLS1.3 --tls-max-version TLS1.2",
                "grpc-proxy start --tls-min-version TLS1.3 --listen-cipher-suites x",
                "grpc-proxy start --auto-tls --self-signed-cert-validity 0",
                "grpc-proxy start --cert /nope",
                "grpc-proxy start --listen-addr foo",
                "grpc-proxy start --listen-addr 192.0.2.1:2",
            })
    void shouldExitAsEtcdDoes(String line) {
        Command.Result real = run(Programs.real("etcd"), line);
        Command.Result ours = run(Programs.ours(), line);

        assertThat(ours.exit()).as("exit code of %s: %s", line, ours).isEqualTo(real.exit());
        assertThat(ours.out()).as("standard output of %s", line).isEqualTo(real.out());
        // Cairn adds a line that says what would be accepted.
        assertThat(withoutLog(ours.err()).replaceFirst("\nHint: .*", ""))
                .as("standard error of %s", line)
                .isEqualTo(withoutLog(real.err()));
    }

    /** Unlike etcd's, the message also names the option. */
    @Test
    void shouldNameTheFileThatIsMissing() {
        Command.Result ours = run(Programs.ours(), "grpc-proxy start --listen-addr 127.0.0.1:0 --cacert /nope");

        assertThat(ours.exit()).isEqualTo(1);
        assertThat(withoutLog(ours.err())).contains("--cacert /nope: no such file or directory\n");
    }

    /** etcd compares the addresses literally, and then connects to itself until no descriptor is left. */
    @ParameterizedTest
    @ValueSource(strings = {"--listen-addr=0.0.0.0:2379", "--endpoints=0.0.0.0:23790"})
    void shouldRefuseAGatewayThatReachesItselfThroughAWildcard(String flag) {
        Command.Result ours = run(Programs.ours(), "gateway start " + flag);
        assertThat(ours.exit()).isEqualTo(1);
        assertThat(ours.out()).contains("should not resolve to the gateway listen addr");
    }

    /** etcd's proxies start, and ignore the file. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "gateway start --trusted-ca-file=CA",
                "gateway start --trusted-ca-file=CA --discovery-srv=d.invalid --insecure-discovery",
                "grpc-proxy start --client-crl-file=CA",
                "grpc-proxy start --client-crl-file=CA --auto-tls",
                "grpc-proxy start --cacert=CA --endpoints=http://127.0.0.1:1"
            })
    void shouldRefuseAProtectionThatWouldHaveNoEffect(String line) {
        String ca = Programs.real("fixtures").resolve("ca.crt").toString();
        Command.Result ours = run(Programs.ours(), line.replace("CA", ca) + " --listen-addr=127.0.0.1:0");

        assertThat(ours.exit()).isEqualTo(1);
        assertThat(withoutLog(ours.err())).contains("would have no effect", "remove th");
    }

    @Test
    void shouldSayThatLeasingIsNotSupported() {
        Command.Result ours = run(Programs.ours(), "grpc-proxy start --experimental-leasing-prefix=x/");

        assertThat(ours.exit()).isEqualTo(1);
        assertThat(withoutLog(ours.err())).startsWith("--experimental-leasing-prefix is not supported");
    }

    private static Command.Result run(Path program, String line) {
        List<String> command = new ArrayList<>();
        command.add(program.toString());
        command.addAll(List.of(line.split(" ")));
        return Command.start(command).input("").await(LIMIT);
    }

    /** Removes log lines and messages of our start script. */
    private static String withoutLog(String text) {
        StringBuilder kept = new StringBuilder();
        for (String line : text.split("(?<=\n)", -1)) {
            if (!line.startsWith("{\"level\"") && !line.startsWith("etcd: ")) {
                kept.append(line);
            }
        }
        return kept.toString();
    }
}
