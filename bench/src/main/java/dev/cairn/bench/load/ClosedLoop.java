package dev.cairn.bench.load;

import dev.cairn.bench.process.Waiting;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Results of etcd's own load generator, {@code benchmark}: a number of clients, each of which sends its next request
 * when the previous one has been answered.
 *
 * @param perSecond responses per second
 * @param p50Millis median latency
 * @param p99Millis 99th percentile of the latency
 */
public record ClosedLoop(double perSecond, double p50Millis, double p99Millis) {
    private static final Pattern RATE = Pattern.compile("Requests/sec:\\s+([0-9.]+)");
    private static final Pattern QUANTILE = Pattern.compile("\\n\\s*([0-9.]+)% in ([0-9.]+) secs");

    /**
     * Runs the tool to completion.
     *
     * @param reach the arguments for connecting to the servers
     * @param load the arguments for the load, the clients and the number of requests
     * @throws IOException if it fails, with its output
     */
    public static ClosedLoop run(Path benchmark, List<String> reach, List<String> load) throws IOException {
        List<String> command = command(benchmark, reach, load);
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        try {
            if (process.waitFor() != 0) {
                throw new IOException(String.join(" ", command) + " failed:\n" + output);
            }
        } catch (InterruptedException e) {
            throw Waiting.interrupted(e);
        }
        return parse(output);
    }

    private static List<String> command(Path benchmark, List<String> reach, List<String> load) {
        List<String> command = new ArrayList<>(List.of(benchmark.toString(), "--precise"));
        command.addAll(reach);
        command.addAll(load);
        return command;
    }

    /** Parses the tool's output. Some of its commands print several summaries; the last one counts. */
    static ClosedLoop parse(String output) throws IOException {
        if (output.contains("Error distribution")) {
            throw new IOException("some requests failed:\n" + output);
        }
        double rate = Double.NaN;
        for (Matcher matcher = RATE.matcher(output); matcher.find(); ) {
            rate = Double.parseDouble(matcher.group(1));
        }
        double p50 = Double.NaN;
        double p99 = Double.NaN;
        for (Matcher matcher = QUANTILE.matcher(output); matcher.find(); ) {
            double millis = Double.parseDouble(matcher.group(2)) * 1000;
            switch (matcher.group(1)) {
                case "50" -> p50 = millis;
                case "99" -> p99 = millis;
                default -> {}
            }
        }
        if (Double.isNaN(rate)) {
            throw new IOException("no throughput in the output of the benchmark tool:\n" + output);
        }
        return new ClosedLoop(rate, p50, p99);
    }
}
