package dev.cairn.backup.archive;

import java.io.IOException;
import java.nio.file.Path;

/** A backup directory is damaged, or does not contain the required data. The message names the file or directory. */
public final class ArchiveException extends IOException {
    public ArchiveException(String problem) {
        super(problem);
    }

    ArchiveException(Path file, long offset, String problem) {
        super(file + ": offset " + offset + ": " + problem);
    }
}
