package dev.cairn.bbolt;

import java.io.IOException;
import java.nio.file.Path;

/** The file is not a valid bbolt database, or it is truncated. Data already read from it should not be used. */
public final class BoltException extends IOException {
    private static final long serialVersionUID = 1;

    private final long page;
    private final long offset;

    BoltException(Path file, long page, long offset, String problem) {
        super(file + " is damaged at offset " + offset + " (page " + Long.toUnsignedString(page) + "): " + problem);
        this.page = page;
        this.offset = offset;
    }

    /** The number of the damaged page, or of the page that was expected where the file ends. */
    public long page() {
        return page;
    }

    /** The offset of the invalid bytes in the file. */
    public long offset() {
        return offset;
    }
}
