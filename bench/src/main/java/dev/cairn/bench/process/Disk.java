package dev.cairn.bench.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The block device of a directory. The kernel's per-process counters are not suitable: they charge a process that
 * changes four kilobytes with the whole memory folio that contains them, which is dozens of times more than is written
 * to disk. Thread-safe.
 *
 * @param statistics the kernel's counters of the device, see {@code Documentation/block/stat.rst}
 */
record Disk(Path statistics) {
    private static final int SECTORS_WRITTEN = 6;
    private static final double SECTOR_BYTES = 512;

    static Disk of(Path directory) throws IOException {
        long device = (Long) Files.getAttribute(directory, "unix:dev");
        long major = device >>> 8 & 0xfff;
        long minor = device & 0xff | device >>> 12 & 0xfff00;
        return new Disk(Path.of("/sys/dev/block", major + ":" + minor, "stat"));
    }

    /**
     * The bytes written to the device by all processes. Flushes dirty pages first, so that they are included.
     *
     * @return NaN if there are no counters, as for a file system in memory
     */
    double bytesWritten() throws IOException {
        if (!Files.exists(statistics)) {
            return Double.NaN;
        }
        try {
            new ProcessBuilder("sync").inheritIO().start().waitFor();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        }
        String[] counts = Files.readString(statistics).trim().split("\\s+");
        return Long.parseLong(counts[SECTORS_WRITTEN]) * SECTOR_BYTES;
    }
}
