package dev.cairn.embedded;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class BackupUrlTest {
    @Test
    void shouldRefuseABucketBecauseItHasNoClientForIt(@TempDir Path backups) {
        var builder = EmbeddedEtcd.builder()
                .option("backup-dir", backups.toString())
                .option("backup-url", "s3://bucket?endpoint=http://127.0.0.1:1");

        assertThatThrownBy(builder::start)
                .isInstanceOf(EmbeddedEtcdException.class)
                .hasMessageContaining("cannot use --backup-url: the embedded server has no S3 client");
    }
}
