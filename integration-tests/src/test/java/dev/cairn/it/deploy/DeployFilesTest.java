package dev.cairn.it.deploy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.cairn.config.CommandLine;
import dev.cairn.config.ConfigNotice;
import dev.cairn.config.Outcome;
import dev.cairn.config.ServerConfig;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.testing.Ports;
import io.grpc.netty.shaded.io.netty.channel.epoll.Epoll;
import io.grpc.netty.shaded.io.netty.channel.unix.DomainSocketAddress;
import io.grpc.netty.shaded.io.netty.channel.unix.Socket;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** The server accepts the settings in the example files, and the members of the Procfile form a cluster. */
@Timeout(180)
class DeployFilesTest {
    private static final Path DEPLOY = Programs.repository().resolve("deploy");
    private static final Pattern ADDRESS = Pattern.compile("127\\.0\\.0\\.1:(\\d+)");

    @TempDir
    Path directory;

    private static ServerConfig understood(List<String> arguments, Map<String, String> environment) {
        Outcome outcome = CommandLine.read(arguments, environment);
        assertThat(outcome).as("%s", outcome).isInstanceOf(Outcome.Start.class);
        ServerConfig config = ((Outcome.Start) outcome).config();
        assertThat(config.notices().stream().map(ConfigNotice::message))
                .doesNotContain("unrecognized environment variable", "option is accepted, but has no effect");
        return config;
    }

    private static Map<String, String> variablesOf(String file) throws IOException {
        Map<String, String> variables = new HashMap<>();
        for (String line : Files.readAllLines(DEPLOY.resolve(file))) {
            if (line.startsWith("ETCD_")) {
                int equals = line.indexOf('=');
                variables.put(line.substring(0, equals), line.substring(equals + 1));
            }
        }
        assertThat(variables).isNotEmpty();
        return variables;
    }

    @Test
    void shouldUnderstandTheVariablesOfTheUnitAndOfTheKubeadmExample() throws Exception {
        ServerConfig single = understood(List.of(), variablesOf("systemd/etcd.default"));
        assertThat(single.name()).isEqualTo("default");
        assertThat(single.autoCompactionPeriod()).hasHours(1);
        ServerConfig member = understood(List.of(), variablesOf("kubeadm/etcd.env"));
        assertThat(member.initialClusterMembers()).hasSize(3);
        assertThat(member.clientCertAuth()).isTrue();
        assertThat(member.autoCompactionPeriod()).as("Kubernetes compacts").isZero();
        String unit = Files.readString(DEPLOY.resolve("systemd/etcd.service"));
        assertThat(unit).contains("Type=notify\n", "EnvironmentFile=-/etc/default/etcd\n");
    }

    @Test
    void shouldUnderstandTheArgumentsOfTheStatefulSet() throws Exception {
        List<String> arguments = new ArrayList<>();
        for (String line : Files.readAllLines(DEPLOY.resolve("kubernetes/etcd.yaml"))) {
            if (line.trim().startsWith("- --")) {
                arguments.add(line.trim()
                        .substring(2)
                        .replace("$(POD_NAME)", "etcd-1")
                        .replace("$(POD_NAMESPACE)", "default"));
            }
        }
        ServerConfig member = understood(arguments, Map.of());
        assertThat(member.initialClusterMembers().get(member.name()))
                .as("what a member advertises is what the others know of it")
                .isEqualTo(member.initialAdvertisePeerUrls());
        assertThat(member.autoCompactionPeriod()).hasHours(1);
        assertThat(member.autoJoin()).isTrue();
    }

    @Test
    void shouldUnderstandTheExampleOfAConfigurationFile() {
        ServerConfig member =
                understood(List.of("--config-file=" + DEPLOY.resolve("src/conf/etcd.conf.yml")), Map.of());
        assertThat(member.autoCompactionPeriod()).hasHours(1);
    }

    /** Kubernetes kills a container whose startup or liveness probe keeps failing. */
    @Test
    void shouldPassTheProbesOfTheStatefulSetWhileItWaitsForAQuorum() throws Exception {
        String manifest = Files.readString(DEPLOY.resolve("kubernetes/etcd.yaml"));
        for (Path program : List.of(Programs.real("etcd"), Programs.ours())) {
            String metrics = "http://127.0.0.1:" + Ports.next();
            String peer = "http://127.0.0.1:" + Ports.next();
            String client = "http://127.0.0.1:" + Ports.next();
            Command member = Command.start(
                    List.of(
                            program.toString(),
                            "--data-dir=" + Files.createTempDirectory(directory, "data"),
                            "--listen-client-urls=" + client,
                            "--advertise-client-urls=" + client,
                            "--listen-metrics-urls=" + metrics,
                            "--listen-peer-urls=" + peer,
                            "--initial-advertise-peer-urls=" + peer,
                            "--initial-cluster=default=" + peer + ",absent=http://127.0.0.1:" + Ports.next()),
                    Map.of("CAIRN_PROFILE", "small"),
                    directory);
            try {
                for (String probe : List.of("startupProbe", "livenessProbe")) {
                    Matcher path = Pattern.compile(probe + ":\\s+httpGet:\\s+path: (\\S+)\\s+port: metrics")
                            .matcher(manifest);
                    assertThat(path.find()).as(probe).isTrue();
                    await(program + " " + probe)
                            .atMost(Duration.ofSeconds(40))
                            .ignoreExceptions()
                            .until(() -> statusOf(metrics + path.group(1)) == 200);
                }
                assertThat(statusOf(metrics + "/health")).as("%s", program).isEqualTo(503);
                assertThat(statusOf(metrics + "/metrics")).as("%s", program).isEqualTo(200);
            } finally {
                member.kill();
                member.await(Duration.ofSeconds(30));
            }
        }
    }

