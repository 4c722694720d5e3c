package dev.cairn.admin.diagnosis;

import dev.cairn.proto.cairnpb.ClientLoad;
import dev.cairn.proto.cairnpb.ClientsResponse;
import dev.cairn.proto.cairnpb.Finding;
import dev.cairn.proto.cairnpb.MemberOverview;
import dev.cairn.proto.cairnpb.Tally;
import dev.cairn.proto.cairnpb.Window;
import dev.cairn.telemetry.logging.HumanBytes;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Names the clients and calls that cause the most load. Load alone is not a fault, so these findings appear only to
 * explain a symptom. Stateless.
 */
final class ClientRules {
    /** The most users, and the most connections, that a finding names. */
    static final int NAMED_MAX = 3;

    /** Below this {@link ClientLoads#weight} of all clients, the cluster counts as idle. */
    private static final double TOTAL_WEIGHT_MIN = 100;

    private ClientRules() {}

    static List<Finding.Builder> findings(ClusterReports cluster) {
        List<Finding.Builder> findings = new ArrayList<>(heaviest(cluster));
        for (MemberOverview member : cluster.members()) {
            Window minute = ClusterReports.window(member, Windows.MINUTE_SECONDS);
            for (Tally calls : minute.getCostlyCallsList()) {
                for (CostlyCall call : CostlyCall.values()) {
                    if (call.text.equals(calls.getText()) && calls.getCount() >= call.least) {
                        findings.add(call.kind
                                .finding(Finding.Severity.WARNING, call.summary.replace("%s", Texts.name(member)))
                                .addMembers(member.getId())
                                .addEvidence(Texts.tally(calls) + SymptomRules.during(minute)));
                    }
                }
            }
        }
        return findings;
    }

    private static List<Finding.Builder> heaviest(ClusterReports cluster) {
        ClientsResponse clients = ClientLoads.ofCluster(cluster.members());
        double total = ClientLoads.weight(clients.getTotal());
        if (total < TOTAL_WEIGHT_MIN) {
            return List.of();
        }
        Finding.Builder finding =
                FindingKind.HEAVY_CLIENTS.finding(Finding.Severity.NOTICE, "These clients cause most of the load");
        notable(clients.getUsersList(), total)
                .filter(user -> !user.getUser().isEmpty())
                .forEach(user -> finding.addEvidence("user " + user.getUser() + figures(user, total)));
        notable(clients.getConnectionsList(), total)
                .forEach(connection -> finding.addEvidence(connection.getAddress()
                        + (connection.getUser().isEmpty() ? "" : " as " + connection.getUser())
                        + (connection.getUserAgent().isEmpty() ? "" : " (" + connection.getUserAgent() + ")")
                        + " on " + cluster.name(connection.getMember()) + figures(connection, total)));
        return finding.getEvidenceCount() == 0 ? List.of() : List.of(finding);
    }

    private static Stream<ClientLoad> notable(List<ClientLoad> heaviestFirst, double total) {
        return heaviestFirst.stream().limit(NAMED_MAX).filter(load -> ClientLoads.weight(load) >= total / 100);
    }

    private static String figures(ClientLoad load, double total) {
        return ": " + Math.round(100 * ClientLoads.weight(load) / total) + " % of the load, "
                + Math.round(load.getReadsPerSecond()) + " reads/s, "
                + Math.round(load.getWritesPerSecond()) + " writes/s, "
                + HumanBytes.text(Math.round(load.getReceivedBytesPerSecond())) + "/s in, "
                + HumanBytes.text(Math.round(load.getSentBytesPerSecond())) + "/s out, "
                + load.getWatchers() + " watchers, " + load.getSlowRequests() + " slow requests";
    }
}
