package consumer.cost;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.kv.GetResponse;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.support.Observers;
import io.etcd.jetcd.watch.WatchEvent;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntSupplier;

/**
 * The jobs with jetcd, each in its cheapest form: a candidate waits in etcd's election service, a cache reads all keys
 * in one response, and nobody watches a kept key. Confined to the benchmark's thread.
 */
final class JetcdApplication implements Application {
    /** The default of Cairn's client. */
    private static final int TTL_SECONDS = 10;

    private final Client client;

    JetcdApplication(String url) {
        client = connect(url);
    }

    /** etcd closes a connection that pings without a call, which jetcd does by default. */
    static Client connect(String url) {
        return Client.builder()
                .endpoints(url)
                .keepaliveWithoutCalls(false)
                .maxInboundMessageSize(Integer.MAX_VALUE)
                .build();
    }

    static ByteSequence bytes(String text) {
        return ByteSequence.from(text, UTF_8);
    }

    private long renewedLease() {
        long lease = client.getLeaseClient().grant(TTL_SECONDS).join().getID();
        client.getLeaseClient().keepAlive(lease, Observers.observer(response -> {}));
        return lease;
    }

    @Override
    public void campaign() {
        client.getElectionClient().campaign(bytes("/locks/leader"), renewedLease(), ByteSequence.EMPTY);
    }

    @Override
    public void watch(String key, long afterRevision, Runnable onChange) {
        WatchOption after =
                WatchOption.builder().withRevision(afterRevision + 1).build();
        client.getWatchClient()
                .watch(bytes(key), after, response -> response.getEvents().forEach(event -> onChange.run()));
    }

    @Override
    public void queueFor(String lock) {
        client.getLockClient().lock(bytes(lock), renewedLease());
    }

    @Override
    public IntSupplier cache(String prefix) {
        GetResponse listed = client.getKVClient()
                .get(bytes(prefix), GetOption.builder().isPrefix(true).build())
                .join();
        Map<ByteSequence, KeyValue> cache = new ConcurrentHashMap<>();
        listed.getKvs().forEach(each -> cache.put(each.getKey(), each));
        WatchOption after = WatchOption.builder()
                .isPrefix(true)
                .withRevision(listed.getHeader().getRevision() + 1)
                .build();
        client.getWatchClient().watch(bytes(prefix), after, response -> {
            for (WatchEvent event : response.getEvents()) {
                if (event.getEventType() == WatchEvent.EventType.PUT) {
                    cache.put(event.getKeyValue().getKey(), event.getKeyValue());
                } else {
                    cache.remove(event.getKeyValue().getKey());
                }
            }
        });
        return cache::size;
    }

    @Override
    public void keep(String key) {
        PutOption leased = PutOption.builder().withLeaseId(renewedLease()).build();
        client.getKVClient().put(bytes(key), bytes(key), leased).join();
    }

    @Override
    public void close() {
        client.close();
    }
}
