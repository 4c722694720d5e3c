package dev.cairn.it.tls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.cluster.QuickElection;
import dev.cairn.it.parallel.Parallel;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Our server and a real etcd with the same flags, which receive the same requests. Probes may run concurrently. */
final class TlsDuel implements AutoCloseable {
    static final Duration LIMIT = Duration.ofSeconds(60);
    private static final Pattern SEEN =
            Pattern.compile("(?m)^(Protocol version|Peer certificate|Signature type|Verification(?: error)?): ?(.*)$");

    final ServerProcess ours;
    final ServerProcess real;
    private final List<String> differences = Collections.synchronizedList(new ArrayList<>());

    private TlsDuel(ServerProcess ours, ServerProcess real) {
        this.ours = ours;
        this.real = real;
    }

    /**
     * Starts both servers and waits until they are ready.
     *
     * @param flags returns the flags for a server whose ports are known
     */
    static TlsDuel start(Path directory, Function<ServerProcess, List<String>> flags) {
        Path own = directory.resolve("d" + System.nanoTime());
        TlsDuel duel = new TlsDuel(
                ServerProcess.prepare(Programs.ours(), own.resolve("ours")).reserve(),
                ServerProcess.prepare(Programs.real("etcd"), own.resolve("real"))
                        .reserve());
        try {
            Parallel.forEach(
                    List.of(duel.ours, duel.real),
                    server -> server.withFlags(
                                    QuickElection.and(flags.apply(server).toArray(String[]::new)))
                            .start());
            return duel;
        } catch (RuntimeException | AssertionError e) {
            duel.close();
            throw e;
        }
    }

    /** Starts both servers with TLS on their client port. */
    static TlsDuel secure(Path directory, String... more) {
        return start(directory, server -> secured(server, more));
    }

    static List<String> secured(ServerProcess server, String... more) {
        List<String> flags = new ArrayList<>(
                List.of("--listen-client-urls=" + url(server), "--advertise-client-urls=" + url(server)));
        flags.addAll(List.of(more));
        return flags;
    }

    static String url(ServerProcess server) {
        return "https://" + server.target();
    }

    /**
     * Runs the same probe on both servers concurrently; returns the result for the real one. If ours differs,
     * {@link #check} fails.
     */
    String same(String what, Function<ServerProcess, String> probe) {
        List<String> results = Parallel.map(List.of(real, ours), probe);
        String expected = results.get(0);
        String actual = results.get(1);
        if (!actual.equals(expected)) {
            differences.add(what + "\n  ours: " + actual + "\n  real: " + expected);
        }
        return expected;
    }

    void check() {
        assertThat(String.join("\n", differences))
                .as(() -> "differences; ours " + (ours.isRunning() ? "runs" : "has ended") + ", and its log ends with\n"
                        + ours.logTail())
                .isEmpty();
    }

    /** The properties of a handshake as reported by openssl, or "failed". */
    static String handshake(ServerProcess server, String... arguments) {
        List<String> command = new ArrayList<>(List.of("openssl", "s_client", "-brief", "-connect", server.target()));
        command.addAll(List.of(arguments));
        Command.Result result = Command.run(command, LIMIT);
        StringBuilder seen = new StringBuilder();
        Matcher matcher = SEEN.matcher(result.out() + result.err());
        while (matcher.find()) {
            seen.append(matcher.group(1)).append(": ").append(matcher.group(2)).append("; ");
        }
        return seen.length() == 0 ? "failed" : seen.toString();
    }

    /** The protocol that openssl and a server negotiate by ALPN, or "failed". */
    static String protocol(ServerProcess server, String... arguments) {
        List<String> command = new ArrayList<>(List.of("openssl", "s_client", "-connect", server.target()));
        command.addAll(List.of(arguments));
        String out = Command.run(command, LIMIT).out();
        if (out.contains("no peer certificate available")) {
            return "failed";
        }
        return out.lines().filter(line -> line.contains("ALPN")).collect(Collectors.joining("; "));
    }

    /** The status of a response to curl, 000 if there is none. */
    static String status(String... arguments) {
        List<String> command =
                new ArrayList<>(List.of("curl", "-s", "-o", "/dev/null", "-w", "%{http_code}", "--max-time", "30"));
        command.addAll(List.of(arguments));
        return Command.run(command, LIMIT).out();
    }

    /** The exit code of etcdctl with its standard output. */
    static String ctl(String... arguments) {
        List<String> command = new ArrayList<>(List.of(Programs.real("etcdctl").toString()));
        command.addAll(List.of(arguments));
        Command.Result result = Command.run(command, LIMIT);
        return result.exit() + " " + result.out();
    }

    @Override
    public void close() {
        ours.close();
        real.close();
    }
}
