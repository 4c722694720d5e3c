package example;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs three instances as processes, kills each and then all of them, and looks at them with etcdctl. With
 * {@code -Dapart=60}, the instances start that many seconds after each other.
 */
@Timeout(600)
class ClusterIT {
    private static final List<String> NAMES = List.of("a", "b", "c");
    private static final Duration LIMIT = Duration.ofMinutes(2);
    private static final Pattern DRAWN = Pattern.compile("drew number (\\d+)\\R");

    private final Map<String, Process> processes = new HashMap<>();
    private final Map<String, String> peerUris = new HashMap<>();
    private final Map<String, String> clientUris = new HashMap<>();
    private final List<SocketChannel> reservedPorts = new ArrayList<>();

    @TempDir
    Path directory;

    @AfterEach
    void stop() throws Exception {
        for (String name : List.copyOf(processes.keySet())) {
            kill(name);
        }
        for (SocketChannel port : reservedPorts) {
            port.close();
        }
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void shouldElectAndCountThroughCrashes() throws Exception {
        assumeTrue(
                Stream.of(System.getenv("PATH").split(File.pathSeparator))
                        .anyMatch(folder -> new File(folder, "etcdctl").canExecute()),
                "etcdctl is not on the PATH");
        for (String name : NAMES) {
            peerUris.put(name, freeUri());
            clientUris.put(name, freeUri());
        }
        for (String name : NAMES) {
            Thread.sleep(processes.isEmpty() ? 0 : 1000L * Integer.getInteger("apart", 0));
            start(name);
            await().atMost(LIMIT).until(() -> log(name).contains("Started Application"));
        }
        awaitService();

        for (String name : NAMES) {
            kill(name);
            awaitService();
            start(name);
            awaitService();
        }
        for (String name : NAMES) {
            kill(name);
        }
        for (String name : NAMES) {
            start(name);
        }
        awaitService();

        List<Long> drawn =
                NAMES.stream().flatMap(name -> drawnBy(name).stream()).toList();
        assertThat(drawn).doesNotHaveDuplicates();
        assertThat(Long.parseLong(etcdctl("get", "/counter", "--print-value-only")))
                .isGreaterThanOrEqualTo(Collections.max(drawn));
    }

    /** Waits until each running instance has drawn another number, and one of them coordinates. */
    private void awaitService() {
        Map<String, Integer> before = new HashMap<>();
        processes.keySet().forEach(name -> before.put(name, drawnBy(name).size()));
        before.forEach((name, count) ->
                await(name + " draws").atMost(LIMIT).until(() -> drawnBy(name).size() > count));
        await("a coordinator")
                .atMost(LIMIT)
                .until(() -> processes.containsKey(etcdctl(
                        "get", "/coordinator/", "--prefix", "--sort-by=CREATE", "--limit=1", "--print-value-only")));
    }

    /** On Linux, the instance can listen beside this socket, which keeps other programs off the port. */
    private String freeUri() throws IOException {
        SocketChannel socket = SocketChannel.open().bind(new InetSocketAddress("127.0.0.1", 0));
        reservedPorts.add(socket.setOption(StandardSocketOptions.SO_REUSEADDR, true));
        return "http://127.0.0.1:" + socket.socket().getLocalPort();
    }

    private void start(String name) throws IOException {
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-jar",
                        System.getProperty("application.jar"),
                        "--etcd.name=" + name,
                        "--etcd.directory=" + directory.resolve(name),
                        "--etcd.cluster="
                                + NAMES.stream()
                                        .map(each -> each + "=" + peerUris.get(each))
                                        .collect(Collectors.joining(",")),
                        "--etcd.client-uri=" + clientUris.get(name))
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(
                        directory.resolve(name + ".log").toFile()))
                .start();
        processes.put(name, process);
    }

    private void kill(String name) throws InterruptedException {
        processes.remove(name).destroyForcibly().waitFor();
    }

    private String log(String name) {
        try {
            String log = Files.readString(directory.resolve(name + ".log"), StandardCharsets.ISO_8859_1);
            assertThat(!processes.containsKey(name) || processes.get(name).isAlive())
                    .as(log)
                    .isTrue();
            return log;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private List<Long> drawnBy(String name) {
        return DRAWN.matcher(log(name))
                .results()
                .map(line -> Long.valueOf(line.group(1)))
                .toList();
    }

    private String etcdctl(String... arguments) throws IOException {
        List<String> command = new ArrayList<>(List.of("etcdctl"));
        command.addAll(List.of(arguments));
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
        builder.environment()
                .put(
                        "ETCDCTL_ENDPOINTS",
                        clientUris.get(processes.keySet().iterator().next()));
        return new String(builder.start().getInputStream().readAllBytes(), UTF_8).strip();
    }
}
