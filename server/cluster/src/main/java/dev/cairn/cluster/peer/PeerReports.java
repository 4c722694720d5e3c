package dev.cairn.cluster.peer;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.cairn.gotext.GoErrors;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.Roster;
import dev.cairn.member.request.MemberReports;
import dev.cairn.member.request.ReadGate;
import dev.cairn.peers.PeerClient;
import dev.cairn.proto.cairnpb.ListedMember;
import dev.cairn.proto.cairnpb.MemberOverview;
import dev.cairn.proto.cairnpb.MemberOverview.Obstacle;
import dev.cairn.proto.cairnpb.MemberReport;
import dev.cairn.proto.cairnpb.ReportRequest;
import dev.cairn.threads.ThreadOwner;
import dev.cairn.transport.http.HttpRequest;
import dev.cairn.transport.http.HttpResponse;
import dev.cairn.transport.http.Router;
import java.io.IOException;
import java.net.ConnectException;
import java.nio.channels.ClosedChannelException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;
import java.util.stream.Stream;

/** Both sides of the peer path on which members of Cairn report about themselves. etcd responds with 404. */
public final class PeerReports implements MemberReports {
    private static final String PATH = "/cairn/report";

    /** Longer than the limit for a connection, which tells a machine that is gone from a process that is frozen. */
    private static final Duration LIMIT = Duration.ofMillis(2250);

    private final Cluster cluster;
    private final PeerClient client;
    private final ThreadOwner threads;
    private final MemberLists lists;
    private final Function<ReportRequest, CompletionStage<MemberReport>> localReport;

    public PeerReports(
            Cluster cluster,
            ReadGate reads,
            PeerClient client,
            ThreadOwner threads,
            Function<ReportRequest, CompletionStage<MemberReport>> localReport) {
        this.cluster = cluster;
        this.client = client;
        this.threads = threads;
        this.lists = new MemberLists(cluster, reads, client);
        this.localReport = localReport;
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
        return threads.callOnVirtualThread("etcd-reports", () -> rowsOfAll(request));
    }

    private List<MemberOverview> rowsOfAll(ReportRequest request) {
        Roster roster = Roster.of(cluster);
        List<MemberOverview> rows = new ArrayList<>(Concurrently.map(
                roster.members(),
                member -> rowOf(member, request).toBuilder()
                        .setRepairing(roster.repairing().contains(member.id()))
                        .build()));
        if (!request.getVitals()) {
            return rows;
        }
        // They are no members, so only a diagnosis shows them, and they count as no voters.
        roster.vacancies()
                .forEach(removed -> rows.add(
                        rowOf(removed).setLearner(true).setRepairing(true).build()));
        List<Long> responding = rows.stream()
                .filter(row -> !row.getVersion().isEmpty())
                .map(MemberOverview::getId)
                .toList();
        Map<Long, List<ListedMember>> confirmed = new MembershipComparison(lists).differences(responding);
        return rows.stream()
                .map(row -> row.toBuilder()
                        .addAllConfirmedMembership(confirmed.getOrDefault(row.getId(), List.of()))
                        .build())
                .toList();
    }

    /** The members that this member lists. */
    public List<ListedMember> membership() {
        return lists.own();
    }

    private MemberOverview rowOf(Member member, ReportRequest request) {
        long startNanos = System.nanoTime();
        try {
            return member.id() == cluster.localId()
                    ? rowOf(
                            member,
                            localReport.apply(request).toCompletableFuture().get())
                    : Concurrently.firstOf(member, url -> ask(member, url, request));
        } catch (IOException | ExecutionException | InterruptedException e) {
            return silentRow(member, e, System.nanoTime() - startNanos);
        }
    }

    private MemberOverview ask(Member member, String url, ReportRequest request)
            throws IOException, ExecutionException, InterruptedException {
        MemberOverview row = read(
                member,
                client.exchange("POST", url, PATH, Map.of(), request.toByteArray(), LIMIT)
                        .get());
        // A member that was recovered or restored alone keeps its URL, but forms a cluster of its own.
        if (request.getVitals() && !row.hasReport() && lists.isOfOtherCluster(url)) {
            return rowOf(member)
                    .setObstacle(Obstacle.OTHER_CLUSTER)
                    .setError("a member of another cluster responds at " + url)
                    .build();
        }
        return row;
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

    private MemberOverview read(Member member, PeerClient.Reply reply) throws IOException, InterruptedException {
        if (reply.status() != 200) {
            PeerQueries.Versions versions = new PeerQueries(client).versions(member, LIMIT);
            return rowOf(member)
                    .setVersion(versions == null ? "" : versions.server())
                    .build();
        }
        MemberReport report = MemberReport.parseFrom(reply.body());
        return report.getId() == member.id()
                ? rowOf(member, report)
                : rowOf(member).setError("another member responds at its URL").build();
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
