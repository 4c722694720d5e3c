package example;

import dev.cairn.client.EtcdClient;
import dev.cairn.client.Lease;
import dev.cairn.client.Page;
import dev.cairn.client.Query;
import dev.cairn.client.Watch;

/** Coordination between services: none of them continues before all are ready. Each name is for one use. */
public final class Barrier {
    private Barrier() {}

    /** A service that crashes while it waits no longer counts, because its key ends with its lease. */
    public static void await(EtcdClient client, String name, String service, int services) throws InterruptedException {
        String prefix = "/barriers/" + name + "/";
        try (Lease lease = client.lease();
                Watch<Page> arrivals = client.observe(Query.prefix(prefix))) {
            client.put(prefix + "ready/" + service, "", lease);
            Page page;
            do {
                page = arrivals.take();
            } while (page.count() < services && !page.toMap().containsKey(prefix + "open"));
            // This key has no lease: a slow service must find it after the others have left.
            client.put(prefix + "open", "");
        }
    }
}
