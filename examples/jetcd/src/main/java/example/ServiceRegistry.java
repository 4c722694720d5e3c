package example;

import static example.Etcd.bytes;
import static example.Etcd.text;

import io.etcd.jetcd.Client;
import java.util.List;

/** Service registration and discovery: each instance is a key that ends with its session. */
public final class ServiceRegistry {
    private ServiceRegistry() {}

    static String prefix(String service) {
        return "/services/" + service + "/";
    }

    public static void register(Session session, String service, String address) {
        session.client
                .getKVClient()
                .put(bytes(prefix(service) + address), bytes(address), session.bound())
                .join();
    }

    public static List<String> discover(Client client, String service) {
        return client.getKVClient().get(bytes(prefix(service)), Etcd.PREFIX).join().getKvs().stream()
                .map(instance -> text(instance.getValue()))
                .toList();
    }

    public static void main(String[] arguments) {
        try (Client client = Etcd.connect()) {
            try (Session session = new Session(client)) {
                register(session, "shop", "shop-1:8080");
                System.out.println("while it runs: " + discover(client, "shop"));
            }
            System.out.println("after its end: " + discover(client, "shop"));
        }
    }
}
