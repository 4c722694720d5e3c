package dev.cairn.proxy.rpc;

import dev.cairn.config.ConfigException;
import dev.cairn.transport.eventloop.EventLoops;
import io.grpc.Channel;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** One {@link Upstream} for each kind of traffic to the members. All of them have the same endpoints. Thread-safe. */
final class MemberChannels implements AutoCloseable {
    /** The kinds of traffic that have their own connections. */
    enum Traffic {
        CALLS,
        /** Renewals must never queue behind large requests and responses. */
        RENEWALS,
        /** The streams of watches can take all that a member allows one connection. */
        WATCHES
    }

    private final Map<Traffic, Upstream> upstreams = new EnumMap<>(Traffic.class);

    /** @throws ConfigException if an endpoint is invalid */
    MemberChannels(Upstream.Settings settings, EventLoops loops, ResponseMeter meter) throws ConfigException {
        for (Traffic traffic : Traffic.values()) {
            upstreams.put(traffic, new Upstream(settings, loops, meter));
        }
    }

    Channel of(Traffic traffic) {
        return upstream(traffic).channel();
    }

    /** The configured endpoints, or those last obtained from the members. */
    List<String> endpoints() {
        return upstream(Traffic.CALLS).endpoints();
    }

    /** Replaces the endpoints; those that cannot be dialled are skipped. */
    void update(List<String> endpoints) {
        upstreams.values().forEach(upstream -> upstream.update(endpoints));
    }

    private Upstream upstream(Traffic traffic) {
        return Objects.requireNonNull(upstreams.get(traffic));
    }

    @Override
    public void close() {
        upstreams.values().forEach(Upstream::close);
    }
}
