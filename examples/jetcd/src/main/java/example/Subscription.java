package example;

import static example.Etcd.bytes;
import static example.Etcd.text;

import io.etcd.jetcd.Client;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.kv.GetResponse;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.PutOption;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Consumer;

/**
 * Configuration published to subscribers: a subscriber gets all keys under a prefix, now and after changes. It watches
 * from the revision that it has read, so no change falls in between, and it never sees half of a transaction.
 */
public final class Subscription implements AutoCloseable {
    private static final long RETRY_MILLIS = 1000;

    private final Thread thread;

    public Subscription(Client client, String prefix, Consumer<Map<String, String>> subscriber) {
        thread = new Thread(() -> watchPrefix(client, prefix, subscriber), "subscription");
        thread.start();
    }

    /** Publishes several settings at once. */
    public static void publish(Client client, String prefix, Map<String, String> settings) {
        Op[] puts = settings.entrySet().stream()
                .map(setting -> Op.put(bytes(prefix + setting.getKey()), bytes(setting.getValue()), PutOption.DEFAULT))
                .toArray(Op[]::new);
        client.getKVClient().txn().Then(puts).commit().join();
    }

    private static void watchPrefix(Client client, String prefix, Consumer<Map<String, String>> subscriber) {
        try {
            while (true) {
                try {
                    GetResponse read =
                            client.getKVClient().get(bytes(prefix), Etcd.PREFIX).get();
                    Map<String, String> settings = new TreeMap<>();
                    for (KeyValue pair : read.getKvs()) {
                        settings.put(text(pair.getKey()).substring(prefix.length()), text(pair.getValue()));
                    }
                    subscriber.accept(settings);
                    Etcd.awaitChange(client, prefix, read.getHeader().getRevision());
                } catch (ExecutionException e) {
                    // etcd is unavailable. The subscriber keeps the last settings.
                    Thread.sleep(RETRY_MILLIS);
                }
            }
        } catch (InterruptedException e) {
            // The subscription is closed.
        }
    }

    @Override
    public void close() {
        thread.interrupt();
    }

    public static void main(String[] arguments) throws InterruptedException {
        BlockingQueue<Map<String, String>> received = new LinkedBlockingQueue<>();
        try (Client client = Etcd.connect();
                Subscription subscription = new Subscription(client, "/config/shop/", received::add)) {
            System.out.println("before: " + received.take());
            publish(client, "/config/shop/", Map.of("currency", "EUR", "discount", "10"));
            System.out.println("after: " + received.take());
        }
    }
}
