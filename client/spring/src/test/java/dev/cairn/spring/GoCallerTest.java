package dev.cairn.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.client.KeyRange;
import dev.cairn.embedded.EmbeddedEtcd;
import dev.cairn.junit5.EtcdTest;
import java.io.File;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Goal: a Go program with an etcd client before 3.5.27 or 3.6.8 can call instances that have HTTPS or metadata. */
@EtcdTest
@Tag("long")
@Tag("comparisons")
@Timeout(900)
class GoCallerTest {
    @Test
    void shouldNotCrashAnOldResolver(EmbeddedEtcd etcd) throws Exception {
        Instance instance =
                new Instance("shop", "a", "127.0.0.1", etcd.clientUri().getPort(), Map.of("zone", "a"), List.of("v1"));
        assertThat(call(etcd, instance.json())).endsWith("served\n");
        assertThat(call(etcd, instance.json().replace("\"Metadata\":null,\"Labels\"", "\"Metadata\"")))
                .as("the format that crashes it")
                .contains("panic: runtime error");
    }

    private static String call(EmbeddedEtcd etcd, String value) throws IOException, InterruptedException {
        etcd.client().delete(KeyRange.prefix("services/"));
        Process go = new ProcessBuilder("go", "run", ".", etcd.clientUri().toString(), value)
                .directory(new File("../../integration-tests/oracle/resolver"))
                .redirectErrorStream(true)
                .start();
        String output = go.inputReader().readAllAsString();
        go.waitFor();
        return output;
    }
}
