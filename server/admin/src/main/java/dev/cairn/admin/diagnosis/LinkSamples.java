package dev.cairn.admin.diagnosis;

import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.proto.cairnpb.PeerLink;
import dev.cairn.telemetry.metrics.Distribution;
import dev.cairn.telemetry.metrics.Histogram;
import dev.cairn.telemetry.metrics.NetworkMetrics;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** The round trips to each peer, and how often the contact was lost. One thread observes; any thread reads. */
final class LinkSamples {
    private static final class Link {
        private final Lookback<Long> earlierLosses = new Lookback<>(Windows.LONG_SECONDS, 0L);
        private volatile long losses;
        private volatile long roundTripMicros;
        private volatile boolean active;
        private @Nullable Distribution probes;
    }

    private final NetworkMetrics metrics;
    private final Map<Long, Link> links = new ConcurrentHashMap<>();

    LinkSamples(NetworkMetrics metrics) {
        this.metrics = metrics;
    }

    /** Call every second. */
    void observe(Set<Long> members, Set<Long> connected) {
        links.keySet().retainAll(members);
        for (long id : members) {
            Link link = links.computeIfAbsent(id, unknown -> new Link());
            long losses = link.losses + (link.active && !connected.contains(id) ? 1 : 0);
            link.losses = losses;
            link.earlierLosses.add(losses);
            link.active = connected.contains(id);
            Histogram roundTrips = metrics.peerRoundTripTimeSeconds.find(MemberIdentity.hex(id));
            if (roundTrips != null) {
                Distribution all = roundTrips.distribution();
                Distribution added = link.probes == null ? all : all.since(link.probes);
                link.probes = all;
                if (added.count() > 0) {
                    link.roundTripMicros = Math.round(1e6 * added.mean());
                }
            }
        }
    }

    void addTo(PeerLink.Builder report) {
        Link link = links.get(report.getMember());
        if (link != null) {
            long earlier = link.earlierLosses.oldest();
            report.setLosses(link.losses - earlier).setRoundTripMicros(link.roundTripMicros);
        }
    }
}
