package example;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.WatchOption;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;

/** Small helpers that all examples use. */
final class Etcd {
    static final GetOption PREFIX = GetOption.builder().isPrefix(true).build();

    private Etcd() {}

    /** Connects to the same servers as etcdctl. */
    static Client connect() {
        String endpoints = System.getenv().getOrDefault("ETCDCTL_ENDPOINTS", "127.0.0.1:2379");
        // Unlike etcdctl, jetcd needs a scheme.
        return Client.builder()
                .endpoints(Stream.of(endpoints.split(","))
                        .map(String::strip)
                        .map(endpoint -> endpoint.contains("://") ? endpoint : "http://" + endpoint)
                        .toArray(String[]::new))
                .build();
    }

    static ByteSequence bytes(String text) {
        return ByteSequence.from(text, UTF_8);
    }

    static String text(ByteSequence bytes) {
        return bytes.toString(UTF_8);
    }

    /** Waits until a key with the prefix changes after the revision. If the watch fails, the caller looks again too. */
    static void awaitChange(Client client, String prefix, long revision) throws InterruptedException {
        CountDownLatch changed = new CountDownLatch(1);
        WatchOption after =
                WatchOption.builder().isPrefix(true).withRevision(revision + 1).build();
        Watch.Watcher watcher = client.getWatchClient()
                .watch(bytes(prefix), after, response -> changed.countDown(), error -> changed.countDown());
        try (watcher) {
            changed.await();
        }
    }
}
