package dev.cairn.spring;

import dev.cairn.client.EtcdClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.util.FileSystemUtils;

/**
 * Measures the time from a write to the changed bean, beside Spring Cloud Consul. The argument is the URL of a server.
 * The two take turns, and the first half of the pairs warms up. Run by embedded/benchmark.
 */
public final class RefreshBenchmark {
    private static final int PAIRS = 20;
    private static final String KEY = "config/shop/shop/currency";

    private RefreshBenchmark() {}

    public static void main(String[] arguments) throws IOException {
        Path directory = Files.createTempDirectory("consul");
        try (ConsulAgent consul = new ConsulAgent(directory);
                EtcdClient etcd = EtcdClient.connect(arguments[0])) {
            for (int others : List.of(10, 1000)) {
                for (int i = 0; i < others; i++) {
                    etcd.put("config/shop/other/" + i, "value");
                    consul.put("config/shop/other/" + i, "value");
                }
                compare(others, arguments[0], etcd, consul);
            }
        } finally {
            FileSystemUtils.deleteRecursively(directory);
        }
    }

    /** Consul polls the contexts one after the other. It gets the shortest waits that it allows. */
    private static void compare(int others, String url, EtcdClient etcd, ConsulAgent consul) {
        try (var ours = CloudApplication.start("spring.config.import=etcd:" + url);
                var theirs = CloudApplication.start(
                        "spring.config.import=consul:127.0.0.1:" + consul.port,
                        "spring.config.location=optional:classpath:none/",
                        "spring.cloud.etcd.enabled=false",
                        "spring.cloud.consul.enabled=true",
                        "spring.cloud.consul.discovery.enabled=false",
                        "spring.cloud.service-registry.enabled=false",
                        "spring.cloud.consul.config.default-context=shop",
                        "spring.cloud.consul.config.watch.wait-time=1",
                        "spring.cloud.consul.config.watch.delay=1")) {
            double[] own = new double[PAIRS];
            double[] other = new double[PAIRS];
            for (int pair = -PAIRS; pair < PAIRS; pair++) {
                String value = others + "-" + pair;
                own[Math.max(0, pair)] = millis(() -> etcd.put(KEY, value), ours, value);
                other[Math.max(0, pair)] = millis(() -> consul.put(KEY, value), theirs, value);
            }
            System.out.printf("%d keys: Cairn %s, Consul %s%n", others, summary(own), summary(other));
        }
    }

    private static double millis(Runnable write, ConfigurableApplicationContext application, String value) {
        long begunNanos = System.nanoTime();
        write.run();
        while (!CloudApplication.currency(application).equals(value)) {
            LockSupport.parkNanos(100_000);
        }
        return (System.nanoTime() - begunNanos) / 1e6;
    }

    private static String summary(double[] millis) {
        Arrays.sort(millis);
        return "%.1f ms (%.1f to %.1f)".formatted(millis[PAIRS / 2], millis[PAIRS / 10], millis[PAIRS * 9 / 10]);
    }
}
