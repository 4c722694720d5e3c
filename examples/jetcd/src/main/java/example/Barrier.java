package example;

import static example.Etcd.bytes;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KV;
import io.etcd.jetcd.kv.GetResponse;
import java.util.concurrent.FutureTask;

/** Coordination between services: none of them continues before all are ready. Each name is for one use. */
public final class Barrier {
    private Barrier() {}

    /** A service that crashes while it waits no longer counts, because its key ends with its session. */
    public static void await(Session session, String name, String service, int services) throws InterruptedException {
        KV kv = session.client.getKVClient();
        String prefix = "/barriers/" + name + "/";
        ByteSequence open = bytes(prefix + "open");
        kv.put(bytes(prefix + "ready/" + service), ByteSequence.EMPTY, session.bound())
                .join();
        while (true) {
            GetResponse read = kv.get(bytes(prefix), Etcd.PREFIX).join();
            if (read.getKvs().stream().anyMatch(pair -> pair.getKey().equals(open))) {
                return;
            }
            if (read.getCount() >= services) {
                // This key has no lease: a slow service must find it after the others have left.
                kv.put(open, ByteSequence.EMPTY).join();
                return;
            }
            Etcd.awaitChange(session.client, prefix, read.getHeader().getRevision());
        }
    }

    public static void main(String[] arguments) throws Exception {
        String release = "release-" + System.currentTimeMillis();
        try (Client client = Etcd.connect();
                Session session = new Session(client)) {
            FutureTask<String> billing = new FutureTask<>(() -> {
                await(session, release, "billing", 2);
                return "billing";
            });
            new Thread(billing).start();
            await(session, release, "shop", 2);
            System.out.println("shop and " + billing.get() + " continue together");
        }
    }
}
