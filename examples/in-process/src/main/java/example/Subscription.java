package example;

import dev.cairn.client.EtcdClient;
import dev.cairn.client.Op;
import dev.cairn.client.Page;
import dev.cairn.client.Query;
import dev.cairn.client.Txn;
import dev.cairn.client.Watch;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Consumer;

/** Configuration published to subscribers: each gets all keys under a prefix, and never half of a transaction. */
public final class Subscription {
    private Subscription() {}

    public static void publish(EtcdClient client, Map<String, String> settings) {
        client.commit(Txn.of(settings.entrySet().stream()
                .map(setting -> Op.put(setting.getKey(), setting.getValue()))
                .toArray(Op[]::new)));
    }

    /** @param onEnd is told if no more settings will come, for example because the subscriber has thrown */
    public static Watch<Page> subscribe(
            EtcdClient client, String prefix, Consumer<Map<String, String>> subscriber, Consumer<Throwable> onEnd) {
        Watch<Page> watch = client.observe(Query.prefix(prefix)).forEach(page -> subscriber.accept(page.toMap()));
        watch.ended().exceptionally(failure -> {
            onEnd.accept(failure);
            return null;
        });
        return watch;
    }

    static void demonstrate(EtcdClient client, Consumer<String> out) throws InterruptedException {
        BlockingQueue<Map<String, String>> received = new LinkedBlockingQueue<>();
        try (Watch<Page> subscription = subscribe(client, "/config/shop/", received::add, Throwable::printStackTrace)) {
            out.accept("before: " + received.take());
            publish(client, Map.of("/config/shop/currency", "EUR", "/config/shop/discount", "10"));
            out.accept("after: " + received.take());
        }
    }

    public static void main(String[] arguments) throws InterruptedException {
        try (EtcdClient client = EtcdClient.builder().environment().connect()) {
            demonstrate(client, System.out::println);
        }
    }
}
