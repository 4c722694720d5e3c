package dev.cairn.it.flags;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.cairn.config.CommandLine;
import dev.cairn.config.ConfigNotice;
import dev.cairn.config.Outcome;
import dev.cairn.it.process.Command;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * How a process ended that could not start.
 *
 * @param exit its exit code
 * @param causes the lines that state the cause: the line before the usage, or message and error of the log
 */
record Ending(int exit, List<String> causes) {
    private static final Duration LIMIT = Duration.ofSeconds(30);
    private static final Pattern MESSAGE =
            Pattern.compile("\"level\":\"(warn|fatal)\".*\"msg\":\"((?:[^\"\\\\]|\\\\.)*)\"");
    private static final Pattern ERROR = Pattern.compile("\"error\":\"((?:[^\"\\\\]|\\\\.)*)\"");

    /** What Cairn reports in place of this ending of etcd, which blames discovery for every failed start. */
    Ending withoutDiscovery() {
        return new Ending(
                exit,
                causes.stream()
                        .map(cause -> cause.replaceFirst("^discovery failed: ", "failed to start: "))
                        .toList());
    }

    /** Runs a process to completion. */
    static Ending of(Path program, List<String> arguments, Map<String, String> environment, Path directory) {
        List<String> command = new ArrayList<>(List.of(program.toString()));
        command.addAll(arguments);
        Command.Result result =
                Command.start(command, environment, directory).input("").await(LIMIT);
        return new Ending(result.exit(), causes(result.err()));
    }

    /**
     * Parses a command line in this process, as main does before it starts anything; null if the server would start.
     */
    static @org.jspecify.annotations.Nullable Ending ofReading(
            List<String> arguments, Map<String, String> environment) {
        if (!(CommandLine.read(arguments, environment) instanceof Outcome.Exit exit)) {
            return null;
        }
        if (!exit.stderr().isEmpty()) {
            return new Ending(exit.status(), causes(exit.stderr()));
        }
        List<String> causes = new ArrayList<>();
        for (ConfigNotice notice : exit.notices()) {
            String error = notice.fields().stream()
                    .filter(field -> field.key().equals("error"))
                    .map(field -> ": " + field.value())
                    .findFirst()
                    .orElse("");
            if (notice.severity() != ConfigNotice.Severity.INFO && !error.isEmpty()) {
                causes.add(notice.message() + error);
            }
        }
        return new Ending(exit.status(), causes);
    }

    private static List<String> causes(String standardError) {
        List<String> causes = new ArrayList<>();
        for (String line : standardError.lines().toList()) {
            if (!line.startsWith("{")) {
                // Followed by the usage or a stack trace.
                causes.add(line);
                break;
            }
            Matcher message = MESSAGE.matcher(line);
            Matcher error = ERROR.matcher(line);
            if (message.find() && error.find()) {
                causes.add(message.group(2) + ": " + unescaped(error.group(1)));
            }
        }
        return causes;
    }

    private static String unescaped(String json) {
        return new String(
                json.replace("\\\"", "\"")
                        .replace("\\n", "\n")
                        .replace("\\t", "\t")
                        .replace("\\\\", "\\")
                        .getBytes(UTF_8),
                UTF_8);
    }
}
