package example;

import dev.cairn.client.EtcdClient;
import dev.cairn.client.KeptKey;
import dev.cairn.client.KeyValue;
import dev.cairn.client.Query;
import java.util.List;

/** Service registration and discovery: each instance is a key that ends with its process. */
public final class ServiceRegistry {
    private ServiceRegistry() {}

    static Query instancesOf(String service) {
        return Query.prefix("/services/" + service + "/");
    }

    /**
     * The instance is registered until the key is closed, or for ten seconds after a crash. It returns after an outage.
     */
    public static KeptKey register(EtcdClient client, String service, String address) {
        return client.keep("/services/" + service + "/" + address, address);
    }

    public static List<String> discover(EtcdClient client, String service) {
        return client.scan(instancesOf(service)).map(KeyValue::value).toList();
    }
}
