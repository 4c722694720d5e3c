package dev.cairn.wal;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;

/** Opens the files of segments. Tests provide an implementation whose channels fail. */
interface WalFiles {
    /** Uses the real file system. */
    WalFiles REAL = (file, options) -> FileChannel.open(
            file, options, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));

    /** Opens a file. A new file can be read and written only by its owner. */
    FileChannel open(Path file, Set<? extends OpenOption> options) throws IOException;
}
