package dev.cairn.bench.process;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The pauses of the garbage collectors of servers, from the log of each JVM. A background thread of the JVM writes the
 * log, so that no pause waits for the disk. etcd writes none. Immutable.
 *
 * @param directory holds one file for each process
 */
public record CollectorLog(Path directory) {
    /** The JVM reads this variable after its command line, on which the start script turns all logs off. */
    private static final String OPTIONS = "_JAVA_OPTIONS";

    private static final Pattern PAUSE = Pattern.compile("\\[(\\d+)ms\\s*] GC\\(\\d+\\) .*?Pause (\\w+).* ([\\d.]+)ms");

    /**
     * One stop of all threads.
     *
     * @param endMillis the time of day, like {@link System#currentTimeMillis()}
     * @param full whether it collected the whole heap
     */
    public record Pause(long endMillis, double millis, boolean full) {}

    void enableIn(Map<String, String> environment) {
        // ZGC logs its pauses as phases.
        String log =
                "-Xlog:async -Xlog:gc,gc+phases:file=" + directory.resolve("gc-%p.log") + ":timemillis:filecount=0";
        environment.merge(OPTIONS, log, (given, added) -> given + " " + added);
    }

    /** The pauses of all servers so far; empty if no server is a JVM. */
    public Optional<List<Pause>> pauses() throws IOException {
        List<Pause> pauses = new ArrayList<>();
        boolean found = false;
        try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, "gc-*.log")) {
            for (Path file : files) {
                found = true;
                for (String line : Files.readAllLines(file)) {
                    Matcher pause = PAUSE.matcher(line);
                    if (pause.matches()) {
                        pauses.add(new Pause(
                                Long.parseLong(pause.group(1)),
                                Double.parseDouble(pause.group(3)),
                                pause.group(2).equals("Full")));
                    }
                }
            }
        }
        return found ? Optional.of(pauses) : Optional.empty();
    }
}
