package example;

import dev.cairn.client.EtcdClient;
import dev.cairn.client.KeyValue;
import dev.cairn.client.Lease;
import dev.cairn.client.Query;
import java.util.List;

/** Service registration and discovery: each instance is a key that ends with its lease. */
public final class ServiceRegistry {
    private ServiceRegistry() {}

    static Query instancesOf(String service) {
        return Query.prefix("/services/" + service + "/");
    }

    /** The instance is registered until the lease is closed, or for ten seconds after a crash. */
    public static Lease register(EtcdClient client, String service, String address) {
        Lease lease = client.lease();
        client.put("/services/" + service + "/" + address, address, lease);
        return lease;
    }

    public static List<String> discover(EtcdClient client, String service) {
        return client.scan(instancesOf(service)).map(KeyValue::value).toList();
    }
}
