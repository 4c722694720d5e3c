package dev.cairn.it.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.testing.Ports;
import dev.cairn.testing.tls.Authority;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Runs h2spec against the client port in three ways: against a server, with and without TLS, and
 * against gRPC calls. h2spec only sends plain requests, which a gRPC server rejects immediately, so that the stream has
 * ended before a case can test it. With a {@link CallProxy} in between, the same cases test the streams of calls.
 *
 * <p>All runs are concurrent, since most of their time is spent waiting. Each case must pass or be listed in
 * {@link H2SpecExceptions}; a listed case that passes fails the test too.
 */
@Timeout(240)
class H2SpecTest {
    private static final int CASES = 146;

    /** h2spec opens one more stream than the server permits; without a limit it does not terminate. */
    private static final String STREAMS = "--max-concurrent-streams=100";

    /** The target of a run. */
    enum Way {
        SERVER,
        SERVER_WITH_TLS,
        CALLS
    }

    private static final Map<Way, H2Spec> RUNS = new LinkedHashMap<>();
    private static final List<AutoCloseable> OPENED = new ArrayList<>();

    @TempDir
    @SuppressWarnings("NullAway.Init") // Set before the first use.
    static Path directory;

    @BeforeAll
    static void start() throws GeneralSecurityException, IOException {
        Programs.real("h2spec");
        Path certificate = directory.resolve("server.crt");
        Path key = directory.resolve("server.key");
        Authority.write(new Authority().issue("server", "localhost"), certificate, key);

        ServerProcess server =
                opened(ServerProcess.prepare(Programs.ours(), directory).reserve());

        int securePort = Ports.next();
        server.withFlags(
                        STREAMS,
                        "--listen-client-urls=" + server.clientUrl() + ",https://127.0.0.1:" + securePort,
                        "--cert-file=" + certificate,
                        "--key-file=" + key)
                .start();
        run(Way.SERVER, server.clientPort(), "/");
        run(Way.SERVER_WITH_TLS, securePort, "/");
        InteropProcess calls = opened(InteropProcess.start(directory, certificate, key, STREAMS));
        CallProxy proxy = opened(CallProxy.start(calls.port(false)));
        run(Way.CALLS, proxy.port(), "/" + InteropService.GREETER + "/" + InteropService.GREET);
    }

    private static <T extends AutoCloseable> T opened(T resource) {
        OPENED.add(resource);
        return resource;
    }

    private static void run(Way way, int port, String path) {
        H2Spec run = H2Spec.start(port, way == Way.SERVER_WITH_TLS, path, directory);
        OPENED.add(run::kill);
        RUNS.put(way, run);
    }

    @AfterAll
    static void stop() throws Exception {
        RUNS.clear();
        for (AutoCloseable resource : OPENED) {
            resource.close();
        }
        OPENED.clear();
    }

    @ParameterizedTest(name = "{0}")
    @EnumSource
    void shouldConform(Way way) {
        Map<String, H2Spec.Outcome> outcomes =
                Objects.requireNonNull(RUNS.get(way)).await();
        assertThat(outcomes).as("cases of h2spec").hasSize(CASES);
        Map<String, String> exceptions = way == Way.SERVER ? H2SpecExceptions.WITHOUT_TLS : Map.of();
        Map<String, String> wrong = new TreeMap<>();
        outcomes.forEach((name, outcome) -> {
            boolean passed = outcome.kind() == H2Spec.Outcome.Kind.PASSED;
            if (passed == exceptions.containsKey(name)) {
                wrong.put(name, passed ? "passes, and stands among the exceptions" : outcome.toString());
            }
        });
        assertThat(wrong).isEmpty();
        assertThat(outcomes.keySet()).as("exceptions are cases of h2spec").containsAll(exceptions.keySet());
    }
}
