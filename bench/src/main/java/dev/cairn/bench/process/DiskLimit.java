package dev.cairn.bench.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * A control group whose processes may write 125 MB and 3,000 times a second to one disk, as to a basic cloud volume.
 * Needs root, and the I/O controller of cgroup v1 or v2. Close it after its processes have ended.
 */
record DiskLimit(Path group) implements AutoCloseable {
    private static final long BYTES_PER_SECOND = 125_000_000;
    private static final int WRITES_PER_SECOND = 3_000;
    private static final Path V2 = Path.of("/sys/fs/cgroup");
    private static final Path V1 = V2.resolve("blkio");

    static boolean isAvailable() {
        return Files.isWritable(V1) || Files.isWritable(V2) && Files.exists(V2.resolve("io.stat"));
    }

    /** Creates a group for the disk of the directory. */
    static DiskLimit of(Path directory) throws IOException {
        String device = Disk.of(directory).wholeDevice();
        boolean v1 = Files.isDirectory(V1);
        Path group = Files.createDirectory((v1 ? V1 : V2).resolve("cairn-bench-" + directory.getFileName()));
        try {
            if (v1) {
                Files.writeString(group.resolve("blkio.throttle.write_bps_device"), device + " " + BYTES_PER_SECOND);
                Files.writeString(group.resolve("blkio.throttle.write_iops_device"), device + " " + WRITES_PER_SECOND);
            } else {
                Files.writeString(
                        group.resolve("io.max"), device + " wbps=" + BYTES_PER_SECOND + " wiops=" + WRITES_PER_SECOND);
            }
        } catch (IOException e) {
            Files.delete(group);
            throw e;
        }
        return new DiskLimit(group);
    }

    void add(long pid) throws IOException {
        Files.writeString(group.resolve("cgroup.procs"), Long.toString(pid));
    }

    @Override
    public void close() throws IOException {
        Files.delete(group);
    }
}
