package dev.cairn.etcdutl;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.cairn.client.EtcdException;
import dev.cairn.config.ConfigException;
import dev.cairn.config.Manual;
import dev.cairn.config.Release;
import dev.cairn.crypto.ProcessTls;
import dev.cairn.failpoint.FailPoints;
import dev.cairn.files.ProcessName;
import dev.cairn.gotext.GoErrors;
import dev.cairn.member.stop.StartException;
import dev.cairn.mvcc.DamagedStoreException;
import dev.cairn.mvcc.backend.BackendException;
import dev.cairn.proto.EtcdVersion;
import dev.cairn.telemetry.logging.StartConfigurator;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.util.List;
import java.util.logging.LogManager;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/** The {@code etcdutl} command. Exits with 0, or prints a line to standard error and exits with another status. */
@Command(
        name = "etcdutl",
        description = "Administers the files of a stopped Cairn member, and a running cluster.",
        mixinStandardHelpOptions = true,
        versionProvider = Main.Version.class,
        synopsisSubcommandLabel = "COMMAND")
public final class Main implements Runnable {
    /** The exit status of a Go program that panics. */
    private static final int EXIT_PANIC = 2;

    @Option(
            names = {"-w", "--write-out"},
            scope = CommandLine.ScopeType.INHERIT,
            paramLabel = "FORM",
            description = "Output format: simple, table, json or fields.",
            defaultValue = "simple")
    private String output = "";

    @Option(
            names = "--timeout",
            scope = CommandLine.ScopeType.INHERIT,
            paramLabel = "DURATION",
            description = "How long to wait for the lock of a running server, 0 for no limit.",
            defaultValue = "10s")
    private Duration timeout = Duration.ZERO;

    @CommandLine.Spec
    private CommandLine.Model.CommandSpec spec = CommandLine.Model.CommandSpec.create();

    private boolean outputUsed;

    private Main() {}

    /** The options that all commands share. */
    static Main of(CommandLine.Model.CommandSpec spec) {
        return (Main) spec.root().userObject();
    }

    Duration timeout() {
        return timeout;
    }

    Output output() throws CommandException {
        outputUsed = true;
        return Output.of(output);
    }

    public static void main(String[] commandLine) {
        String[] arguments = ProcessName.adopt("etcdutl", commandLine);
        if (List.of(arguments).equals(List.of("version"))) {
            // Scripts and probes ask for it, and loading the parser would take most of their time.
            Version.OF_ETCD.forEach(System.out::println);
            return;
        }
        StartConfigurator.ownProcess();
        // gRPC would print each failed lookup through the JDK's logging. The commands report failures themselves.
        LogManager.getLogManager().reset();
        ProcessTls.claimProcess();
        String refusal = FailPoints.open(System.getenv(), message -> {
            System.err.println(message);
            System.exit(EXIT_PANIC);
        });
        if (refusal != null) {
            System.err.println("Error: " + refusal);
        }
        System.exit(refusal == null ? run(arguments) : CommandException.FAILURE);
    }

    /** Runs a command on the standard streams, and returns its exit status. */
    public static int run(String... arguments) {
        // UTF-8 in every locale: the frames of tables are not ASCII.
        PrintWriter out = new PrintWriter(System.out, true, UTF_8);
        return run(out, new PrintWriter(System.err, true, System.err.charset()), arguments);
    }

    /** Runs a command, and returns its exit status. Several commands may run at the same time. */
    public static int run(PrintWriter out, PrintWriter err, String... arguments) {
        // picocli would load and initialize these types, which only CobraSyntax and the commands parse.
        System.setProperty("picocli.converters.excludes", "java.sql.*,java.time.*");
        Main main = new Main();
        CommandLine line = new CommandLine(main);
        commandsFor(CobraSyntax.firstCommand(line, arguments)).forEach(line::addSubcommand);
        line.getHelpSectionMap()
                .put(
                        CommandLine.Model.UsageMessageSpec.SECTION_KEY_FOOTER,
                        help -> "\nTo read and write keys, use etcdctl.\n" + Manual.sentence() + "\n");

        line.setOut(out).setErr(err);
        line.setExecutionStrategy(DirectoryOwners::execute);
        line.setExecutionExceptionHandler((failure, command, parsed) -> {
            command.getErr().println("Error: " + reason(failure));
            return failure instanceof CommandException expected ? expected.exit() : CommandException.FAILURE;
        });
        line.setParameterExceptionHandler((failure, words) -> refuse(failure));
        int status;
        try {
            status = line.execute(CobraSyntax.rewrite(line, arguments));
        } catch (ParameterException failure) {
            status = refuse(failure);
        }
        if (status == 0 && !main.outputUsed && !main.output.equals("simple")) {
            line.getErr().println("--write-out has no effect on this command");
        }
        return status;
    }

