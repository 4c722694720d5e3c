package dev.cairn.cluster.peer;

import dev.cairn.config.InitialCluster;
import dev.cairn.dns.Names;
import dev.cairn.dns.SharedLookups;
import dev.cairn.loops.NanoClock;
import dev.cairn.loops.SharedResult;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.peers.PeerClient;
import dev.cairn.proto.cairnpb.NameLookup;
import dev.cairn.proto.cairnpb.PeerLink;
import dev.cairn.threads.ThreadOwner;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.function.LongFunction;

/** Finds out for a diagnosis how this member reaches the others. Thread-safe; never blocks. */
public final class LinkProbes {
    /** Leaves a report the time to arrive within the limit of {@link PeerReports}. */
    private static final Duration LINK_LIMIT = Duration.ofSeconds(1);

    /** etcd responds to it too. */
    private static final String VERSION_PATH = "/version";

    /** After the first request, which may open the connection. */
    private static final int TRIPS = 4;

    private static final int LOOKUPS_MAX = 16;

    private final Cluster cluster;
    private final PeerClient client;
    private final SharedLookups names;
    private final LongFunction<List<String>> advertisedUrls;
    private final SharedResult<List<PeerLink>> shared;

    public LinkProbes(Cluster cluster, PeerLinks peers, ThreadOwner threads) {
        this.cluster = cluster;
        this.client = peers.client();
        this.names = peers.names();
        this.advertisedUrls = peers::advertisedUrls;
        shared = new SharedResult<>(
                () -> threads.callOnVirtualThread("etcd-links", this::tryLinks), _ -> 0, NanoClock.SYSTEM);
    }

    /** Tries to reach each other member now. Callers at the same time share that. */
    public CompletionStage<List<PeerLink>> links() {
        return shared.get();
    }

    /** The lookups that are slow, and those of peers that fail. Other names in certificates often do not resolve. */
    public List<NameLookup> lookups() {
        return names.troubles().stream()
                .map(trouble -> NameLookup.newBuilder()
                        .setName(trouble.name())
                        .setMillis(trouble.took().toMillis())
                        .setSlow(trouble.isSlow())
                        .setError(trouble.error())
                        .setMember(Names.isAddress(trouble.name()) ? 0 : peerAt(trouble.name()))
                        .build())
                .filter(lookup -> lookup.getSlow() || lookup.getMember() != 0)
                .sorted(Comparator.comparing(lookup -> lookup.getMember() == 0))
                .limit(LOOKUPS_MAX)
                .toList();
    }

    private long peerAt(String host) {
        return cluster.view().members().stream()
                .filter(member -> member.id() != cluster.localId())
                .filter(member -> member.peerUrls().stream().anyMatch(url -> url.contains("://" + host + ":")))
                .mapToLong(Member::id)
                .findFirst()
                .orElse(0);
    }

    private List<PeerLink> tryLinks() {
        List<Member> others = cluster.view().members().stream()
                .filter(member -> member.id() != cluster.localId())
                .toList();
        return Concurrently.map(others, this::link);
    }

    private PeerLink link(Member member) {
        long startNanos = System.nanoTime();
        try {
            long nanos = Concurrently.firstOf(member, url -> shortestTrip(url, startNanos));
            return PeerLink.newBuilder()
                    .setMember(member.id())
                    .setReached(true)
                    .setShortestTripMicros(nanos / 1000)
                    .build();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new CancellationException("the member stops");
        } catch (IOException | ExecutionException e) {
            return failedLink(member, e, System.nanoTime() - startNanos);
        }
    }

    /** Ends within {@link #LINK_LIMIT}. Returns 0 if only the first request has succeeded. */
    private long shortestTrip(String url, long startNanos) throws ExecutionException, InterruptedException {
        client.get(url, VERSION_PATH, LINK_LIMIT).get();
        long shortest = 0;
        for (int trip = 0; trip < TRIPS; trip++) {
            long begun = System.nanoTime();
            Duration left = LINK_LIMIT.minusNanos(begun - startNanos);
            if (left.toMillis() <= 0
                    || client.get(url, VERSION_PATH, left)
                                    .handle((reply, _) -> reply)
                                    .get()
                            == null) {
                break;
            }
            long nanos = System.nanoTime() - begun;
            shortest = shortest == 0 ? nanos : Math.min(shortest, nanos);
        }
        return shortest;
    }

    private PeerLink failedLink(Member member, Throwable failure, long waitedNanos) {
        PeerLink.Builder link = PeerLink.newBuilder()
                .setMember(member.id())
                .setRefused(waitedNanos < LINK_LIMIT.toNanos())
                .setError(PeerReports.reason(failure));
        List<String> advertised = advertisedUrls.apply(member.id());
        // The stream of a machine that has vanished stays open for long, so a timeout shows nothing.
        if (link.getRefused()
                && isMove(member.peerUrls(), advertised)
                && member.peerUrls().stream().noneMatch(client::failsOnCertificates)) {
            link.setMoved(true)
                    .setError("it advertises " + String.join(",", advertised) + ", but is registered with "
                            + String.join(",", member.peerUrls()) + ": " + link.getError());
        }
        return link.build();
    }

    /** A member with data needs no {@code --initial-advertise-peer-urls}, so the default of that flag shows nothing. */
    private static boolean isMove(List<String> registered, List<String> advertised) {
        return !advertised.isEmpty()
                && !advertised.equals(List.of(InitialCluster.DEFAULT_PEER_URL))
                && Collections.disjoint(registered, advertised);
    }
}
