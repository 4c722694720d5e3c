package dev.cairn.it.v2.admin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.process.Command;
import dev.cairn.it.process.ServerProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A script for {@code ETCDCTL_API=2 etcdctl}: one command per line, with arguments separated by spaces; the text after
 * {@code <} is the standard input. ID in arguments stands for the member's ID. Immutable.
 */
record CtlSession(List<String> lines) {
    private static final Duration LIMIT = Duration.ofSeconds(30);
    private static final Map<String, String> V2 = Map.of("ETCDCTL_API", "2");

    /** The default of two seconds for a request is too short to hash a password beside other tests. */
    private static final List<String> TIMEOUTS = List.of("--timeout=10s", "--total-timeout=20s");

    static CtlSession of(String... lines) {
        return new CtlSession(Arrays.asList(lines));
    }

    /** The output and the exit code of a command, with placeholders for values that differ between servers. */
    record Step(String line, int exit, String out, String err) {}

    /** Runs all commands against a server with one member. */
    List<Step> run(ServerProcess server, UnaryOperator<String> normal) {
        List<Step> steps = new ArrayList<>();
        String id = Exchange.memberId(server);
        for (String line : lines) {
            String[] parts = line.split(" < ", 2);
            Command.Result result = run(server, parts[0].replace("ID", id), parts.length == 1 ? "" : parts[1] + "\n");
            steps.add(new Step(
                    line,
                    result.exit(),
                    normal.apply(Exchange.normal(server, result.out())),
                    normal.apply(Exchange.normal(server, withoutTerminal(result.err())))));
        }
        return steps;
    }

    /** Removes errors of stty, which cannot disable the echo without a terminal. */
    private static String withoutTerminal(String text) {
        return text.lines().filter(line -> !line.contains("stty")).reduce("", (some, line) -> some + line + "\n");
    }

    static Command.Result run(ServerProcess server, String arguments, String typed) {
        return start(server, arguments).input(typed).await(LIMIT);
    }

    /** Starts a command that waits for an event. */
    static Command start(ServerProcess server, String arguments) {
        List<String> command =
                new ArrayList<>(List.of(Etcd34Programs.etcdctl().toString(), "--endpoints", server.clientUrl()));
        command.addAll(TIMEOUTS);
        Matcher words = Pattern.compile("'([^']*)'|(\\S+)").matcher(arguments);
        while (words.find()) {
            command.add(words.group(1) == null ? words.group(2) : words.group(1));
        }
        return Command.start(command, V2, Path.of("").toAbsolutePath());
    }

    /** Runs the script against both servers and compares each step. */
    void compare(ServerProcess real, ServerProcess ours, UnaryOperator<String> normal) {
        List<Step> expected = run(real, normal);
        List<Step> actual = run(ours, normal);
        for (int i = 0; i < lines.size(); i++) {
            assertThat(actual.get(i)).as("step %d", i + 1).isEqualTo(expected.get(i));
        }
    }
}
