package dev.cairn.etcdutl;

import dev.cairn.backup.destination.BackupSource;
import dev.cairn.config.ConfigException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The arguments that the subcommands of {@code etcdutl backup} share. */
final class BackupOptions {
    @Parameters(
            index = "0",
            paramLabel = "DIR|URL",
            description = "A --backup-dir or a --backup-url, or one bootstrap below it.")
    private String place = "";

    @Option(names = "--backup-key-file", description = BackupPlace.KEY_FILE_HELP)
    private Optional<Path> keyFile = Optional.empty();

    @Option(
            names = "--temp-dir",
            description = "Where to put temporary files (default: that of the system; for export, beside FILE).")
    private Optional<Path> tempDir = Optional.empty();

    BackupSource backups() throws IOException, ConfigException {
        return new BackupPlace(place, keyFile.orElse(null)).backups();
    }

    /** A new directory that only its owner can read. The caller removes it. */
    Path scratch() throws IOException {
        return scratchIn(Path.of(System.getProperty("java.io.tmpdir")));
    }

    /** Like {@link #scratch}, in this directory unless the operator has named another. */
    Path scratchIn(Path directory) throws IOException {
        return Files.createTempDirectory(tempDir.orElse(directory), "cairn-backup-");
    }
}