    private static int statusOf(String url) throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(URI.create(url))
                .timeout(Duration.ofSeconds(10))
                .build();
        return HttpClient.newHttpClient()
                .send(request, HttpResponse.BodyHandlers.discarding())
                .statusCode();
    }

    @Test
    void shouldUnderstandTheVariablesOfTheComposeFile() throws Exception {
        String compose = Files.readString(DEPLOY.resolve("compose/compose.yaml"));
        Map<String, String> variables = new HashMap<>();
        Matcher lines = Pattern.compile("(?m)^ +(ETCD_[A-Z_]+): (.*)$").matcher(compose);
        while (lines.find()) {
            // Settings of later members replace those of earlier ones. Compose's variables have their defaults.
            String value = lines.group(2).replace("\"", "").replaceAll("\\$\\{\\w+:-(.*)}", "$1");
            variables.put(lines.group(1), value);
        }
        ServerConfig member = understood(List.of(), variables);
        assertThat(member.initialClusterMembers().get(member.name())).isEqualTo(member.initialAdvertisePeerUrls());
        assertThat(member.autoCompactionPeriod()).hasHours(1);
        assertThat(member.autoJoin()).isTrue();
    }

    /** A unit with {@code Type=notify} waits for this message. */
    @Test
    @EnabledOnOs(OS.LINUX)
    void shouldNotifyTheServiceManagerWhenReady() throws Exception {
        Epoll.ensureAvailability();
        Path path = directory.resolve("notify");
        Socket manager = Socket.newSocketDomainDgram();
        try (ServerProcess server = ServerProcess.prepare(Programs.ours(), directory.resolve("server"))
                .withVariables(Map.of("NOTIFY_SOCKET", path.toString()))) {
            manager.bind(new DomainSocketAddress(path.toString()));
            server.start();
            ByteBuffer message = ByteBuffer.allocateDirect(100);
            await().atMost(Duration.ofSeconds(30))
                    .until(() -> manager.recvFromDomainSocket(message, 0, message.capacity()) != null);
            byte[] received = new byte["READY=1".length()];
            message.get(0, received);
            assertThat(new String(received, StandardCharsets.US_ASCII)).isEqualTo("READY=1");
        } finally {
            manager.close();
        }
    }

    /** Hardened machines may not permit executing files from the temporary directory. */
    @Test
    @EnabledOnOs(OS.LINUX)
    void shouldStartWithoutATemporaryDirectory() {
        String options = "-Djava.io.tmpdir=" + directory.resolve("missing");
        try (ServerProcess server = ServerProcess.prepare(Programs.ours(), directory.resolve("server"))
                .withVariables(Map.of("CAIRN_JAVA_OPTS", options))) {
            server.start();
        }
    }

    @Test
    void shouldFormAClusterOfTheProcfile() throws Exception {
        List<String> commands = new ArrayList<>();
        for (String line : Files.readAllLines(DEPLOY.resolve("Procfile"))) {
            if (!line.startsWith("#")) {
                commands.add(line.substring(line.indexOf(':') + 1).trim());
            }
        }
        assertThat(commands).hasSize(3);
        Map<String, String> ports = new HashMap<>();
        Matcher given = ADDRESS.matcher(String.join("\n", commands));
        while (given.find()) {
            ports.computeIfAbsent(given.group(1), port -> Integer.toString(Ports.next()));
        }
        assertThat(ports.keySet())
                .as("the ports of etcd's own file")
                .containsExactlyInAnyOrder("2379", "22379", "32379", "12380", "22380", "32380");
        List<Command> members = new ArrayList<>();
        try {
            for (String command : commands) {
                String line = ADDRESS.matcher(command).replaceAll(port -> "127.0.0.1:" + ports.get(port.group(1)));
                // Like a process manager: with a shell, from the root of the checkout.
                String here =
                        "exec " + line.replaceFirst("bin/etcd", Programs.ours().toString());
                members.add(Command.start(List.of("sh", "-c", here), Map.of("CAIRN_PROFILE", "small"), directory));
            }
            HttpClient http = HttpClient.newHttpClient();
            for (String port : List.of("2379", "22379", "32379")) {
                HttpRequest health = HttpRequest.newBuilder(
                                URI.create("http://127.0.0.1:" + ports.get(port) + "/health"))
                        .timeout(Duration.ofSeconds(10))
                        .build();
                await().atMost(Duration.ofSeconds(90))
                        .ignoreExceptions()
                        .untilAsserted(() -> assertThat(http.send(health, HttpResponse.BodyHandlers.ofString())
                                        .body())
                                .contains("\"health\":\"true\""));
            }
        } finally {
            members.forEach(Command::kill);
        }
    }
}
