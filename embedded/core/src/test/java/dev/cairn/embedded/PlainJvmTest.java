package dev.cairn.embedded;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.testing.ChildJvm;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A node runs in a JVM that was given no access to the JDK's internals or to native code. */
class PlainJvmTest {
    @Test
    @Timeout(120)
    void shouldKeepDataOnDiskWithoutFlags(@TempDir Path directory) throws Exception {
        Process application = ChildJvm.of(List.of(), PlainJvmTest.class, directory.toString())
                .redirectErrorStream(true)
                .start();
        String output = new String(application.getInputStream().readAllBytes(), UTF_8);

        assertThat(application.waitFor()).as(output).isZero();
        assertThat(output).contains("after the restart: kept");
    }

    public static void main(String[] arguments) {
        EtcdNode.Builder builder = EtcdNode.builder().dataDirectory(Path.of(arguments[0]));
        try (EtcdNode node = builder.start()) {
            node.ready().join();
            node.client().put("key", "kept");
        }
        try (EtcdNode node = builder.start()) {
            node.ready().join();
            System.out.println("after the restart: "
                    + node.client().get("key").orElseThrow().value());
        }
    }
}
