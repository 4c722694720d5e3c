package dev.cairn.cluster.peer;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.cairn.config.InitialCluster;
import dev.cairn.dns.Names;
import dev.cairn.dns.SharedLookups;
import dev.cairn.gotext.GoErrors;
import dev.cairn.member.api.MemberReports;
import dev.cairn.member.api.ReadGate;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.repair.Roster;
import dev.cairn.member.thread.NanoClock;
import dev.cairn.member.thread.SharedResult;
import dev.cairn.peers.PeerClient;
import dev.cairn.proto.cairnpb.ListedMember;
import dev.cairn.proto.cairnpb.MemberOverview;
import dev.cairn.proto.cairnpb.MemberOverview.Obstacle;
import dev.cairn.proto.cairnpb.MemberReport;
import dev.cairn.proto.cairnpb.NameLookup;
import dev.cairn.proto.cairnpb.PeerLink;
import dev.cairn.proto.cairnpb.ReportRequest;
import dev.cairn.transport.http.HttpRequest;
import dev.cairn.transport.http.HttpResponse;
import dev.cairn.transport.http.Router;
import java.io.IOException;
import java.net.ConnectException;
import java.nio.channels.ClosedChannelException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.stream.Stream;

/** Both sides of the peer path on which members of Cairn report about themselves. etcd responds with 404. */
public final class PeerReports implements MemberReports {
    private static final String PATH = "/cairn/report";

    /** Longer than the limit for a connection, which tells a machine that is gone from a process that is frozen. */
    private static final Duration LIMIT = Duration.ofMillis(2250);

    /** Leaves a report the time to arrive within {@link #LIMIT}. */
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
    private final MemberLists lists;
    private final Function<ReportRequest, CompletionStage<MemberReport>> localReport;
    private final SharedResult<List<PeerLink>> sharedLinks;

    public PeerReports(
            Cluster cluster,
            ReadGate reads,
            PeerClient client,
            SharedLookups names,
            LongFunction<List<String>> advertisedUrls,
            Function<ReportRequest, CompletionStage<MemberReport>> localReport) {
        this.cluster = cluster;
        this.client = client;
        this.names = names;
        this.advertisedUrls = advertisedUrls;
        this.lists = new MemberLists(cluster, reads, client);
        this.localReport = localReport;
        sharedLinks = new SharedResult<>(this::tryLinks, took -> 0, NanoClock.SYSTEM);
    }

    public void addTo(Router router) {
        router.any(PATH, this::respond);
    }

    private CompletionStage<HttpResponse> respond(HttpRequest request) {
        try {
            return localReport
                    .apply(ReportRequest.parseFrom(request.body()))
                    .thenApply(report -> HttpResponse.of(200, "application/protobuf", report.toByteArray()));
        } catch (InvalidProtocolBufferException e) {
            return completedFuture(HttpResponse.plain(400, "error unmarshalling request\n"));
        }
    }

    @Override
    public CompletionStage<List<MemberOverview>> ask(ReportRequest request) {
        List<CompletableFuture<MemberOverview>> rows = new ArrayList<>();
        long startNanos = System.nanoTime();
        Roster roster = Roster.of(cluster);
        for (Member member : roster.members()) {
            CompletionStage<MemberOverview> row = member.id() == cluster.localId()
                    ? localReport.apply(request).thenApply(report -> rowOf(member, report))
                    : ask(member, request);
            rows.add(row.exceptionally(failure -> silentRow(member, failure, System.nanoTime() - startNanos))
                    .thenApply(known -> known.toBuilder()
                            .setRepairing(roster.repairing().contains(member.id()))
                            .build())
                    .toCompletableFuture());
        }
        // They are no members, so only a diagnosis shows them, and they count as no voters.
        for (Member removed : request.getVitals() ? roster.vacancies() : List.<Member>of()) {
            rows.add(completedFuture(
                    rowOf(removed).setLearner(true).setRepairing(true).build()));
        }
        return CompletableFuture.allOf(rows.toArray(CompletableFuture[]::new))
                .thenApply(all -> rows.stream().map(CompletableFuture::join).toList())
                .thenCompose(all -> request.getVitals() ? withMemberships(all) : completedFuture(all));
    }

    private CompletableFuture<List<MemberOverview>> withMemberships(List<MemberOverview> rows) {
        List<Long> responding = rows.stream()
                .filter(row -> !row.getVersion().isEmpty())
                .map(MemberOverview::getId)
                .toList();
        return new MembershipComparison(lists)
                .differences(responding)
                .thenApply(confirmed -> rows.stream()
                        .map(row -> row.toBuilder()
                                .addAllConfirmedMembership(confirmed.getOrDefault(row.getId(), List.of()))
                                .build())
                        .toList());
    }

    /** Tries to reach each other member now. Callers at the same time share that. Completes normally. */
    public CompletionStage<List<PeerLink>> links() {
        return sharedLinks.get();
    }

