package dev.cairn.etcdutl;

import dev.cairn.files.FileOwner;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.ParseResult;

/**
 * Keeps a member's files with the owner of its directory when root runs a command. Even a command that only reads may
 * create a lock file, which the server's user could not open. So this class surrounds every command: before, it notes
 * who owns the directories among the arguments; afterwards, it gives that user the files of root in them.
 *
 * <p>Only {@code member} below an argument and the directory of the log are changed. Immutable once created.
 */
final class DirectoryOwners {
    private static final String WAL_OPTION = "--wal-dir";

    /** Each directory, which may not exist yet, with its owner. */
    private final Map<Path, FileOwner> owners = new LinkedHashMap<>();

    /** Runs the command. The owners are also kept if it fails, or if a signal ends the process. */
    static int execute(ParseResult parsed) {
        CommandLine line = parsed.commandSpec().commandLine();
        DirectoryOwners directories = new DirectoryOwners(parsed);
        if (directories.owners.isEmpty()) {
            return new CommandLine.RunLast().execute(parsed);
        }
        Thread hook = new Thread(() -> directories.restore(line), "etcd-owners");
        Runtime.getRuntime().addShutdownHook(hook);
        int status;
        boolean restored;
        try {
            status = new CommandLine.RunLast().execute(parsed);
        } finally {
            restored = directories.restore(line);
            try {
                Runtime.getRuntime().removeShutdownHook(hook);
            } catch (IllegalStateException e) {
                // A signal was faster, and the hook runs.
            }
        }
        return status == 0 && !restored ? CommandException.FAILURE : status;
    }

    private DirectoryOwners(ParseResult parsed) {
        List<Path> places = new ArrayList<>();
        List<Path> logs = new ArrayList<>();
        for (ParseResult level = parsed; level != null; level = level.subcommand()) {
            ArgSpec wal = level.matchedOption(WAL_OPTION);
            for (ArgSpec argument : level.matchedArgs()) {
                addPaths(argument.getValue(), argument.equals(wal) ? logs : places);
            }
        }
        FileOwner ofMember = null;
        for (Path place : places) {
            Path member = place.resolve("member");
            FileOwner owner = recordOwner(member, FileOwner.of(place));
            ofMember = ofMember == null ? owner : ofMember;
            // It may be a link to another disk.
            recordOwner(member.resolve("wal"), null);
        }
        for (Path log : logs) {
            if (mayBeLog(log)) {
                recordOwner(log, ofMember);
            }
        }
    }

    /** False for a directory that has other files only, as after a slip in the argument. */
    private static boolean mayBeLog(Path directory) {
        String[] names = directory.toFile().list((parent, name) -> !name.equals(FileOwner.LOST_AND_FOUND));
        return names == null || names.length == 0 || Arrays.stream(names).anyMatch(name -> name.endsWith(".wal"));
    }

    private static void addPaths(@Nullable Object value, List<Path> paths) {
        if (value instanceof Path path) {
            paths.add(path);
        } else if (value instanceof Optional<?> optional) {
            addPaths(optional.orElse(null), paths);
        } else if (value instanceof Collection<?> values) {
            values.forEach(each -> addPaths(each, paths));
        }
    }

    /**
     * Returns the owner to keep; null if there is none, or it is root.
     *
     * @param ifCreated the owner for a directory that does not exist yet
     */
    private @Nullable FileOwner recordOwner(Path directory, @Nullable FileOwner ifCreated) {
        FileOwner owner = Files.exists(directory) ? FileOwner.of(directory) : ifCreated;
        if (owner != null) {
            owners.put(directory, owner);
        }
        return owner;
    }

    /** Returns false after it has printed an error. */
    private boolean restore(CommandLine line) {
        boolean restored = true;
        for (Map.Entry<Path, FileOwner> each : owners.entrySet()) {
            try {
                each.getValue().give(each.getKey());
            } catch (IOException | DirectoryIteratorException e) {
                line.getErr()
                        .println("Error: cannot give the files in " + each.getKey() + " back to "
                                + each.getValue().name() + " (" + Main.reason(e) + "); use chown -R");
                restored = false;
            }
        }
        return restored;
    }
}
