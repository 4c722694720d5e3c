package dev.cairn.remote;

import dev.cairn.proto.etcdserverpb.ResponseHeader;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Decides which cluster the client belongs to. That is the first one to answer, until it is <i>replaced</i>, as by a
 * restore. A <i>stray</i> endpoint, which leads to another cluster by mistake, must not pass for that, even while all
 * others are down. Confined to {@code etcd-io}.
 *
 * <p>Only what the given endpoints have shown since the client's cluster last served counts. An endpoint <i>votes</i>
 * for another cluster if most of its addresses have shown it on {@value #CONFIRMATIONS} connections in a row. That
 * gives the other endpoints time to answer, and a load balancer the chance to choose another server. The other cluster
 * is the successor in any of these cases:
 *
 * <ol>
 *   <li>Most endpoints vote for it.
 *   <li>Most of those endpoints that are not known as strays vote for it.
 *   <li>An endpoint that has served the client's cluster votes for it, its revision is above all that the client has
 *       seen, and the client's cluster answers nowhere. This is a recovery on one member. A member that has lost its
 *       data and bootstrapped an empty cluster fails the test of the revision.
 * </ol>
 */
final class ClusterIdentity {
    static final int CONFIRMATIONS = 12;

    /** This limit bounds the addresses that are remembered for a name whose addresses keep changing. */
    private static final int SIGHTINGS_MAX = 64;

    private enum Role {
        UNKNOWN,
        MEMBER,
        STRAY
    }

    /**
     * @param streak how many greetings in a row have shown this cluster
     * @param reachable whether the latest connection was answered
     */
    private record Sighting(long cluster, long revision, int streak, boolean reachable) {}

    private final Map<MemberUrl, Voter> voters = new LinkedHashMap<>();
    private final boolean pinned;

    /** The ID of the client's cluster. It is zero until a member has shown an ID. */
    private long id;

    /** The highest revision in the greetings of the client's cluster. */
    private long revision;

    /** @param pinnedId the only cluster that may be used; 0 for none */
    ClusterIdentity(List<MemberUrl> endpoints, long pinnedId) {
        endpoints.forEach(url -> voters.put(url, new Voter()));
        this.id = pinnedId;
        this.pinned = pinnedId != 0;
    }

    long id() {
        return id;
    }

    /**
     * Returns the record of an endpoint. For an endpoint that the cluster has only advertised, the record is not kept,
     * because such an endpoint has no vote.
     */
    private Voter voter(MemberUrl url) {
        return Objects.requireNonNullElseGet(voters.get(url), Voter::new);
    }

    void resolved(MemberUrl url, List<InetSocketAddress> addresses) {
        Voter voter = voter(url);
        voter.addresses = addresses;
        if (voter.sightings.size() > SIGHTINGS_MAX) {
            voter.sightings.keySet().retainAll(addresses);
        }
    }

    /**
     * Notes a failed connection. The streak goes on, because a load balancer may give some connections to a server that
     * is down.
     */
    void unreachable(MemberUrl url, InetSocketAddress address) {
        voter(url)
                .sightings
                .computeIfPresent(
                        address, (key, last) -> new Sighting(last.cluster, last.revision, last.streak, false));
    }

    /** Notes a greeting, and returns the reason if this member must not be used. etcd's gRPC proxy shows no ID. */
    Optional<String> greeted(MemberUrl url, InetSocketAddress address, ResponseHeader header) {
        if (pinned && header.getClusterId() == 0) {
            return Optional.of("the server shows no cluster ID, as a gRPC proxy does; use the members' endpoints,"
                    + " or do not set clusterId()");
        }
        long shown = header.getClusterId() == 0 ? id : header.getClusterId();
        id = id == 0 ? shown : id;
        Voter voter = voter(url);
        Sighting last = voter.sightings.get(address);
        int streak = last != null && last.cluster == shown ? Math.min(CONFIRMATIONS, last.streak + 1) : 1;
        voter.sightings.put(address, new Sighting(shown, header.getRevision(), streak, true));
        if (shown == id) {
            voter.role = Role.MEMBER;
            revision = Math.max(revision, header.getRevision());
            return Optional.empty();
        }
        return Optional.of("the member belongs to cluster " + Long.toHexString(shown) + ", but this client "
                + (pinned
                        ? "is pinned to " + Long.toHexString(id) + "; correct the endpoints or clusterId()"
                        : "has used " + Long.toHexString(id)
                                + "; correct the endpoints, or wait until most of them serve the new cluster"));
    }

    /** The client's cluster serves, so an endpoint that has shown another cluster is a stray. */
    void served() {
        for (Voter voter : voters.values()) {
            if (voter.mostlyShows(sighting -> sighting.cluster != id)) {
                voter.role = Role.STRAY;
            }
            voter.sightings.clear();
        }
    }

    /** Returns the endpoints that are not known to serve the client's cluster, if that may matter later. */
    List<MemberUrl> unproven() {
        return pinned || id == 0
                ? List.of()
                : voters.keySet().stream()
                        .filter(url -> voter(url).role != Role.MEMBER)
                        .toList();
    }

    /** Returns whether further connections may give this endpoint a vote. */
    boolean awaitsConfirmation(MemberUrl url) {
        return !pinned
                && voter(url).current().anyMatch(sighting -> sighting.cluster != id && sighting.streak < CONFIRMATIONS);
    }

    /**
     * Makes the successor the client's cluster, and returns whether there is one.
     *
     * @param seenRevision the highest revision in the responses to the application
     */
    boolean adoptSuccessor(long seenRevision) {
        OptionalLong successor = shownClusters()
                .filter(other -> !pinned && other != id && isSuccessor(other, Math.max(revision, seenRevision)))
                .findFirst();
        if (successor.isPresent()) {
            id = successor.getAsLong();
            revision = 0;
            for (Voter voter : voters.values()) {
                voter.role = Role.UNKNOWN;
                voter.sightings.clear();
            }
        }
        return successor.isPresent();
    }

    private LongStream shownClusters() {
        return voters.values().stream().flatMap(Voter::current).mapToLong(Sighting::cluster);
    }

    private boolean isSuccessor(long other, long seenRevision) {
        Predicate<Sighting> confirmed = sighting -> sighting.cluster == other && sighting.streak == CONFIRMATIONS;
        Predicate<Voter> votes = voter -> voter.mostlyShows(confirmed);
        Predicate<Voter> recovered = voter -> voter.role == Role.MEMBER
                && voter.mostlyShows(confirmed.and(sighting -> sighting.revision > seenRevision));
        Collection<Voter> all = voters.values();
        return most(all, votes)
                || most(all.stream().filter(voter -> voter.role != Role.STRAY).toList(), votes)
                || (all.stream().anyMatch(recovered) && shownClusters().noneMatch(shown -> shown == id));
    }

    private static <T> boolean most(Collection<T> all, Predicate<T> condition) {
        return 2 * all.stream().filter(condition).count() > all.size();
    }

    /** The clusters that one given endpoint has shown. */
    private static final class Voter {
        final Map<InetSocketAddress, Sighting> sightings = new HashMap<>();
        List<InetSocketAddress> addresses = List.of();
        Role role = Role.UNKNOWN;

        private Stream<Sighting> currentAt(InetSocketAddress address) {
            return Stream.ofNullable(sightings.get(address)).filter(Sighting::reachable);
        }

        Stream<Sighting> current() {
            return addresses.stream().flatMap(this::currentAt);
        }

        /** IPv4 and IPv6 count apart, because many names have both while the members listen on one. */
        boolean mostlyShows(Predicate<Sighting> condition) {
            return addresses.stream()
                    .collect(Collectors.partitioningBy(address -> address.getAddress() instanceof Inet4Address))
                    .values()
                    .stream()
                    .anyMatch(
                            family -> most(family, address -> currentAt(address).anyMatch(condition)));
        }
    }
}
