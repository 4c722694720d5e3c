package dev.cairn.it.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.cairn.it.kubernetes.LoopbackNamespace;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * A real S3 server with one bucket, in a network namespace of its own. Without {@code weed} on the PATH, the test is
 * skipped with a message. Confined to one thread.
 */
final class SeaweedFs implements AutoCloseable {
    /** For every program that uses the SDK: it must not look for credentials at a metadata address. */
    static final Map<String, String> VARIABLES = Map.of(
            "AWS_EC2_METADATA_DISABLED", "true",
            "AWS_ACCESS_KEY_ID", "cairn",
            "AWS_SECRET_ACCESS_KEY", "cairn-secret",
            "AWS_SESSION_TOKEN", "");

    /** The default ports are free in a new namespace. */
    private static final String ENDPOINT = "http://127.0.0.1:8333";

    /** The same objects as files, without signatures. */
    private static final String FILES = "http://127.0.0.1:8888/buckets/backups/";

    private static final Duration LIMIT = Duration.ofMinutes(2);
    private static final Pattern PATH = Pattern.compile("\"FullPath\":\"/buckets/backups/([^\"]*)\"");

    final LoopbackNamespace namespace;
    private final Process process;

    private SeaweedFs(LoopbackNamespace namespace, Process process) {
        this.namespace = namespace;
        this.process = process;
    }

    static SeaweedFs start(Path directory) throws IOException {
        Path program = Programs.installed("weed", "conda-forge's seaweedfs");
        Path users = Files.writeString(directory.resolve("users.json"), """
                {"identities": [{"name": "cairn", "actions": ["Read", "Write", "List"],
                  "credentials": [{"accessKey": "cairn", "secretKey": "cairn-secret"}]}]}
                """);
        LoopbackNamespace namespace = LoopbackNamespace.create();
        Process process = new ProcessBuilder(namespace.command(
                        program.toString(),
                        "-logtostderr",
                        "server",
                        "-ip=127.0.0.1",
                        "-dir=" + directory,
                        "-master.telemetry=false",
                        "-master.raftHashicorp",
                        "-master.electionTimeout=500ms",
                        "-master.volumeSizeLimitMB=256",
                        "-volume.max=1000",
                        "-volume.minFreeSpace=64MiB",
                        "-filer.localSocket=" + directory.resolve("filer"),
                        "-s3",
                        "-s3.port.iceberg=0",
                        "-s3.localSocket=" + directory.resolve("s3"),
                        "-s3.config=" + users))
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("weed.log").toFile())
                .start();
        SeaweedFs started = new SeaweedFs(namespace, process);
        try {
            await().atMost(LIMIT).untilAsserted(() -> {
                started.curl(ENDPOINT + "/status").success();
                started.put("ready", users);
            });
            return started;
        } catch (RuntimeException e) {
            started.close();
            throw new AssertionError(Files.readString(directory.resolve("weed.log")), e);
        }
    }

    static String url(String path) {
        return "s3://backups/" + path + "?endpoint=" + ENDPOINT;
    }

    /** The keys one level below a prefix that ends with a slash. */
    List<String> list(String prefix) {
        String listing = curl("-H", "Accept: application/json", FILES + prefix + "?limit=10000")
                .out();
        return PATH.matcher(listing).results().map(match -> match.group(1)).toList();
    }

    void get(String key, Path file) {
        curl("-o", file.toString(), FILES + key).success();
    }

    void put(String key, Path file) {
        assertThat(curl("-T", file.toString(), FILES + key).exit()).isZero();
    }

    /** Sends a signal, such as {@code STOP}. */
    void signal(String name) {
        Command.run(List.of("kill", "-" + name, Long.toString(process.pid())), LIMIT)
                .success();
    }

    Command.Result curl(String... arguments) {
        List<String> command = namespace.command("curl", "--silent", "--show-error", "--fail", "--noproxy", "*");
        command.addAll(List.of(arguments));
        return Command.run(command, LIMIT);
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
        namespace.close();
    }
}
