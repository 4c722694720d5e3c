package dev.cairn.it.backup;

import dev.cairn.etcdutl.Main;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.Programs;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/**
 * Runs our {@code etcdutl} or the official one. Ours runs in the test's JVM, which saves a JVM start for each call.
 * Where the process matters, use {@link Command#etcdutl}. Thread-safe.
 */
public final class Etcdutl {
    private Etcdutl() {}

    /** Runs our tool. */
    public static Command.Result ours(String... arguments) {
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        int exit = Main.run(new PrintWriter(out), new PrintWriter(err), arguments);
        return new Command.Result(List.of(arguments), exit, out.toString(), err.toString());
    }

    /** Runs the official tool. */
    public static Command.Result real(String... arguments) {
        return Command.run(
                Stream.concat(Stream.of(Programs.real("etcdutl").toString()), Stream.of(arguments))
                        .toList(),
                Duration.ofMinutes(1));
    }
}
