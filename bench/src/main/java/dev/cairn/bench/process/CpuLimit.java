package dev.cairn.bench.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * A control group with a CPU quota, as a pod with a limit has. Needs root, and the CPU controller of cgroup v1 or v2.
 * Close it after its processes have exited.
 */
record CpuLimit(Path group) implements AutoCloseable {
    static final Path CGROUPS = Path.of("/sys/fs/cgroup");

    /** The default of Linux and of Kubernetes. */
    private static final int PERIOD_MICROS = 100_000;

    private static final String V1_QUOTA = "cpu.cfs_quota_us";

    /** @param mount where the hierarchy of v2 is mounted, or the parent of those of v1 */
    static boolean isAvailable(Path mount) throws IOException {
        if (isV1(mount)) {
            return Files.isWritable(mount.resolve("cpu"));
        }
        Path controllers = mount.resolve("cgroup.subtree_control");
        return Files.isWritable(controllers)
                && List.of(Files.readString(controllers).strip().split(" ")).contains("cpu");
    }

    /** Creates the group at the root, because v2 gives no controller to the children of a group with processes. */
    static CpuLimit create(Path mount, String name, int millicores) throws IOException {
        boolean v1 = isV1(mount);
        Path group = Files.createDirectory((v1 ? mount.resolve("cpu") : mount).resolve(name));
        int quota = PERIOD_MICROS / 1000 * millicores;
        try {
            Files.writeString(
                    group.resolve(v1 ? V1_QUOTA : "cpu.max"),
                    v1 ? Integer.toString(quota) : quota + " " + PERIOD_MICROS);
        } catch (IOException e) {
            Files.delete(group);
            throw e;
        }
        return new CpuLimit(group);
    }

    private static boolean isV1(Path mount) {
        return Files.exists(mount.resolve("cpu").resolve(V1_QUOTA));
    }

    /** Put before a command, this runs it in the group from its start, so that it can detect the limit. */
    List<String> commandPrefix() {
        return List.of(
                "sh",
                "-c",
                "echo $$ >\"$0\" && exec \"$@\"",
                group.resolve("cgroup.procs").toString());
    }

    @Override
    public void close() throws IOException {
        Files.delete(group);
    }
}
