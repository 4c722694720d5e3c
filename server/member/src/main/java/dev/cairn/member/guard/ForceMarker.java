package dev.cairn.member.guard;

import dev.cairn.config.ServerConfig;
import dev.cairn.files.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Makes {@code --force-new-cluster} act once. A file beside the log exists if the last start had the flag, and the flag
 * acts only if that file is missing. Used by the thread that starts the member, and later by {@link ForceRearming}.
 *
 * @param log the directory of the log
 */
public record ForceMarker(ServerConfig config, Path log) {
    private static final String NAME = "forced";

    public Path file() {
        return log.resolve(NAME);
    }

    /** For the new log of a member that was restored with its peers. A flag that was left on would drive them out. */
    public static void disarm(Path log) throws IOException {
        Files.createFile(log.resolve(NAME));
        Directories.sync(log);
    }

    /** Whether a restart on this log forces a new cluster. */
    public boolean isDue() {
        return config.forceNewCluster() && !Files.exists(file());
    }

    /**
     * Records durably whether this start has the flag. That includes a first start, because a new member may have been
     * given the settings of the forced one.
     */
    public void record() throws IOException {
        if (Files.exists(file()) == config.forceNewCluster()) {
            return;
        }
        if (config.forceNewCluster()) {
            Files.createFile(file());
        } else {
            Files.delete(file());
        }
        Directories.sync(log);
    }
}
