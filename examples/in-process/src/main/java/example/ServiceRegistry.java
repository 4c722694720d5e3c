package example;

import dev.cairn.client.EtcdClient;
import dev.cairn.client.KeptKey;
import dev.cairn.client.KeyValue;
import dev.cairn.client.Query;
import java.util.List;
import java.util.function.Consumer;

/** Service registration and discovery: each instance is a key that ends with its process. */
public final class ServiceRegistry {
    private ServiceRegistry() {}

    static String prefixOf(String service) {
        return "/services/" + service + "/";
    }

    /**
     * The instance is registered until the key is closed, or for ten seconds after a crash. It returns after an outage.
     */
    public static KeptKey register(EtcdClient client, String service, String address) {
        return client.keep(prefixOf(service) + address, address);
    }

    public static List<String> discover(EtcdClient client, String service) {
        return client.scan(Query.prefix(prefixOf(service))).map(KeyValue::value).toList();
    }

    static void demonstrate(EtcdClient client, Consumer<String> out) {
        try (KeptKey registration = register(client, "shop", "shop-1:8080")) {
            out.accept("while it runs: " + discover(client, "shop"));
        }
        out.accept("after its end: " + discover(client, "shop"));
    }

    public static void main(String[] arguments) {
        try (EtcdClient client = EtcdClient.builder().environment().connect()) {
            demonstrate(client, System.out::println);
        }
    }
}
