package example;

import static example.Etcd.bytes;
import static example.Etcd.text;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KV;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.kv.GetResponse;
import io.etcd.jetcd.op.Cmp;
import io.etcd.jetcd.op.CmpTarget;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.PutOption;
import java.util.List;
import java.util.UUID;
import java.util.function.UnaryOperator;

/** A distributed lock, and a queue from which each item is taken once. */
public final class LockAndQueue {
    private static final GetOption OLDEST = GetOption.builder()
            .isPrefix(true)
            .withSortField(GetOption.SortTarget.CREATE)
            .withSortOrder(GetOption.SortOrder.ASCEND)
            .withLimit(1)
            .build();

    private LockAndQueue() {}

    /**
     * Replaces the value of a key under a lock. Returns false if the lock was lost meanwhile: a holder that is paused
     * for longer than its lease does not notice, so the write itself has to check.
     */
    public static boolean update(Session session, String key, UnaryOperator<String> change) {
        KV kv = session.client.getKVClient();
        ByteSequence held = session.client
                .getLockClient()
                .lock(bytes("/locks" + key), session.lease)
                .join()
                .getKey();
        try {
            List<KeyValue> found = kv.get(bytes(key)).join().getKvs();
            String value = change.apply(found.isEmpty() ? "" : text(found.get(0).getValue()));
            return kv.txn()
                    .If(new Cmp(held, Cmp.Op.GREATER, CmpTarget.version(0)))
                    .Then(Op.put(bytes(key), bytes(value), PutOption.DEFAULT))
                    .commit()
                    .join()
                    .isSucceeded();
        } finally {
            session.client.getLockClient().unlock(held).join();
        }
    }

    public static void enqueue(Client client, String queue, String item) {
        client.getKVClient()
                .put(bytes(queue + "/" + UUID.randomUUID()), bytes(item))
                .join();
    }

    /** Waits for the oldest item. Of several workers that see it, the one whose delete finds it gets it. */
    public static String dequeue(Client client, String queue) throws InterruptedException {
        while (true) {
            GetResponse read =
                    client.getKVClient().get(bytes(queue + "/"), OLDEST).join();
            if (read.getKvs().isEmpty()) {
                Etcd.awaitChange(client, queue + "/", read.getHeader().getRevision());
                continue;
            }
            KeyValue oldest = read.getKvs().get(0);
            if (client.getKVClient().delete(oldest.getKey()).join().getDeleted() == 1) {
                return text(oldest.getValue());
            }
        }
    }

    public static void main(String[] arguments) throws InterruptedException {
        try (Client client = Etcd.connect();
                Session session = new Session(client)) {
            enqueue(client, "/orders", "order-1");
            String order = dequeue(client, "/orders");
            System.out.println(order + " booked: " + update(session, "/ledger", ledger -> ledger + order + "\n"));
        }
    }
}
