package dev.cairn.bench.process;

import dev.cairn.bench.process.Waiting.Condition;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One server process, ours or etcd, that can be stopped and restarted on the same data. Confined to one thread, except
 * for {@link #usage()}.
 */
public final class Server implements AutoCloseable {
    private static final String READY = "ready to serve client requests";
    private static final int REMEMBERED_LINES = 20;

    /** More than any workload needs, and the same for both servers. */
    private static final String QUOTA = "--quota-backend-bytes=" + (64L << 30);

    private static final long PROBE_MILLIS = 50;

    private final ProcessBuilder builder;
    private final Path errors;
    private final String target;
    private final Path data;

    /** The flags that a restore shares with the server. */
    private final List<String> identity;

    private volatile @Nullable Process process;
    private long launchedAtNanos;
    private @Nullable Condition probe;

    /**
     * Does not start the server.
     *
     * @param cluster the value of {@code --initial-cluster}
     * @param further options in addition to addresses, name and data directory
     */
    Server(Setting setting, Path binary, Path data, String name, Ports ports, String cluster, List<String> further) {
        String scheme = setting.scheme();
        target = ports.client();
        this.data = data;
        errors = data.resolveSibling(name + ".log");
        identity = List.of(
                "--name=" + name,
                "--data-dir=" + data,
                "--initial-advertise-peer-urls=" + ports.peerUrl(),
                "--initial-cluster=" + cluster);
        List<String> command = new ArrayList<>(List.of(
                binary.toString(),
                "--listen-client-urls=" + scheme + "://" + target,
                "--advertise-client-urls=" + scheme + "://" + target,
                "--listen-peer-urls=" + scheme + "://" + ports.peerListener(),
                QUOTA));
        command.addAll(identity);
        command.addAll(further);
        builder = new ProcessBuilder(command).redirectErrorStream(true);
    }

    /**
     * Lets the server log only errors and the pauses of its collector. It then does not log that it is ready.
     *
     * @param serves whether the server answers a request
     */
    void logQuietly(CollectorLog collectorLog, Condition serves) {
        builder.command().add("--log-level=error");
        builder.redirectOutput(errors.toFile());
        collectorLog.enableIn(builder.environment());
        probe = serves;
    }

    /** @param prefix a command that replaces itself with the server's, which follows it */
    void runUnder(List<String> prefix) {
        builder.command().addAll(0, prefix);
    }

    /** Creates the data directory from a snapshot. */
    public void restore(Path etcdutl, Path snapshot) throws IOException {
        List<String> arguments = new ArrayList<>(List.of("snapshot", "restore", snapshot.toString()));
        arguments.addAll(identity);
        Tools.run(etcdutl, arguments);
    }

    void deleteData() throws IOException {
        Directories.remove(data);
    }

    /** The length of the database file, ours or etcd's. */
    public double storeFileBytes() throws IOException {
        Path ours = data.resolve("member/lmdb/data.mdb");
        return Files.size(Files.exists(ours) ? ours : data.resolve("member/snap/db"));
    }

    /** The length of all files: the database, the log and snapshots. */
    public double dataDirectoryBytes() {
        return Directories.bytes(data);
    }

    /** Host and port for clients. */
    public String target() {
        return target;
    }

    /**
     * Returns when the server is ready.
     *
     * @return milliseconds from the start of the process until it was ready
     * @throws IllegalStateException if the process ends earlier
     */
    public double start() throws IOException {
        launch();
        return awaitReady();
    }

    /** Returns immediately: one of three members becomes ready only after another one has been started. */
    public void launch() throws IOException {
        launchedAtNanos = System.nanoTime();
        process = builder.start();
    }

    double awaitReady() throws IOException {
        return probe == null ? awaitReadyLine() : awaitAnswer(PROBE_MILLIS, probe);
    }

    /** Returns the milliseconds from the start of the process until the probe has succeeded. */
    public double awaitAnswer(long pauseMillis, Condition serves) throws IOException {
        Waiting.until(target + " to serve", pauseMillis, () -> {
            if (!running().isAlive()) {
                throw new IllegalStateException("server exited before it was ready:\n" + Files.readString(errors));
            }
            return serves.holds();
        });
        return (System.nanoTime() - launchedAtNanos) / 1e6;
    }

    private double awaitReadyLine() throws IOException {
        BufferedReader log = running().inputReader();
        Deque<String> lastLines = new ArrayDeque<>();
        for (String line = log.readLine(); line != null; line = log.readLine()) {
            if (line.contains(READY)) {
                double millis = (System.nanoTime() - launchedAtNanos) / 1e6;
                Thread drain = new Thread(() -> drain(log), "log");
                drain.setDaemon(true);
                drain.start();
                return millis;
            }
            if (lastLines.size() == REMEMBERED_LINES) {
                lastLines.removeFirst();
            }
            lastLines.addLast(line);
        }
        throw new IllegalStateException("server exited before it was ready:\n" + String.join("\n", lastLines));
    }

    private static void drain(BufferedReader log) {
        try {
            while (log.readLine() != null) {
                // The log must be read, since a server whose output pipe is full blocks.
            }
        } catch (IOException e) {
            // The process has ended.
        }
    }

    /** The resource usage of the process that was started last. */
    public Usage usage() {
        return new Usage(running().pid());
    }

    private Process running() {
        Process started = process;
        if (started == null) {
            throw new IllegalStateException(target + " is not running");
        }
        return started;
    }

    /** Stops the server gracefully, with SIGTERM; returns when it has ended. */
    public void stop() {
        Process started = process;
        if (started == null) {
            return;
        }
        started.destroy();
        try {
            if (!started.waitFor(60, TimeUnit.SECONDS)) {
                started.destroyForcibly().waitFor();
            }
        } catch (InterruptedException e) {
            started.destroyForcibly();
            Thread.currentThread().interrupt();
        }
    }

    /** Sends SIGTERM; returns immediately. */
    void terminate() {
        running().destroy();
    }

    /** Kills the server like {@code kill -9}; returns immediately. */
    public void kill() {
        running().destroyForcibly();
    }

    /** Suspends the process with SIGSTOP. As with a lost machine, its connections stay open and silent. */
    public void freeze() throws IOException {
        Process kill = new ProcessBuilder("sh", "-c", "kill -STOP " + running().pid())
                .inheritIO()
                .start();
        try {
            if (kill.waitFor() != 0) {
                throw new IOException("failed to freeze " + target);
            }
        } catch (InterruptedException e) {
            throw Waiting.interrupted(e);
        }
    }

    /** Returns when the process has ended after {@link #kill()} or {@link #terminate()}. */
    public void awaitEnd() throws IOException {
        try {
            if (!running().waitFor(60, TimeUnit.SECONDS)) {
                throw new IOException(target + " did not exit");
            }
        } catch (InterruptedException e) {
            throw Waiting.interrupted(e);
        }
    }

    /** Kills the server if it was started; returns when it has ended. */
    void discard() throws IOException {
        if (process != null) {
            kill();
            awaitEnd();
        }
    }

    @Override
    public void close() {
        stop();
    }
}
