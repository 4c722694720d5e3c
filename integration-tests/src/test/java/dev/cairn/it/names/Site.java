package dev.cairn.it.names;

import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.testing.dns.NameServer;
import dev.cairn.testing.dns.NameServer.Conduct;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.opentest4j.TestAbortedException;

/**
 * Name servers, and processes that use only them. Each process has its own {@code resolv.conf} and hosts file, which
 * knows neither its address nor the machine's name. This requires root on Linux; otherwise the test is skipped.
 * Confined to the test's thread.
 */
final class Site implements AutoCloseable {
    private static final String DOMAIN = ".cluster.test";
    private static final Duration PASSING_FAULTS = Duration.ofSeconds(7);

    private final Path directory;
    private final Faults faults;
    private final ProcessCluster cluster;
    private final List<NameServer> servers = new ArrayList<>();
    private final List<Command> commands = new ArrayList<>();
    private final Set<String> asked = ConcurrentHashMap.newKeySet();
    private final CompletableFuture<Long> firstQueryNanos = new CompletableFuture<>();
    private volatile boolean faulty;

    Site(Path directory, Faults faults) throws IOException {
        this.directory = Files.createDirectories(directory);
        this.faults = faults;
        this.cluster = ProcessCluster.empty(directory);
        // All addresses in 127/8 are local; random ones avoid conflicts with other tests.
        String network = "127." + ThreadLocalRandom.current().nextInt(1, 255) + "."
                + ThreadLocalRandom.current().nextInt(255) + ".";
        List<String> lines = new ArrayList<>(faults.settings());
        try {
            for (Conduct conduct : faults.servers()) {
                String address = network + (servers.size() + 1);
                servers.add(new NameServer(new InetSocketAddress(address, 53)).behave(name -> treat(name, conduct)));
                if (faults.settings().contains(Faults.TCP_ONLY)) {
                    servers.get(servers.size() - 1).serveTcp().dropUdp();
                }
                lines.add("nameserver " + address);
            }
        } catch (IOException e) {
            close();
            throw new TestAbortedException("Skipped: a name server needs port 53: " + e.getMessage(), e);
        }
        Files.write(directory.resolve("resolv.conf"), lines);
        Files.writeString(directory.resolve("hosts"), "127.0.0.2 localhost\n");
        if (start("true").await(Duration.ofSeconds(30)).exit() != 0) {
            close();
            throw new TestAbortedException("Skipped: needs a mount namespace");
        }
    }

    private Conduct treat(String name, Conduct conduct) {
        if (!faulty) {
            return Conduct.HEALTHY;
        }
        asked.add(name);
        firstQueryNanos.complete(System.nanoTime());
        if (!faults.lasting() && sinceFirstQuery().compareTo(PASSING_FAULTS) > 0) {
            return Conduct.HEALTHY;
        }
        return conduct == Conduct.HEALTHY && !name.endsWith(DOMAIN) ? faults.elsewhere() : conduct;
    }

    /** Until this call, all name servers are healthy. */
    void beginFaults() {
        faulty = true;
    }

    /** The time since the first query that met the faults. It leaves out the start of a JVM, which varies with load. */
    Duration sinceFirstQuery() {
        long nowNanos = System.nanoTime();
        return Duration.ofNanos(nowNanos - firstQueryNanos.getNow(nowNanos));
    }

    /** The names that have been looked up since the faults began. Any thread may ask. */
    Set<String> asked() {
        return Set.copyOf(asked);
    }

    /** The shortest name by which the processes find this label of the cluster's domain. */
    String name(String label) {
        return faults.completesNames() ? label : fullName(label);
    }

    static String fullName(String label) {
        return label + DOMAIN;
    }

    void addRecords(Consumer<NameServer> records) {
        servers.forEach(records);
    }

    Path file(String name) {
        return directory.resolve(name);
    }

    ProcessCluster cluster() {
        return cluster;
    }

    /** Prepares the next member of the cluster. Its host has the label {@code m0}, {@code m1} and so on. */
    ServerProcess prepare(Path program) {
        int number = cluster.prepare(program);
        addRecords(server -> server.host(fullName("m" + number), "127.0.0.1"));
        return cluster.member(number).through(launcher().toArray(String[]::new));
    }

    Command start(String... arguments) {
        Command command = Command.start(
                Stream.concat(launcher().stream(), Stream.of(arguments)).toList());
        commands.add(command);
        return command;
    }

    private List<String> launcher() {
        String script = "for file in resolv.conf hosts; do mount --bind \"$0/$file\" /etc/$file || exit; done;"
                + " exec env -u HOSTNAME \"$@\"";
        return List.of("unshare", "--mount", "sh", "-c", script, directory.toString());
    }

    @Override
    public void close() {
        commands.forEach(Command::kill);
        cluster.close();
        servers.forEach(NameServer::close);
    }
}
