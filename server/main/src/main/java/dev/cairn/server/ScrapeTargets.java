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
        List<String> onOwnHosts = members.stream()
                .flatMap(member -> member.peerUrls().stream().limit(1))
                .map(url -> address(url).replaceFirst(":\\d+$", "") + ":" + metricsPort)
                .distinct()
                .toList();
        List<String> targets = onOwnHosts.size() == members.size()
                ? onOwnHosts
                : members.stream()
                        .flatMap(member -> member.clientUrls().stream().limit(1))
                        .map(ScrapeTargets::address)
                        .toList();
        return new JsonWriter()
                .beginArray()
                .beginObject()
                .name("targets")
                .strings(targets)
                .endObject()
                .endArray()
                .toString();
    }

    private static String address(String url) {
        return url.substring(url.indexOf("://") + "://".length());
    }
}
