package dev.cairn.it.abuse;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.cairn.it.kit.StubClient;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.DeclaredCores;
import dev.cairn.it.process.OwnProcesses;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.testing.Ports;
import dev.cairn.testing.Seed;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: no client can end a member or make the others wait. Method: several kinds of {@link Misbehaviour} at once, with
 * random details, at a member with a heap of 128 MiB, while a polite client logs in, writes and reads. Its waits are
 * measured in the member's CPU time. {@code -Dcairn.abuse=A,B} selects kinds.
 */
@Timeout(1800)
@OwnProcesses("measures the CPU time of the server")
class IllBehavedClientsTest {
    private static final Duration LIMIT = Duration.ofSeconds(60);

    /** The clients of a round get this much time for their scripts. Some block for good. */
    private static final Duration ROUND = Duration.ofSeconds(4);

    /** Far more than the kernel's buffers hold. */
    private static final long UNREAD_BYTES_MAX = 48 << 20;

    private static final int KINDS_AT_ONCE = 3;
    private static final long LEFT_BYTES_MAX = 16 << 20;
    private static final Pattern TOTAL = Pattern.compile("(?m)^Total\\s+\\d+\\s+(\\d+)");

    private final long seed = Seed.choose();
    private final Random random = new Random(seed);
    private final int metricsPort = Ports.next();

    @TempDir
    Path directory;

    private ServerProcess server;
    private StubClient polite;
    private String token = "";
    private Duration waitMax = Duration.ofSeconds(1);

    @BeforeEach
    void start() {
        // With the default cost, the polite client's own hash would be much of its wait.
        server = ServerProcess.prepare(
                        Programs.ours(),
                        directory,
                        "--bcrypt-cost=8",
                        "--enable-pprof",
                        "--listen-metrics-urls=http://127.0.0.1:" + metricsPort)
                .withJavaOptions("-Xmx128m " + DeclaredCores.draw(seed).javaOption());
        server.start();
        polite = StubClient.of(server);
        server.ctl("user", "add", "root:secret").success();
        server.ctl("auth", "enable").success();
    }

    @AfterEach
    void stop() {
        polite.close();
        server.close();
    }

    @Test
    void shouldOutlastEachKindOfClient() throws Exception {
        // Other tests run meanwhile, and delay the polite client itself while the member works for the others.
        waitMax = Duration.ofSeconds(3);
        outlast(1);
    }

    @Test
    @Tag("long")
    @Tag("fuzz")
    void shouldOutlastManyMixesOfClients() throws Exception {
        outlast(Integer.getInteger("cairn.abuse.passes", 10));
    }

    private void outlast(int passes) throws Exception {
        List<Misbehaviour> kinds = new ArrayList<>(List.of(Misbehaviour.values()));
        kinds.removeIf(kind -> !System.getProperty("cairn.abuse", kind.name()).contains(kind.name()));
        politeCalls("at the start", 1 << 20);
        long before = liveBytes();
        for (int pass = 0; pass < passes; pass++) {
            Collections.shuffle(kinds, random);
            for (int first = 0; first < kinds.size(); first += KINDS_AT_ONCE) {
                round(kinds.subList(first, Math.min(kinds.size(), first + KINDS_AT_ONCE)));
            }
        }
        await(Seed.replay(seed) + ": the memory returns")
                .atMost(LIMIT)
                .pollInterval(Duration.ofSeconds(1))
                .until(() -> liveBytes() < before + LEFT_BYTES_MAX);
        politeCalls("at the end", 1 << 20);
    }

    private void round(List<Misbehaviour> kinds) throws Exception {
        List<Wire> wires = new ArrayList<>();
        List<Thread> threads = new ArrayList<>();
        try {
            for (Misbehaviour kind : kinds) {
                int[] ports = {
                    server.clientPort(),
                    metricsPort,
                    URI.create(server.peerUrl()).getPort()
                };
                int port = ports[kind.onAnyPort ? random.nextInt(ports.length) : 0];
                for (int i = 0; i < kind.connections; i++) {
                    wires.add(new Wire(port, token));
                    threads.add(started(kind, wires.get(wires.size() - 1), new Random(random.nextLong())));
                }
            }
            long end = System.nanoTime() + ROUND.toNanos();
            int roundsAfterEnd = 2;
            while (roundsAfterEnd > 0) {
                roundsAfterEnd -= threads.stream().noneMatch(Thread::isAlive) || System.nanoTime() - end > 0 ? 1 : 0;
                politeCalls("beside " + kinds, 100);
            }
            assertThat(wires)
                    .as("%s: unread beside %s", Seed.replay(seed), kinds)
                    .allMatch(wire -> wire.sentWithoutReading() < UNREAD_BYTES_MAX);
        } finally {
            for (Wire wire : wires) {
                wire.close();
            }
        }
        for (Thread thread : threads) {
            thread.join();
        }
    }

    private static Thread started(Misbehaviour kind, Wire wire, Random details) {
        Thread thread = new Thread(() -> {
            try {
                kind.script.run(wire, details);
                wire.flush();
            } catch (IOException e) {
                // The member may close the connection, and the round does.
            }
        });
        thread.start();
        return thread;
    }

    /** The wrong password makes the member compute a hash, which it skips for a known one. */
    private void politeCalls(String when, int valueBytes) {

        timed("a login " + when, () -> token = polite.logIn("root", "secret"));
        timed(
                "a wrong login " + when,
                () -> assertThatThrownBy(() -> polite.logIn("root", "wrong"))
                        .hasMessageContaining("authentication failed"));
        StubClient root = polite.withToken(token);
        String key = valueBytes > 1000 ? "large" : "small";
        timed("a put " + when, () -> root.put(key, ByteString.copyFrom(new byte[valueBytes])));
        timed("a get " + when, () -> assertThat(root.get(key).getCount()).isOne());
        timed("a probe on a new connection " + when, () -> assertThat(probe()).contains(" 200 "));
    }

    private String probe() {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.clientPort())) {
            socket.setSoTimeout((int) LIMIT.toMillis());
            socket.getOutputStream().write("GET /readyz HTTP/1.0\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void timed(String what, Runnable call) {
        Duration before = cpu();
        try {
            call.run();
        } catch (RuntimeException | AssertionError e) {
            throw new AssertionError(Seed.replay(seed) + ": " + what + " failed\n" + server.logTail(), e);
        }
        assertThat(cpu().minus(before))
                .as("%s: the member's CPU time during %s", Seed.replay(seed), what)
                .isLessThan(waitMax);
    }

    private Duration cpu() {
        return ProcessHandle.of(server.pid())
                .flatMap(member -> member.info().totalCpuDuration())
                .orElseThrow(
                        () -> new AssertionError(Seed.replay(seed) + ": the member has ended\n" + server.logTail()));
    }

    private long liveBytes() {
        List<String> curl = List.of(
                "curl",
                "-sS",
                "--noproxy",
                "*",
                "-H",
                "Authorization: " + token,
                server.clientUrl() + "/debug/pprof/heap?gc=1");
        String histogram = Command.run(curl, LIMIT).success();
        return Long.parseLong(TOTAL.matcher(histogram)
                .results()
                .findAny()
                .orElseThrow(() -> new AssertionError(histogram))
                .group(1));
    }
}
