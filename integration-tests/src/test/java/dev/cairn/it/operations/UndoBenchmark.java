package dev.cairn.it.operations;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.client.EtcdClient;
import dev.cairn.client.KeyRange;
import dev.cairn.client.Op;
import dev.cairn.client.Query;
import dev.cairn.client.Txn;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;

/** Times {@code etcdutl undo} and {@code log} for {@code bench/undo}. The values do not compress. */
public final class UndoBenchmark {
    private static final Duration LIMIT = Duration.ofMinutes(20);
    private static final int VALUE_BYTES = 100;

    private final ServerProcess server;
    private final EtcdClient client;

    private UndoBenchmark(ServerProcess server, EtcdClient client) {
        this.server = server;
        this.client = client;
    }

    public static void main(String[] arguments) throws IOException {
        Path directory = Path.of(arguments[0]);
        Path backups = Files.createDirectory(directory.resolve("backups"));
        try (ServerProcess server = ServerProcess.start(
                        Programs.ours(),
                        directory.resolve("member"),
                        "--quota-backend-bytes=4000000000",
                        "--backup-dir=" + backups);
                EtcdClient client = EtcdClient.builder()
                        .endpoints(server.target())
                        .timeout(LIMIT)
                        .connect()) {
            UndoBenchmark benchmark = new UndoBenchmark(server, client);
            benchmark.fill("/other/", 100_000, 10_000);
            for (int keys : new int[] {1000, 100_000, 1_000_000}) {
                benchmark.undo(keys, backups);
            }
            benchmark.time(
                    "restore of the whole store",
                    "snapshot",
                    "restore",
                    backups.toString(),
                    "--data-dir=" + directory.resolve("restored"));
        }
    }

    private void fill(String prefix, int keys, int valueBytes) {
        IntStream.range(0, keys)
                .mapToObj(number -> {
                    byte[] value = new byte[valueBytes];
                    ThreadLocalRandom.current().nextBytes(value);
                    return Op.put(prefix + number, value);
                })
                .gather(Gatherers.windowFixed(100))
                .forEach(puts -> client.commit(Txn.of(puts.toArray(Op[]::new))));
    }

    private void undo(int keys, Path backups) {
        String prefix = "/" + keys + "/";
        String endpoint = "--endpoints=" + server.target();
        fill(prefix, keys, VALUE_BYTES);
        for (String source : List.of("history", "backups")) {
            long before = client.get(Query.key("any")).revision();
            client.delete(KeyRange.prefix(prefix));
            if (source.equals("backups")) {
                long last = client.put("/last", "");
                server.await(
                        "the archive",
                        LIMIT,
                        () -> server.page("/metrics").contains("cairn_backup_archive_revision " + last + "\n"));
                client.compact(last);
            }
            time(
                    "log of " + keys + " keys from the " + source,
                    "log",
                    prefix,
                    "--since=" + (before + 1),
                    endpoint,
                    "--backups=" + backups);
            time(
                    "undo of " + keys + " keys from the " + source,
                    "undo",
                    prefix,
                    "--to-revision=" + before,
                    "--yes",
                    endpoint,
                    "--backups=" + backups);
            assertThat(client.count(KeyRange.prefix(prefix))).isEqualTo(keys);
        }
    }

    /** The heap is the same for all sizes. */
    private void time(String title, String... arguments) {
        List<String> command = new ArrayList<>(
                List.of(Programs.ours().resolveSibling("etcdutl").toString()));
        command.addAll(List.of(arguments));
        Map<String, String> heap = title.startsWith("restore") ? Map.of() : Map.of("CAIRN_JAVA_OPTS", "-Xmx128m");
        long startNanos = System.nanoTime();
        Command.start(command, heap, server.directory()).await(LIMIT).success();
        System.out.printf(Locale.ROOT, "%-45s %6.1f s%n", title, (System.nanoTime() - startNanos) / 1e9);
    }
}
