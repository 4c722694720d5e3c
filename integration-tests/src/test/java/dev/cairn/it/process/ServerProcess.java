package dev.cairn.it.process;

import dev.cairn.config.CommandLine;
import dev.cairn.config.LogSettings;
import dev.cairn.config.Outcome;
import dev.cairn.config.ServerConfig;
import dev.cairn.testing.Ports;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * One server, ours or etcd, with a data directory that is kept when the process ends, so that the server can be stopped
 * or killed and started again. Confined to one thread; any thread may read the log.
 *
 * <p>A member of ours runs inside the JVM of the test, as a {@link HostedRun}, unless it needs a process. It does if it
 * has variables, fail points, a launcher, settings of the log or flags that are refused; if the test has
 * {@link OwnProcesses}; and if the tests run with the shipped settings or another build.
 *
 * <p>A server is ready when it has logged the corresponding line of etcd. The client port is chosen once and kept over
 * restarts, since clients reconnect to it. Every failure contains the last lines of the log.
 */
public final class ServerProcess implements AutoCloseable {
    private static final String LOG_FILE = "server.log";
    private static final Duration START_LIMIT = Duration.ofSeconds(60);
    private static final Duration TOOL_LIMIT = Duration.ofMinutes(2);

    private Path binary;
    private final Path directory;
    private List<String> flags;
    private List<String> peerTls = List.of();
    private List<String> clientTls = List.of();
    private List<String> launcher = List.of();
    private Map<String, String> variables = Map.of();
    private String host = "127.0.0.1";
    private int clientPort;
    private int peerPort;
    private boolean controlled;
    private int controlPort;
    private String startTerms = "";
    private final boolean ownProcess = OwnProcesses.Choice.isWanted();
    private volatile @Nullable ServerRun run;
    private volatile @Nullable ServerLog log;
    private boolean frozen;

    private ServerProcess(Path binary, Path directory, List<String> flags) {
        this.binary = binary;
        this.directory = directory;
        this.flags = List.copyOf(flags);
    }

    /** A server that has not been started; {@code directory} contains its data and its log. */
    public static ServerProcess prepare(Path binary, Path directory, String... flags) {
        return new ServerProcess(binary, directory, List.of(flags));
    }

    /** Starts a server and waits until it is ready. */
    public static ServerProcess start(Path binary, Path directory, String... flags) {
        ServerProcess server = prepare(binary, directory, flags);
        server.start();
        return server;
    }

    /** Chooses the ports now, for use in the settings of other processes before the first start. */
    public ServerProcess reserve() {
        clientPort = Ports.next();
        peerPort = Ports.next();
        return this;
    }

    /**
     * The flags of the next starts, in addition to those that every server gets; the last one of the same name counts.
     */
    public ServerProcess withFlags(String... more) {
        flags = List.of(more);
        return this;
    }

    /** The environment variables of the next starts. */
    public ServerProcess withVariables(Map<String, String> more) {
        variables = Map.copyOf(more);
        return this;
    }

    /** The options of the JVM for the next starts. They replace all {@linkplain #withVariables variables}. */
    public ServerProcess withJavaOptions(String options) {
        return withVariables(Map.of("CAIRN_JAVA_OPTS", options));
    }

    /** The program of the next starts, with the same data and ports. */
    public ServerProcess withProgram(Path program) {
        binary = program;
        return this;
    }

