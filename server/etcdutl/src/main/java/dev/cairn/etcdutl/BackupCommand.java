package dev.cairn.etcdutl;

import dev.cairn.member.restore.RevisionBump;
import java.time.Instant;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/** {@code etcdutl backup}: commands for the scheduled backups in a directory or a bucket. */
@Command(
        name = "backup",
        description = "Inspects scheduled backups, and turns a point in time into a snapshot.",
        mixinStandardHelpOptions = true,
        subcommands = {
            CommandLine.HelpCommand.class,
            BackupListCommand.class,
            BackupVerifyCommand.class,
            BackupExportCommand.class,
            BackupChooseCommand.class
        })
final class BackupCommand implements Runnable {
    @CommandLine.Spec
    private CommandLine.Model.CommandSpec spec = CommandLine.Model.CommandSpec.create();

    @Command(
            name = "revision",
            description = "Prints the revision that stands for the present date, for --first-revision.",
            mixinStandardHelpOptions = true)
    void revision() {
        spec.commandLine().getOut().println(RevisionBump.ofDate(Instant.now()));
        spec.commandLine().getOut().flush();
    }

    @Override
    public void run() {
        spec.commandLine().usage(spec.commandLine().getOut());
    }
}
