package dev.cairn.etcdutl;

import dev.cairn.etcdutl.print.TextTable;
import dev.cairn.json.JsonWriter;
import dev.cairn.telemetry.logging.HumanBytes;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code etcdutl snapshot}: commands for snapshot files. */
@Command(
        name = "snapshot",
        description = "Manages snapshot files.",
        mixinStandardHelpOptions = true,
        subcommands = {CommandLine.HelpCommand.class, SnapshotCommand.Status.class, SnapshotRestoreCommand.class})
final class SnapshotCommand implements Runnable {
    @CommandLine.Spec
    private CommandLine.Model.CommandSpec spec = CommandLine.Model.CommandSpec.create();

    @Override
    public void run() {
        spec.commandLine().usage(spec.commandLine().getOut());
    }

    @Command(
            name = "status",
            description = "Prints hash, revision, number of keys, size and storage version of a snapshot file.",
            mixinStandardHelpOptions = true)
    static final class Status implements Callable<Integer> {
        private static final List<String> TITLES = List.of("HASH", "REVISION", "TOTAL KEYS", "TOTAL SIZE", "VERSION");

        @CommandLine.Spec
        private CommandLine.Model.CommandSpec spec = CommandLine.Model.CommandSpec.create();

        @Parameters(
                paramLabel = "FILE",
                arity = "0..*",
                description = "Path to the snapshot, or to the database of a stopped etcd.")
        private List<Path> files = List.of();

        @Override
        public Integer call() throws Exception {
            if (files.size() != 1) {
                throw new CommandException(
                        "snapshot status requires exactly one argument", CommandException.BAD_ARGUMENTS);
            }
            Path file = files.getFirst();
            if (!Files.exists(file)) {
                throw new CommandException("stat " + file + ": no such file or directory", CommandException.FAILURE);
            }
            Output output = Main.of(spec).output();
            SnapshotStatus status = SnapshotStatus.of(file);
            PrintWriter out = spec.commandLine().getOut();
            long hash = Integer.toUnsignedLong(status.hash());
            List<String> row = List.of(
                    Long.toHexString(hash),
                    Long.toString(status.revision()),
                    Integer.toString(status.keys()),
                    HumanBytes.text(status.bytes()),
                    status.version());
            switch (output) {
                case SIMPLE -> out.println(String.join(", ", row));
                case TABLE -> TextTable.print(out, TITLES, row);
                case JSON ->
                    out.println(new JsonWriter()
                            .beginObject()
                            .field("hash", hash)
                            .field("revision", status.revision())
                            .field("totalKey", status.keys())
                            .field("totalSize", status.bytes())
                            .field("version", status.version())
                            .endObject());
                case FIELDS -> {
                    out.println("\"Hash\" : " + hash);
                    out.println("\"Revision\" : " + status.revision());
                    out.println("\"Keys\" : " + status.keys());
                    out.println("\"Size\" : " + status.bytes());
                    out.println("\"Version\" : " + status.version());
                }
            }
            return 0;
        }
    }
}
