package dev.cairn.bench.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import dev.cairn.bench.load.Pods;
import dev.cairn.proto.etcdserverpb.PutRequest;
import java.io.IOException;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** The sizes in the names of workloads depend on the size of the generated pods. */
class ClusterObjectsTest {
    @Test
    void shouldMakeDistinctPodsOfTheStatedSize() throws IOException {
        Set<ByteString> keys = new HashSet<>();
        long bytes = 0;
        for (int pod = 0; pod < 3000; pod++) {
            PutRequest put = ClusterObjects.pod(pod, 0);
            assertThat(keys.add(put.getKey())).isTrue();
            assertThat(put.getValue().size()).isBetween(10_000, 20_000);
            assertThat(UnknownFieldSet.parseFrom(put.getValue().substring(4)).asMap())
                    .containsOnlyKeys(1, 2, 3, 4);
            bytes += put.getValue().size();
        }
        assertThat(bytes / keys.size()).isBetween((long) Pods.BYTES, Pods.BYTES * 21L / 20);
    }
}
