package dev.cairn.bench.load;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.cairn.bench.process.Waiting;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;

/**
 * A process of {@code bench/kubeload}, which sends the requests of Kubernetes' API servers with etcd's Go client. It
 * prints only a few lines, so it never waits for a reader. Confined to one thread.
 */
public final class Kubeload implements AutoCloseable {
    private static final String RUNNING = "running";

    private final Process process;
    private final BufferedReader output;
    private final List<String> load;
    private final List<String> lines = new ArrayList<>();

    /** The figures that the program has printed, by the names in its {@code load.go} and {@code search.go}. */
    public record Result(JsonObject figures) {
        /** Returns NaN for a quantile without samples. */
        public double get(String name) {
            return figures.has(name) ? figures.get(name).getAsDouble() : Double.NaN;
        }
    }

    /**
     * Starts the program.
     *
     * @param reach the arguments for connecting to the servers
     * @param load the other arguments
     */
    public Kubeload(Path program, List<String> reach, List<String> load) throws IOException {
        this.load = List.copyOf(load);
        List<String> command = new ArrayList<>(List.of(program.toString()));
        command.addAll(reach);
        command.addAll(load);
        process = new ProcessBuilder(command).redirectErrorStream(true).start();
        output = process.inputReader();
    }

    /** An argument with a duration. */
    public static String seconds(String flag, double seconds) {
        return String.format(Locale.ROOT, "%s=%.3fs", flag, seconds);
    }

    /** Returns when the first updates are due, or the program has ended. */
    public void awaitRunning() throws IOException {
        for (String line = output.readLine(); line != null && !line.equals(RUNNING); line = output.readLine()) {
            lines.add(line);
        }
    }

    /** Ends a load that was started with {@code --until-eof}. */
    public void endInput() throws IOException {
        process.getOutputStream().close();
    }

    /** Whether the program ends within this time. */
    public boolean endsWithin(long millis) throws IOException {
        try {
            return process.waitFor(millis, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            throw Waiting.interrupted(e);
        }
    }

    /**
     * Waits for the end of the program.
     *
     * @throws IOException if a request has failed or an event is missing
     */
    public void awaitSuccess() throws IOException {
        output.lines().filter(line -> !line.equals(RUNNING)).forEach(lines::add);
        if (process.onExit().join().exitValue() != 0) {
            throw new IOException("kubeload " + String.join(" ", load) + " failed:\n" + String.join("\n", lines));
        }
    }

    /** Waits like {@link #awaitSuccess()}. */
    public Result result() throws IOException {
        awaitSuccess();
        return new Result(JsonParser.parseString(lines.getLast()).getAsJsonObject());
    }

    @Override
    public void close() {
        process.destroyForcibly();
    }
}