    /** Building all commands takes longer than most of them run. Usage texts and the completion need them all. */
    private static List<Class<?>> commandsFor(String name) {
        List<Class<?>> all = List.of(
                AuditCommand.class,
                BackupCommand.class,
                CheckCommand.class,
                CompletionCommand.class,
                DefragCommand.class,
                DoctorCommand.class,
                DumpCommand.class,
                ExportCommand.class,
                HashKvCommand.class,
                LogCommand.class,
                MemberCommand.class,
                PreflightCommand.class,
                QuotaCommand.class,
                RecoverCommand.class,
                SnapshotCommand.class,
                TopCommand.class,
                UndoCommand.class,
                CommandLine.HelpCommand.class,
                VersionCommand.class);
        return all.stream()
                .filter(type -> type != CompletionCommand.class && type != CommandLine.HelpCommand.class)
                .filter(type -> type.getAnnotation(Command.class).name().equals(name))
                .findFirst()
                .<List<Class<?>>>map(List::of)
                .orElse(all);
    }

    /** Without a command, the tool prints its usage. */
    @Override
    public void run() {
        spec.commandLine().usage(spec.commandLine().getOut());
    }

    private static int refuse(ParameterException failure) {
        CommandLine command = failure.getCommandLine();
        command.getErr().println("Error: " + failure.getMessage());
        if (failure instanceof CommandLine.MissingParameterException) {
            command.usage(command.getErr());
        } else {
            command.getErr().println("Run '" + command.getCommandSpec().qualifiedName() + " --help' for usage.");
        }
        return CommandException.FAILURE;
    }

    /** etcd's tool accepts arguments after commands that take none. */
    static void warnOfUnused(CommandLine.Model.CommandSpec spec, List<String> arguments) {
        if (!arguments.isEmpty()) {
            spec.commandLine().getErr().println("these arguments have no effect: " + String.join(" ", arguments));
        }
    }

    /** The text for an error line: the message of an expected failure, or the exception's class and message. */
    static String reason(Exception failure) {
        if (failure instanceof StatusRuntimeException refused) {
            return ClusterConnection.reason(refused.getStatus());
        }
        if (failure instanceof NoSuchFileException missing) {
            return missing.getFile() + ": no such file or directory";
        }
        if (failure instanceof ConfigException refused) {
            return refused.lines();
        }
        // The message of a FileSystemException only names the file; its class says what went wrong.
        boolean expected = failure instanceof StartException
                || failure instanceof CommandException
                || failure instanceof EtcdException
                || failure instanceof DamagedStoreException
                || failure instanceof BackendException
                || failure instanceof IOException && !(failure instanceof FileSystemException);
        return expected ? GoErrors.text(failure) : failure.toString();
    }

    /** The output of {@code --version}, which etcd's tool lacks. The command {@code version} has only etcd's lines. */
    static final class Version implements CommandLine.IVersionProvider {
        static final List<String> OF_ETCD =
                List.of("etcdutl version: " + EtcdVersion.SERVER, "API version: " + EtcdVersion.API);

        @Override
        public String[] getVersion() {
            return Stream.concat(OF_ETCD.stream(), Stream.of("Git SHA: " + Release.gitSha()))
                    .toArray(String[]::new);
        }
    }

    @Command(name = "version", description = "Prints the version of etcdutl.", mixinStandardHelpOptions = true)
    static final class VersionCommand implements Runnable {
        @CommandLine.Spec
        private CommandLine.Model.CommandSpec spec = CommandLine.Model.CommandSpec.create();

        @CommandLine.Parameters(hidden = true)
        private List<String> unused = List.of();

        @Override
        public void run() {
            warnOfUnused(spec, unused);
            for (String each : Version.OF_ETCD) {
                spec.commandLine().getOut().println(each);
            }
        }
    }
}
