package example;

import dev.cairn.client.EtcdClient;
import dev.cairn.client.KeptKey;
import dev.cairn.client.KeyCache;
import dev.cairn.client.KeyValue;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/** Client-side load balancing: takes the registered instances in turn, without asking etcd for each request. */
public final class LoadBalancer implements AutoCloseable {
    private final AtomicInteger turn = new AtomicInteger();
    private final KeyCache instances;

    public LoadBalancer(EtcdClient client, String service) {
        instances = client.cache(ServiceRegistry.prefixOf(service));
    }

    /** The address for the next request; empty while no instance runs. Throws if the cache cannot follow its keys. */
    public Optional<String> next() {
        List<KeyValue> now = List.copyOf(instances.view().keyValues().values());
        return now.isEmpty()
                ? Optional.empty()
                : Optional.of(now.get(Math.floorMod(turn.getAndIncrement(), now.size()))
                        .value());
    }

    @Override
    public void close() {
        instances.close();
    }

    static void demonstrate(EtcdClient client, Consumer<String> out) {
        try (KeptKey first = ServiceRegistry.register(client, "shop", "shop-1:8080");
                KeptKey second = ServiceRegistry.register(client, "shop", "shop-2:8080");
                LoadBalancer balancer = new LoadBalancer(client, "shop")) {
            for (int request = 0; request < 4; request++) {
                out.accept("request " + request + " to " + balancer.next().orElseThrow());
            }
        }
    }

    public static void main(String[] arguments) {
        try (EtcdClient client = EtcdClient.builder().environment().connect()) {
            demonstrate(client, System.out::println);
        }
    }
}
