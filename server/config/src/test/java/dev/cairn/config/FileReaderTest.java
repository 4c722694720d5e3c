package dev.cairn.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class FileReaderTest {
    @TempDir
    Path directory;

    private Outcome read(String yaml, String... more) throws IOException {
        Path file = directory.resolve("etcd.yaml");
        Files.writeString(file, yaml);
        List<String> arguments = new java.util.ArrayList<>(List.of(more));
        arguments.add("--config-file=" + file);
        return CommandLine.read(arguments, Map.of("ETCD_NAME", "from-environment"));
    }

    private ServerConfig config(String yaml, String... more) throws IOException {
        Outcome outcome = read(yaml, more);
        assertThat(outcome).as("%s", outcome).isInstanceOf(Outcome.Start.class);
        return ((Outcome.Start) outcome).config();
    }

    private String error(String yaml) throws IOException {
        Outcome outcome = read(yaml);
        assertThat(outcome).as(yaml).isInstanceOf(Outcome.Exit.class);
        Outcome.Exit exit = (Outcome.Exit) outcome;
        assertThat(exit.status()).isEqualTo(1);
        return exit.notices().isEmpty()
                ? exit.stderr().trim()
                : exit.notices()
                        .get(exit.notices().size() - 1)
                        .fields()
                        .get(0)
                        .value()
                        .toString();
    }

    @Test
    void shouldIgnoreFlagsAndVariablesWithAFile() throws IOException {
        ServerConfig config = config("heartbeat-interval: 50\n", "--name=flag", "--snapshot-count=1");
        assertThat(config.name()).isEqualTo("default");
        assertThat(config.snapshotCount()).isEqualTo(10_000);
        assertThat(config.heartbeatIntervalMillis()).isEqualTo(50);
        assertThat(config.notices()).anyMatch(n -> n.message().startsWith("loaded server configuration"));
    }

    private List<String> warningsOfUnknownKeys(String yaml) throws IOException {
        return config("max-wals: 5\n" + yaml).notices().stream()
                .filter(notice -> notice.message().startsWith("ignored unknown key"))
                .map(notice -> notice.fields().stream()
                        .skip(1)
                        .map(field -> field.value().toString())
                        .collect(Collectors.joining(" -> ")))
                .toList();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "log_level: warn | log_level -> log-level",
                "waldir: d | waldir -> wal-dir",
                "cert-file: '' | cert-file -> client-transport-security.cert-file",
                "experimental-max-learners: 2 | experimental-max-learners -> max-learners",
                "peer-transport-security: {certfile: ''} | peer-transport-security.certfile -> peer-transport-security.cert-file",
                "socket-options.reuse-port: true | socket-options.reuse-port -> socket-options.reuse-port",
                "zzzzzz: {a: 1, b: 2} | zzzzzz",
                "7: 1 | 7"
            })
    void shouldWarnOfAnUnknownKeyAndNameTheNearestKnownOne(String yaml, String warning) throws IOException {
        assertThat(warningsOfUnknownKeys(yaml)).containsExactly(warning);
    }

    @Test
    void shouldNotWarnOfKnownOrEmptyKeys() throws IOException {
        assertThat(warningsOfUnknownKeys("NaMe: a\nproxy:\nsocket-options: {Reuse-Port: true}\n"))
                .isEmpty();
    }

    @Test
    void shouldBoundTheWarningsOfUnknownKeys() throws IOException {
        String yaml = IntStream.range(0, UnknownKeys.WARNINGS_MAX + 8)
                .mapToObj(i -> "x".repeat(500) + i + ": 1\n")
                .collect(Collectors.joining());
        assertThat(warningsOfUnknownKeys(yaml)).hasSize(32).allMatch(warning -> warning.length() == 100);
    }

    @Test
    void shouldIgnoreCaseAndUnknownKeys() throws IOException {
        ServerConfig config = config(
                "nope: 1\nNaMe: foo\nlog-outputs: [stderr, /tmp/x]\n"
                        + "grpc-keepalive-min-time: 10000000\nclient-transport-security:\n  auto-tls: true\n"
                        + "listen-client-urls: https://localhost:1\n"
                        + "socket-options: {reuse-port: true}\nfeature-gates: AllAlpha=true\npre-vote: false\nheartbeat-interval: ~\n");
        assertThat(config.name()).isEqualTo("foo");
        assertThat(config.log().outputs()).containsExactly("/tmp/x", "stderr");
        assertThat(config.grpcKeepaliveMinTime()).hasMillis(10);
        assertThat(config.socketReusePort()).isTrue();
        assertThat(config.preVote()).isFalse();
        assertThat(config.heartbeatIntervalMillis()).isEqualTo(100);
        assertThat(config.isEnabled(FeatureGate.LEASE_CHECKPOINT)).isTrue();
        assertThat(config.initialCluster()).isEqualTo("foo=http://localhost:2380");
    }

    @Test
    void shouldReadDiscoverySettings() throws IOException {
        ServerConfig bySrv = config("discovery-srv: d.test\ninitial-cluster: default=http://localhost:2380\n");
        assertThat(bySrv.discoverySrv()).isEqualTo("d.test");
        assertThat(bySrv.initialCluster()).isEmpty();
        DiscoverySettings service = config("discovery-config:\n  token: t\n  client:\n    endpoints: [b, a]\n"
                        + "    request-timeout: 1000000000\n    secure: {insecure-transport: false}\n"
                        + "    auth: {username: u, password: p}\n")
                .discovery()
                .orElseThrow();
        assertThat(service.token()).isEqualTo("t");
        assertThat(service.endpoints()).containsExactly("b", "a");
        assertThat(service.requestTimeout()).hasSeconds(1);
        assertThat(service.dialTimeout()).hasSeconds(2);
        assertThat(service.insecureTransport()).isFalse();
        assertThat(service.user()).isEqualTo("u");
        assertThat(error("discovery-srv: d.test\ninitial-cluster: a=http://localhost:2380\n"))
                .contains("multiple discovery or bootstrap flags are set");
    }

    @Test
    void shouldReadJson() throws IOException {
        assertThat(config("{\"name\": \"j\", \"max-wals\": 7}").maxWals()).isEqualTo(7);
    }

    @Test
    void shouldRefuseAList() throws IOException {
        assertThat(error("- name: a\n")).contains("cannot unmarshal array", "keys at its top level");
    }

    @ParameterizedTest
    @ValueSource(strings = {"010", "0x1f", "1_0", "1.0", "1.10", "1e3", "+1", "a\tb", "a\u00a0b", "y"})
    void shouldKeepTextAsItIsWritten(String name) throws IOException {
        assertThat(config("name:\t" + name + "\t# comment\n").name()).isEqualTo(name);
    }

    @Test
    void shouldDropNoKeyThatRestrictsAccessInEtcd() throws IOException {
        ServerConfig config = config("""
                listen-client-urls: https://localhost:1
                listen-peer-urls: https://localhost:2
                client-transport-security: {trusted-ca-file: ca, allowed-cn: [u]}
                peer-transport-security: {trusted-ca-file: ca}
                ClientTLSInfo: {CRLFile: c}
                PeerTLSInfo: {CRLFile: p}
                """);
        assertThat(config.clientCertAllowedCns()).containsExactly("u");
        assertThat(List.of(config.clientCrlFile(), config.peerCrlFile())).containsExactly("c", "p");
        assertThat(error("listenclienturls: [{Scheme: http, Host: 'localhost:1'}]"))
                .endsWith("use listen-client-urls");
    }

    @Test
    void shouldIgnoreLocalTagsAndCleanPaths() throws IOException {
        assertThat(config("data-dir: !unsafe none/../d\nsecret: !vault [a]\n").dataDir())
                .hasToString("d");
    }

    @Test
    void shouldWarnOfWhatEtcdIgnores() throws IOException {
        ServerConfig config = config("name: a\nname: b\n---\nname: c\n");
        assertThat(config.name()).isEqualTo("b");
        assertThat(config.notices().stream().filter(notice -> notice.message().startsWith("ignored a part")))
                .map(notice -> notice.fields().get(1).value())
                .containsExactly("the key in line 1, which line 2 repeats", "all that follows the first document");
        assertThat(config("name: a\n---\n").notices())
                .noneMatch(notice -> notice.message().startsWith("ignored"));
    }

    @Test
    void shouldKeepDefaultsForEmptyValues() throws IOException {
        assertThat(config("max-wals: 5\nname:\n").name()).isEqualTo("default");

        assertThat(config("name: a\ncors: \"\"\n").corsOrigins()).isEmpty();
        assertThat(config("name: a\nhost-whitelist: \"\"\n").hostWhitelist()).containsExactly("*");
        assertThat(config("name: a\nlisten-client-urls: \"\"\n").listenClientUrls())
                .isEqualTo(config("name: a").listenClientUrls())
                .hasSize(1);
        assertThat(config("listen-client-urls: http://localhost:1\n").advertiseClientUrls())
                .hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "heartbeat-interval: \"5s\"",
                "heartbeat-interval: -5",
                "heartbeat-interval: 1.5",
                "heartbeat-interval: 1:30",
                "heartbeat-interval: 1e21",
                "heartbeat-interval: .inf",
                "heartbeat-interval: .nan",
                "heartbeat-interval: 0x",
                "name: [1]",
                "grpc-keepalive-min-time: soon",
                "log-outputs: true",
                "pre-vote: \"yes\"",
                "pre-vote: 1",
                "snapshot-count: 99999999999999999999",
                "client-transport-security: 5",
                "client-transport-security: {cert-file: true}",
                "foo",
            })
    void shouldRefuseValuesOfAnotherType(String yaml) throws IOException {
        assertThat(error(yaml)).startsWith("error unmarshaling JSON: while decoding JSON: json: cannot unmarshal ");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "500",
                "+500",
                "5_00",
                "0x1f4",
                "0b111110100",
                "0764",
                "0o764",
                "5e2",
                "500.0",
                "50_0.",
                ".5e3",
                "!!int 500",
                "!!int \"500\"",
                "0500.0",
                "!!float 500",
                "0_764"
            })
    void shouldReadAllNotationsOfWholeNumbers(String number) throws IOException {
        assertThat(config("heartbeat-interval: " + number + "\nelection-timeout: 5000\n")
                        .heartbeatIntervalMillis())
                .isEqualTo(500);
        assertThat(config("heartbeat-interval: 09\n").heartbeatIntervalMillis())
                .as("no octal digits")
                .isEqualTo(9);
    }

    @Test
    void shouldAcceptNumbersAsText() throws IOException {
        assertThat(config("name: 5\n").name()).isEqualTo("5");
        assertThat(config("auto-compaction-mode: revision\nauto-compaction-retention: 1000\n")
                        .autoCompactionRevisions())
                .isEqualTo(1000);
    }

    @Test
    void shouldReadTimesAndDatesAsText() throws IOException {
        assertThat(config("name: 1:30\n").name()).isEqualTo("1:30");
        assertThat(config("name: -1:99999999999999999999\n").name()).isEqualTo("-1:99999999999999999999");
        assertThat(config("name: 2020-01-01\n").name()).isEqualTo("2020-01-01");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"listen-peer-urls", "listen-client-urls", "initial-advertise-peer-urls", "listen-metrics-urls"})
    void shouldReportABadUrlAsAPlainLine(String key) throws IOException {
        assertThat(error(key + ": foo").lines().findFirst())
                .contains(
                        "unexpected error setting up " + key + ": URL scheme must be http, https, unix, or unixs: foo");
    }

    @Test
    void shouldNameThePeerUrlsForBadAdvertisedClientUrls() throws IOException {
        assertThat(error("advertise-client-urls: foo")).startsWith("unexpected error setting up advertise-peer-urls:");
    }

    @Test
    void shouldValidateLikeTheCommandLine() throws IOException {
        assertThat(error("heartbeat-interval: 0")).isEqualTo("--heartbeat-interval must be >0 (set to 0ms)");
        assertThat(error("initial-cluster-state: foo")).isEqualTo("unexpected clusterState \"foo\"");
        assertThat(error("feature-gates: Foo=true")).isEqualTo("unrecognized feature gate: Foo");
    }

    @ParameterizedTest
    @Timeout(10)
    @ValueSource(
            strings = {
                "a: b: c",
                "data-dir: x\n\tname: y",
                "name: !!javax.script.ScriptEngineManager [!!java.net.URLClassLoader [[!!java.net.URL [\"http://localhost/\"]]]]",
                "name: !!java.lang.Runtime {}",
                "? [a]\n: b\nname: [",
                "\"unfinished",
                "name: \u0001",
                "a: *nothing",
                "name: !!int x",
                "name: !!float x",
                "name: !!binary '@'",
                "name: !!set [a]",
                "name: !!timestamp x",
            })
    void shouldRefuseBrokenOrHostileDocuments(String yaml) throws IOException {
        assertThat(error(yaml)).startsWith("error converting YAML to JSON: yaml: ");
    }

    /** These are passwords that need quotes, and lack them. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "*hunter",
                "!hunter!2",
                "!!hunter",
                "!<hunter> 2",
                "!!int hunter",
                "!!float hunter",
                "!!timestamp hunter",
                "\"\\Uhunter22\"",
                "!%hunter",
                "hunter: 2",
                "@hunter"
            })
    void shouldQuoteNoTextOfABrokenDocument(String password) throws IOException {
        assertThat(error("discovery-config:\n  client:\n    auth:\n      password: " + password))
                .startsWith("error converting YAML to JSON: yaml: ")
                .doesNotContain("hu");
    }

    @Test
    @Timeout(10)
    void shouldRefuseBombs() throws IOException {
        StringBuilder aliases = new StringBuilder("a0: &a0 [x,x,x,x,x,x,x,x,x]\n");
        for (int i = 1; i < 30; i++) {
            aliases.append("a" + i + ": &a" + i + " [" + ("*a" + (i - 1) + ",").repeat(9) + "]\n");
        }
        assertThat(error(aliases.toString())).startsWith("error converting YAML to JSON: yaml: ");
        assertThat(error("a: " + "[".repeat(100_000))).startsWith("error converting YAML to JSON: yaml: ");
        assertThat(error("a: " + "{b: ".repeat(1_000))).startsWith("error converting YAML to JSON: yaml: ");
        assertThat(error("#".repeat(2 << 20))).contains("is larger than");
    }
}
