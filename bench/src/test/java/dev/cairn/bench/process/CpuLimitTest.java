package dev.cairn.bench.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An ordinary directory stands for the mount of the control groups. */
class CpuLimitTest {
    @TempDir
    Path mount;

    @Test
    void shouldSetTheQuotaOfVersionOne() throws IOException {
        assertThat(CpuLimit.isAvailable(mount)).isFalse();
        Files.createFile(Files.createDirectory(mount.resolve("cpu")).resolve("cpu.cfs_quota_us"));
        assertThat(CpuLimit.isAvailable(mount)).isTrue();
        CpuLimit.create(mount, "member", 250);
        assertThat(mount.resolve("cpu/member/cpu.cfs_quota_us")).hasContent("25000");
    }

    @Test
    void shouldSetTheQuotaOfVersionTwo() throws IOException {
        Path controllers = Files.writeString(mount.resolve("cgroup.subtree_control"), "cpuset memory\n");
        assertThat(CpuLimit.isAvailable(mount)).isFalse();
        Files.writeString(controllers, "cpuset cpu\n");
        assertThat(CpuLimit.isAvailable(mount)).isTrue();
        CpuLimit.create(mount, "member", 250);
        assertThat(mount.resolve("member/cpu.max")).hasContent("25000 100000");
    }
}
