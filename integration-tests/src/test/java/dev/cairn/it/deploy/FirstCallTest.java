package dev.cairn.it.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.process.Command;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: the first calls to a member that is ready do not wait while it parses the schemas of its services. Method: the
 * JVM's log of initialized classes, which does not depend on the speed of the machine.
 */
@Timeout(180)
class FirstCallTest {
    private static final Duration LIMIT = Duration.ofSeconds(60);

    /** The initializer of each of these generated classes parses a schema. */
    private static final List<String> SCHEMAS =
            List.of("Rpc", "V3Lock", "V3Election", "AdminOuterClass", "HealthProto", "ServerReflectionProto");

    @TempDir
    Path directory;

    @Test
    void shouldParseTheSchemasBeforeItIsReady() throws IOException {
        Path log = directory.resolve("classes.log");
        try (ServerProcess server = ServerProcess.prepare(Programs.ours(), directory.resolve("member"))
                .withVariables(Map.of("CAIRN_JAVA_OPTS", "-Xlog:class+init:file=" + log))) {
            server.start();
            String initialized = Files.readString(log);

            assertThat(SCHEMAS).allMatch(name -> initialized.contains("/" + name + "'"), "initialized");
            Command.run(Command.etcdctl(server, "put", "k", "v"), LIMIT).success();
        }
    }
}
