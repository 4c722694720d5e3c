package dev.cairn.bbolt;

import java.io.IOException;
import java.nio.file.Path;

/** The file is not a valid bbolt database, or it is truncated. Data already read from it should not be used. */
public final class BoltException extends IOException {
    private static final long serialVersionUID = 1;

    private final long offset;

    BoltException(Path file, long page, long offset, String problem) {
        super(file + " is damaged at offset " + offset + " (page " + Long.toUnsignedString(page) + "): " + problem);
        this.offset = offset;
    }

    /** The offset of the invalid bytes in the file. */
    public long offset() {
        return offset;
    }
}
