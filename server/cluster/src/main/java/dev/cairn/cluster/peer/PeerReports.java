package dev.cairn.cluster.peer;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.cairn.member.api.MemberReports;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.peers.PeerClient;
import dev.cairn.proto.cairnpb.MemberOverview;
import dev.cairn.proto.cairnpb.MemberReport;
import dev.cairn.proto.cairnpb.ReportRequest;
import dev.cairn.transport.http.HttpRequest;
import dev.cairn.transport.http.HttpResponse;
import dev.cairn.transport.http.Router;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** Both sides of the peer path on which members of Cairn report about themselves. etcd responds with 404. */
public final class PeerReports implements MemberReports {
    private static final String PATH = "/cairn/report";
    private static final Duration LIMIT = Duration.ofSeconds(2);

    private final Cluster cluster;
    private final PeerClient client;
    private final Function<ReportRequest, MemberReport> localReport;

    public PeerReports(Cluster cluster, PeerClient client, Function<ReportRequest, MemberReport> localReport) {
        this.cluster = cluster;
        this.client = client;
        this.localReport = localReport;
    }

    public void addTo(Router router) {
        router.any(PATH, request -> PeerHandlers.now(respond(request)));
    }

    private HttpResponse respond(HttpRequest request) {
        try {
            return HttpResponse.of(
                    200,
                    "application/protobuf",
                    localReport.apply(ReportRequest.parseFrom(request.body())).toByteArray());
        } catch (InvalidProtocolBufferException e) {
            return HttpResponse.plain(400, "error unmarshalling request\n");
        }
    }

    @Override
    public CompletionStage<List<MemberOverview>> ask(ReportRequest request) {
        List<CompletableFuture<MemberOverview>> rows = new ArrayList<>();
        for (Member member : cluster.view().members()) {
            rows.add(
                    member.id() == cluster.identity().memberId()
                            ? CompletableFuture.completedFuture(rowOf(member, localReport.apply(request)))
                            : ask(member, request, 0));
        }
        return CompletableFuture.allOf(rows.toArray(CompletableFuture[]::new))
                .thenApply(all -> rows.stream().map(CompletableFuture::join).toList());
    }

    private CompletableFuture<MemberOverview> ask(Member member, ReportRequest request, int url) {
        if (url == member.peerUrls().size()) {
            return CompletableFuture.completedFuture(rowOf(member).build());
        }
        return client.exchange("POST", member.peerUrls().get(url), PATH, Map.of(), request.toByteArray(), LIMIT)
                .thenCompose(reply -> read(member, reply))
                .exceptionallyCompose(failure -> ask(member, request, url + 1));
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
            return CompletableFuture.completedFuture(
                    report.getId() == member.id()
                            ? rowOf(member, report)
                            : rowOf(member).build());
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
                .setLearner(member.learner());
    }
}
