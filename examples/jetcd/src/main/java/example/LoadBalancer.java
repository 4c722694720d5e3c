package example;

import io.etcd.jetcd.Client;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;

/** Client-side load balancing: takes the registered instances in turn, without asking etcd for each request. */
public final class LoadBalancer implements AutoCloseable {
    private final AtomicInteger turn = new AtomicInteger();
    private final Subscription subscription;
    private volatile List<String> instances;

    public LoadBalancer(Client client, String service) {
        instances = ServiceRegistry.discover(client, service);
        subscription = new Subscription(
                client, ServiceRegistry.prefix(service), registered -> instances = List.copyOf(registered.values()));
    }

    /** The address for the next request; empty while no instance runs. */
    public Optional<String> next() {
        List<String> now = instances;
        return now.isEmpty()
                ? Optional.empty()
                : Optional.of(now.get(Math.floorMod(turn.getAndIncrement(), now.size())));
    }

    @Override
    public void close() {
        subscription.close();
    }

    public static void main(String[] arguments) {
        try (Client client = Etcd.connect();
                Session session = new Session(client)) {
            ServiceRegistry.register(session, "shop", "shop-1:8080");
            ServiceRegistry.register(session, "shop", "shop-2:8080");
            try (LoadBalancer balancer = new LoadBalancer(client, "shop")) {
                for (int request = 0; request < 4; request++) {
                    System.out.println(
                            "request " + request + " to " + balancer.next().orElseThrow());
                }
            }
        }
    }
}
