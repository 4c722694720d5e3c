package dev.cairn.proxy.rpc;

import com.google.protobuf.ByteString;
import dev.cairn.proto.Namespace;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RangeResponse;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import dev.cairn.proto.mvccpb.Event;
import dev.cairn.proto.mvccpb.KeyValue;
import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.channel.EventLoop;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The registered proxies: read once, then watched. When the watch ends, they are read again after one second.
 * Thread-safe. Bounded by {@link #PROXIES_MAX}; further proxies are ignored.
 */
final class RegisteredProxies implements UpstreamWatch.Listener {
    static final int PROXIES_MAX = 10_000;

    private static final Logger LOG = LoggerFactory.getLogger(RegisteredProxies.class);
    private static final long RETRY_MILLIS = 1_000;

    private final Kv kv;
    private final Channel channel;
    private final EventLoop loop;
    private final @Nullable Namespace namespace;
    private final String prefix;
    private final Map<ByteString, ProxyNames.ProxyAddress> places =
            new ConcurrentSkipListMap<>(ByteString.unsignedLexicographicalComparator());

    /**
     * @param kv as clients see it
     * @param namespace prefix of all client keys; null for none
     */
    RegisteredProxies(Kv kv, Channel channel, EventLoop loop, @Nullable Namespace namespace, String prefix) {
        this.kv = kv;
        this.channel = channel;
        this.loop = loop;
        this.namespace = namespace;
        this.prefix = prefix;
    }

    List<ProxyNames.ProxyAddress> all() {
        return List.copyOf(places.values());
    }

    /** Reads the registrations and starts watching them. */
    void open() {
        ProxiedCaller.NOBODY.runApart(() -> kv.range(
                RangeRequest.newBuilder()
                        .setKey(ProxyNames.first(prefix))
                        .setRangeEnd(ProxyNames.end(prefix))
                        .setSerializable(true)
                        .build(),
                new StreamObserver<>() {
                    @Override
                    public void onNext(ByteString encoded) {
                        RangeResponse response = RawResponses.parse(encoded, RangeResponse.parser());
                        places.clear();
                        response.getKvsList().forEach(RegisteredProxies.this::add);
                        watch(response.getHeader().getRevision() + 1);
                    }

                    @Override
                    public void onError(Throwable error) {
                        LOG.atWarn()
                                .setMessage("failed to establish endpoint watch")
                                .addKeyValue("prefix", prefix)
                                .addKeyValue("error", error.getMessage())
                                .log();
                        openAgain();
                    }

                    @Override
                    public void onCompleted() {
                        // The response was handled in onNext.
                    }
                }));
    }

    private void openAgain() {
        loop.schedule(this::open, RETRY_MILLIS, TimeUnit.MILLISECONDS);
    }

    private void watch(long revision) {
        ByteString first = ProxyNames.first(prefix);
        ByteString end = ProxyNames.end(prefix);
        new UpstreamWatch(
                        channel,
                        ProxiedCaller.NOBODY,
                        WatchCreateRequest.newBuilder()
                                .setKey(namespace == null ? first : namespace.inside(first))
                                .setRangeEnd(namespace == null ? end : namespace.endInside(end))
                                .setStartRevision(revision)
                                .build(),
                        this)
                .start();
    }

    @Override
    public void onResponse(UpstreamWatch watch, WatchResponse response) {
        for (Event event : response.getEventsList()) {
            Event seen = namespace == null ? event : namespace.outside(event);
            if (seen.getType() == Event.EventType.PUT) {
                add(seen.getKv());
            } else {
                places.remove(seen.getKv().getKey());
            }
        }
        if (response.getCanceled()) {
            watch.cancel();
        }
    }

    private void add(KeyValue kv) {
        ProxyNames.ProxyAddress place = ProxyNames.parse(kv.getValue());
        if (place == null) {
            LOG.atWarn()
                    .setMessage("unmarshal endpoint update failed")
                    .addKeyValue("key", kv.getKey().toStringUtf8())
                    .log();
        } else if (places.size() < PROXIES_MAX || places.containsKey(kv.getKey())) {
            places.put(kv.getKey(), place);
        }
    }

    @Override
    public void onEnd(UpstreamWatch watch, Status status) {
        openAgain();
    }
}
