package dev.cairn.server;

import dev.cairn.json.JsonWriter;
import dev.cairn.member.membership.Member;
import java.util.List;

/**
 * Lists the members for Prometheus' HTTP service discovery, also those that are down. Stateless.
 *
 * <p>The membership has no metrics URLs. So a target is the host of a member's peer URL with this member's metrics
 * port. Members that share a host cannot share that port, and are listed with their client URLs.
 */
final class ScrapeTargets {
    static final String PATH = "/targets";

    private ScrapeTargets() {}

    static String json(List<Member> members, int metricsPort) {
        JsonWriter json = new JsonWriter().beginArray();
        for (Member member : members) {
            boolean sharesHost = members.stream()
                    .anyMatch(other -> other.id() != member.id()
                            && other.started()
                            && host(other).equals(host(member)));
            if (!sharesHost) {
                json.beginObject()
                        .name("targets")
                        .strings(List.of(host(member) + ":" + metricsPort))
                        .endObject();
            } else if (!member.clientUrls().isEmpty()) {
                String[] url = member.clientUrls().getFirst().split("://", 2);
                json.beginObject().name("targets").strings(List.of(url[url.length - 1]));
                json.name("labels")
                        .beginObject()
                        .field("__scheme__", url[0])
                        .endObject()
                        .endObject();
            }
        }
        return json.endArray().toString();
    }

    private static String host(Member member) {
        return member.peerUrls().stream().findFirst().orElse("").replaceAll("^\\w+://|:\\d+$", "");
    }
}
