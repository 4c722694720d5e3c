package dev.cairn.etcdutl.history;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.proto.mvccpb.KeyValue;
import dev.cairn.testing.Seed;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class NewestVersionsTest {
    @TempDir
    Path scratch;

    @Test
    void shouldAgreeWithAMapAcrossManyRunsAndLeaveNoFile() throws Exception {
        Seed.forEach(20, random -> {
            Map<ByteString, KeyValue> model = new TreeMap<>(ByteString.unsignedLexicographicalComparator());
            try (NewestVersions versions = new NewestVersions(scratch, 1 + random.nextInt(5000));
                    Spool sorted = new Spool(scratch)) {
                for (int revision = 1; revision < 300; revision++) {
                    KeyValue row = KeyValue.newBuilder()
                            .setKey(ByteString.copyFrom(new byte[] {(byte) (4 * random.nextInt(64))}))
                            .setModRevision(revision)
                            .setVersion(random.nextInt(3))
                            .build();
                    versions.add(row);
                    model.compute(row.getKey(), (_, _) -> row.getVersion() == 0 ? null : row);
                }
                versions.writeTo(sorted, /* withDeletions= */ false);
                Spool.Reader rows = sorted.read();
                for (KeyValue expected : model.values()) {
                    assertThat(rows.next()).isEqualTo(expected);
                }
                assertThat(rows.next()).isNull();
                assertThat(scratch).isEmptyDirectory();
            }
        });
    }
}