    /** The members that this member lists. */
    public List<ListedMember> membership() {
        return lists.own();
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

    private CompletableFuture<List<PeerLink>> tryLinks() {
        List<CompletableFuture<PeerLink>> links = cluster.view().members().stream()
                .filter(member -> member.id() != cluster.localId())
                .map(this::link)
                .toList();
        return CompletableFuture.allOf(links.toArray(CompletableFuture[]::new))
                .thenApply(all -> links.stream().map(CompletableFuture::join).toList());
    }

    private CompletableFuture<PeerLink> link(Member member) {
        long startNanos = System.nanoTime();
        PeerLink unknown = PeerLink.newBuilder().setMember(member.id()).build();
        return firstOf(
                        member,
                        url -> client.get(url, VERSION_PATH, LINK_LIMIT)
                                .thenCompose(reply -> shortestTrip(url, startNanos, TRIPS, 0))
                                .thenApply(nanos -> unknown.toBuilder()
                                        .setReached(true)
                                        .setShortestTripMicros(nanos / 1000)
                                        .build()))
                .exceptionally(failure -> failedLink(member, failure, System.nanoTime() - startNanos));
    }

    private PeerLink failedLink(Member member, Throwable failure, long waitedNanos) {
        PeerLink.Builder link = PeerLink.newBuilder()
                .setMember(member.id())
                .setRefused(waitedNanos < LINK_LIMIT.toNanos())
                .setError(reason(failure));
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

    /**
     * Completes normally within what is left of {@link #LINK_LIMIT}.
     *
     * @param shortestNanos of the trips so far; 0 before the first
     */
    private CompletableFuture<Long> shortestTrip(String url, long startNanos, int trips, long shortestNanos) {
        long begun = System.nanoTime();
        Duration left = LINK_LIMIT.minusNanos(begun - startNanos);
        if (trips == 0 || left.toMillis() <= 0) {
            return completedFuture(shortestNanos);
        }
        return client.get(url, VERSION_PATH, left)
                .thenCompose(reply -> {
                    long nanos = System.nanoTime() - begun;
                    long shortest = shortestNanos == 0 ? nanos : Math.min(shortestNanos, nanos);
                    return shortestTrip(url, startNanos, trips - 1, shortest);
                })
                .exceptionally(failure -> shortestNanos);
    }

    private CompletableFuture<MemberOverview> ask(Member member, ReportRequest request) {
        return firstOf(
                member,
                url -> client.exchange("POST", url, PATH, Map.of(), request.toByteArray(), LIMIT)
                        .thenCompose(reply -> read(member, reply))
                        .thenCompose(row -> request.getVitals() && !row.hasReport()
                                ? unlessForeign(member, url, row)
                                : completedFuture(row)));
    }

    /** A member that was recovered or restored alone keeps its URL, but forms a cluster of its own. */
    private CompletableFuture<MemberOverview> unlessForeign(Member member, String url, MemberOverview row) {
        return lists.isOfOtherCluster(url)
                .thenApply(foreign -> foreign
                        ? rowOf(member)
                                .setObstacle(Obstacle.OTHER_CLUSTER)
                                .setError("a member of another cluster responds at " + url)
                                .build()
                        : row);
    }

    /** Asks all URLs at once, so that one that is cut off does not delay the response. */
    static <R> CompletableFuture<R> firstOf(Member member, Function<String, CompletableFuture<R>> request) {
        CompletableFuture<R> first = new CompletableFuture<>();
        CompletableFuture<?>[] attempts = member.peerUrls().stream()
                .map(url -> request.apply(url).thenAccept(first::complete))
                .toArray(CompletableFuture[]::new);
        CompletableFuture.allOf(attempts)
                .whenComplete((all, failure) ->
                        first.completeExceptionally(failure == null ? new IOException("no peer URL") : failure));
        return first;
    }

    /** Describes a failed request. Netty's own messages for these failures are names of classes. */
    static String reason(Throwable failure) {
        Throwable cause = failure.getCause();
        if (cause != null && cause.toString().equals(failure.getMessage())) {
            return reason(cause);
        }
        return failure instanceof ClosedChannelException
                ? "the other side has closed the connection"
                : GoErrors.text(failure);
    }

    private MemberOverview silentRow(Member member, Throwable failure, long waitedNanos) {
        boolean timedOut = waitedNanos >= LIMIT.toNanos();
        boolean refused = mayBeRefusedCertificate(failure, timedOut)
                && member.peerUrls().stream().anyMatch(client::failsOnCertificates);
        return rowOf(member)
                .setError(reason(failure))
                .setTimedOut(timedOut)
                .setObstacle(refused ? Obstacle.CERTIFICATE : Obstacle.NONE)
                .build();
    }

    /**
     * A member that refuses a certificate accepts the connection, and ends it at once. One that is short of CPU, or has
     * stopped, may have ended an earlier connection in the same way, so that alone is no evidence.
     */
    static boolean mayBeRefusedCertificate(Throwable failure, boolean timedOut) {
        return !timedOut
                && Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                        .noneMatch(ConnectException.class::isInstance);
    }

    private CompletableFuture<MemberOverview> read(Member member, PeerClient.Reply reply) {
        if (reply.status() != 200) {
            return new PeerQueries(client)
                    .versionsLater(member, LIMIT)
                    .thenApply(versions -> rowOf(member)
                            .setVersion(versions == null ? "" : versions.server())
                            .build());
        }
        try {
            MemberReport report = MemberReport.parseFrom(reply.body());
            return completedFuture(
                    report.getId() == member.id()
                            ? rowOf(member, report)
                            : rowOf(member)
                                    .setError("another member responds at its URL")
                                    .build());
        } catch (InvalidProtocolBufferException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private static MemberOverview rowOf(Member member, MemberReport report) {
        return rowOf(member).setVersion(report.getVersion()).setReport(report).build();
    }

    private static MemberOverview.Builder rowOf(Member member) {
        return MemberOverview.newBuilder()
                .setId(member.id())
                .setName(member.name())
                .setLearner(member.learner())
                .setUnstarted(!member.started())
                .addAllClientUrls(member.clientUrls());
    }
}
