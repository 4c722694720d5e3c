package consumer;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.cairn.embedded.EmbeddedEtcd;
import dev.cairn.embedded.EmbeddedEtcdException;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Programs that need a JVM of their own. Each prints what it has found. */
public final class Probe {
    private static final int READINGS = 20;

    private static final String PUT = "{\"key\":\"YQ==\",\"value\":\"" + "QUFB".repeat(2000) + "\"}";

    private Probe() {}

    public static void main(String[] arguments) throws Exception {
        switch (arguments[0]) {
            case "leaks" -> leaks();
            case "disk" -> disk(Path.of(arguments[1]));
            case "times" -> times(Integer.parseInt(arguments[1]));
            case "resets" -> resets();
            case "warnings" -> Warnings.print();
            case "loggers" -> LoggerNames.print();
            case "refusal" -> refusal();
            case "unclosed" -> System.out.println(EmbeddedEtcd.start());
            default -> throw new IllegalArgumentException(arguments[0]);
        }
    }

    /** Without a client library, whose threads and connections would be counted too. */
    static String post(EmbeddedEtcd etcd, String path, String body) throws IOException {
        try (Socket socket =
                new Socket(etcd.clientUri().getHost(), etcd.clientUri().getPort())) {
            String head = "POST " + path + " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nContent-Length: ";
            socket.getOutputStream().write((head + body.length() + "\r\n\r\n" + body).getBytes(UTF_8));
            String response = new String(socket.getInputStream().readAllBytes(), UTF_8);
            if (!response.startsWith("HTTP/1.1 200")) {
                throw new IOException(response);
            }
            return response;
        }
    }

    private static void leaks() throws IOException {
        Set<Thread> threads = new HashSet<>(Thread.getAllStackTraces().keySet());
        startAndStop(10);
        long files = openFiles();
        long bytes = usedBytes();
        startAndStop(100);
        System.out.println("threads: "
                + Thread.getAllStackTraces().keySet().stream()
                        .filter(thread -> !threads.contains(thread))
                        .toList());
        System.out.println("files: " + (openFiles() - files));
        System.out.println("heap KiB: " + (usedBytes() - bytes) / 1024);
        System.out.println("native: "
                + Pattern.compile("(zstd|jffi|lmdb|netty).*\\.so")
                        .matcher(Files.readString(Path.of("/proc/self/maps")))
                        .find());
    }

    private static void startAndStop(int times) throws IOException {
        for (int i = 0; i < times; i++) {
            try (var etcd = EmbeddedEtcd.builder().members(i % 10 == 9 ? 3 : 1).start()) {
                post(etcd, "/v3/kv/put", PUT);
            }
        }
    }

    /** The lowest of several readings: the JVM's own threads open files for a moment, but a leak stays. */
    private static long openFiles() throws IOException {
        long least = Long.MAX_VALUE;
        for (int i = 0; i < READINGS; i++) {
            try (Stream<Path> files = Files.list(Path.of("/proc/self/fd"))) {
                least = Math.min(least, files.count());
            }
        }
        return least;
    }

    /** The lowest of several readings, because other threads may allocate right after a collection. */
    private static long usedBytes() {
        Runtime runtime = Runtime.getRuntime();
        long least = Long.MAX_VALUE;
        for (int i = 0; i < READINGS; i++) {
            System.gc();
            least = Math.min(least, runtime.totalMemory() - runtime.freeMemory());
        }
        return least;
    }

    /** Twenty tests of 14 MB each. */
    private static void resets() {
        byte[] value = new byte[1_400_000];
        try (var etcd = EmbeddedEtcd.builder().members(3).start()) {
            long before = usedBytes();
            for (int put = 1; put <= 200; put++) {
                etcd.client().put("key", value);
                if (put % 10 == 0) {
                    etcd.reset();
                }
            }
            System.out.println("heap MiB: " + ((usedBytes() - before) >> 20));
        }
    }

    private static void refusal() {
        try {
            EmbeddedEtcd.start().close();
        } catch (EmbeddedEtcdException e) {
            System.out.println(e.getMessage());
        }
    }

    private static void disk(Path directory) throws IOException {
        try (var etcd = EmbeddedEtcd.builder().dataDirectory(directory).start()) {
            System.out.println(post(etcd, "/v3/kv/range", "{\"key\":\"YQ==\"}"));
            post(etcd, "/v3/kv/put", PUT);
        }
    }

    private static void times(int members) throws IOException {
        long[] starts = new long[11];
        long[] resets = new long[51];
        for (int i = 0; i < starts.length; i++) {
            long begun = System.nanoTime();
            try (var etcd = EmbeddedEtcd.builder().members(members).start()) {
                starts[i] = System.nanoTime() - begun;
                for (int j = 0; i == 0 && j < resets.length; j++) {
                    post(etcd, "/v3/lease/grant", "{\"TTL\":60}");
                    post(etcd, "/v3/kv/put", PUT);
                    begun = System.nanoTime();
                    etcd.reset();
                    resets[j] = System.nanoTime() - begun;
                }
            }
        }
        System.out.println("members: " + members + "; start " + summary(starts) + "; reset " + summary(resets));
    }

    private static String summary(long[] nanos) {
        long first = nanos[0];
        Arrays.sort(nanos);
        return String.format(Locale.ROOT, "first %.1f ms, median %.1f ms", first / 1e6, nanos[nanos.length / 2] / 1e6);
    }
}
