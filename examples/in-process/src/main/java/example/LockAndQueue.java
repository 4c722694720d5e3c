package example;

import dev.cairn.client.EtcdClient;
import dev.cairn.client.KeyValue;
import dev.cairn.client.Lock;
import dev.cairn.client.Op;
import dev.cairn.client.Page;
import dev.cairn.client.Query;
import dev.cairn.client.Txn;
import dev.cairn.client.Watch;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/** A distributed lock, and a queue whose items are each handled at least once. */
public final class LockAndQueue {
    private LockAndQueue() {}

    /** Replaces the value of a key under a lock. Returns false if the lock was lost meanwhile. */
    public static boolean update(EtcdClient client, String key, UnaryOperator<String> change)
            throws InterruptedException {
        try (Lock lock = client.lock("/locks" + key)) {
            String value = change.apply(client.get(key).map(KeyValue::value).orElse(""));
            return client.commit(Txn.when(lock.held()).then(Op.put(key, value))).succeeded();
        }
    }

    public static void enqueue(EtcdClient client, String queue, String item) {
        client.put(queue + "/" + UUID.randomUUID(), item);
    }

    /**
     * Waits for the oldest item, handles it, and only then deletes it. If the work throws, the worker dies or a response
     * is lost, the item is handled again. Workers take turns by a lock, so the items keep their order.
     */
    public static void handleNext(EtcdClient client, String queue, Consumer<String> work) throws InterruptedException {
        try (Lock turn = client.lock("/locks" + queue);
                Watch<Page> heads = client.observe(Query.prefix(queue + "/").oldest())) {
            Optional<KeyValue> head = heads.take().first();
            while (head.isEmpty()) {
                head = heads.take().first();
            }
            work.accept(head.get().value());
            client.commit(Txn.when(turn.held()).then(Op.delete(head.get().key())));
        }
    }

    static void demonstrate(EtcdClient client, Consumer<String> out) throws InterruptedException {
        enqueue(client, "/orders", "order-1");
        handleNext(client, "/orders", order -> {
            // The ledger has each order once, even if this runs again.
            KeyValue ledger = client.update(
                    "/ledger",
                    old -> old.filter(text -> text.lines().anyMatch(order::equals))
                            .orElse(old.orElse("") + order + "\n"));
            out.accept(order + " booked: " + ledger.value().contains(order));
        });
    }

    public static void main(String[] arguments) throws InterruptedException {
        try (EtcdClient client = EtcdClient.builder().environment().connect()) {
            demonstrate(client, System.out::println);
        }
    }
}