    /** The next start finds no data; existing data is moved to another directory. */
    public ServerProcess withoutData() {
        try {
            Files.move(dataDirectory(), directory.resolve("data-" + System.nanoTime()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return this;
    }

    /** Runs the server on a machine of this network. */
    ServerProcess on(Network network, int machine) {
        launcher = network.launcher(machine);
        host = network.host(machine);
        return this;
    }

    /** Starts the server through this command, which gets the server's command as further arguments. */
    public ServerProcess through(String... command) {
        launcher = List.of(command);
        return this;
    }

    /** The status and the text of a page of the client port. */
    public String page(String path) {
        return Http.request(this, "GET", clientUrl() + path, "");
    }

    /** Uses TLS between members, with these flags for every start. */
    public ServerProcess withPeerTls(List<String> tlsFlags) {
        peerTls = List.copyOf(tlsFlags);
        return this;
    }

    /** Uses TLS for clients, with these flags for every start. */
    public ServerProcess withClientTls(List<String> tlsFlags) {
        clientTls = List.copyOf(tlsFlags);
        return this;
    }

    /** Runs etcdctl against this server. */
    public Command.Result ctl(String... arguments) {
        return Command.run(Command.etcdctl(this, arguments), TOOL_LIMIT);
    }

    /** Enables the control of fail points at {@link #controlUrl}, from the next start on. */
    public ServerProcess withFailPoints() {
        controlled = true;
        return this;
    }

    /** Sets fail points for the next starts, as {@code name=terms;name=terms}; an empty string sets none. */
    public ServerProcess startWith(String terms) {
        startTerms = terms;
        return this;
    }

    /** Starts the process and waits until it is ready. */
    public void start() {
        String failure = tryStart(START_LIMIT);
        if (failure != null) {
            throw new AssertionError(failure + "\n" + logTail());
        }
    }

    /**
     * Starts the process; returns null if it becomes ready, otherwise the reason why not. In that case the process has
     * ended.
     */
    public @Nullable String tryStart(Duration limit) {
        if (isRunning()) {
            throw new IllegalStateException("already running");
        }
        if (clientPort == 0) {
            clientPort = Ports.next();
            peerPort = Ports.next();
        }
        frozen = false;
        ServerLog lines;
        ServerRun started;
        try {
            lines = new ServerLog(Files.createDirectories(directory).resolve(LOG_FILE));
            log = lines;
            started = launch(lines);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        run = started;
        try {
            CompletableFuture.anyOf(lines.ready(), started.exit()).get(limit.toNanos(), TimeUnit.NANOSECONDS);
            return lines.ready().isDone()
                    ? null
                    : binary + " ended before it was ready, exit code "
                            + started.exit().join();
        } catch (ExecutionException e) {
            throw new AssertionError("Failed to run " + binary + "\n" + logTail(), e.getCause());
        } catch (TimeoutException e) {
            kill();
            return binary + " was not ready after " + limit;
        } catch (InterruptedException e) {
            kill();
            Thread.currentThread().interrupt();
            throw new AssertionError("Interrupted while starting " + binary, e);
        }
    }

    private ServerRun launch(ServerLog lines) throws IOException {
        List<String> arguments = new ArrayList<>(List.of(
                "--name=default",
                "--data-dir=" + dataDirectory(),
                "--listen-client-urls=" + clientUrl(),
                "--advertise-client-urls=" + clientUrl(),
                "--listen-peer-urls=" + peerUrl(),
                "--initial-advertise-peer-urls=" + peerUrl(),
                "--initial-cluster=default=" + peerUrl()));
        arguments.addAll(peerTls);
        arguments.addAll(clientTls);
        arguments.addAll(flags);
        Map<String, String> environment = new HashMap<>(variables);
        if (controlled) {
            controlPort = Ports.next();
            environment.put("GOFAIL_HTTP", host + ":" + controlPort);
        }
        if (!startTerms.isEmpty()) {
            environment.put("GOFAIL_FAILPOINTS", startTerms);
        }
        if (!ownProcess
                && Programs.mayRunHosted(binary)
                && launcher.isEmpty()
                && environment.isEmpty()
                && CommandLine.read(arguments, Map.of()) instanceof Outcome.Start(ServerConfig config)
                && config.log().equals(LogSettings.DEFAULT)) {
            return new HostedRun(config, lines);
        }
        List<String> command = new ArrayList<>(launcher);
        command.add(binary.toString());
        command.addAll(arguments);
        ProcessBuilder builder = Programs.builder(command);
        builder.environment().putAll(environment);
        return new ChildRun(builder, directory, lines);
    }

    /** Runs {@link #tryStart} on a new thread. From now on, {@link #logTail} has no line of an earlier run. */
    public Thread startInBackground(Duration limit) {
        log = null;
        Thread starting = new Thread(() -> tryStart(limit), "server-start");
        starting.start();
        return starting;
    }

    /** Sends SIGKILL and waits for the end. */
    public void kill() {
        ServerRun current = current();
        current.kill();
        // An interrupt does not end this wait, so that no server outlives a test that has timed out.
        current.exit()
                .copy()
                .orTimeout(TOOL_LIMIT.toNanos(), TimeUnit.NANOSECONDS)
                .join();
    }

    /** Sends a signal, such as {@code STOP}. */
    public void signal(String name) {
        Command.run(List.of("kill", "-" + name, Long.toString(pid())), START_LIMIT)
                .success();
        frozen = name.equals("STOP") || (frozen && !name.equals("CONT"));
    }

    /** Sends SIGTERM and waits for the end; returns the exit code as a shell would report it. */
    public int terminate(Duration limit) {
        current().terminate();
        Integer status = awaitEnd(limit);
        if (status == null) {
            kill();
            throw new AssertionError("Still running " + limit + " after SIGTERM\n" + logTail());
        }
        return status;
    }

    /** Waits until the process ends on its own; returns its exit code, or null if it is still running. */
    public @Nullable Integer awaitEnd(Duration limit) {
        return current().awaitExit(limit);
    }

    /** Waits until the condition holds; a failure contains the description. */
    public void await(String what, Duration limit, Callable<Boolean> condition) {
        try {
            Awaitility.await(what)
                    .atMost(limit)
                    .pollDelay(Duration.ZERO)
                    .pollInterval(Duration.ofMillis(20))
                    .until(condition);
        } catch (ConditionTimeoutException e) {
            throw new AssertionError("Not within " + limit + ": " + what + "\n" + logTail(), e);
        }
    }

    /**
     * Waits until a new server has its cluster version and its storage version. If etcd is elected before its database
     * has committed a term, it sets the storage version only four seconds later.
     */
    public void awaitStorageVersion() {
        await("the storage version", START_LIMIT, () -> page("/version").contains("\"storage\":\"3.7.0\""));
    }

    public boolean isRunning() {
        ServerRun current = run;
        return current != null && !current.exit().isDone();
    }

    public Path program() {
        return binary;
    }

    public long pid() {
        return current().pid();
    }

    /** Host and port for gRPC and the tools. */
    public String target() {
        return host + ":" + clientPort;
    }

    public int clientPort() {
        return clientPort;
    }

    public String clientUrl() {
        return (clientTls.isEmpty() ? "http" : "https") + "://" + target();
    }

    /** The URL for other members. */
    public String peerUrl() {
        return (peerTls.isEmpty() ? "http" : "https") + "://" + host + ":" + peerPort;
    }

    /** The URL for controlling fail points. */
    public String controlUrl() {
        return "http://" + host + ":" + controlPort;
    }

    /** The directory with the data and the log. */
    public Path directory() {
        return directory;
    }

    public Path dataDirectory() {
        return directory.resolve("data");
    }

    /** The log of all runs. */
    public String log() {
        try {
            return Files.readString(directory.resolve(LOG_FILE));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The last lines of the log of this run. */
    public String logTail() {
        ServerLog current = log;
        return "--- log of " + binary + " (" + directory + ")\n" + (current == null ? "" : current.tail());
    }

    /** Lets a running server look for {@link Leaks}, unless it is frozen, and kills it. */
    @Override
    public void close() {
        if (run != null) {
            if (isRunning() && !frozen) {
                current().checkLeaks();
            }
            kill();
        }
    }

    private ServerRun current() {
        return Objects.requireNonNull(run, "never started");
    }
}
