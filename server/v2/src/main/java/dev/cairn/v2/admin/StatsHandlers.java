package dev.cairn.v2.admin;

import dev.cairn.cluster.peer.AppendTraffic;
import dev.cairn.gotext.GoDuration;
import dev.cairn.json.JsonWriter;
import dev.cairn.member.loop.StatusBoard;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.transport.http.HttpRequest;
import dev.cairn.transport.http.HttpResponse;
import dev.cairn.transport.http.Router;
import java.math.BigDecimal;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.Comparator;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** {@code /v2/stats}: statistics of this member, its followers, and the operations on v2 keys. Thread-safe. */
final class StatsHandlers {
    /** The minimum that etcd shows while nothing has been measured. */
    private static final double NO_MINIMUM = 0x1p63;

    private final String name;
    private final Cluster cluster;
    private final StatusBoard status;
    private final AppendTraffic traffic;
    private final StoreCounters store;
    private final Requesters requesters;
    private final Clock clock;
    private final Instant started;
    private final long startedNanos = System.nanoTime();

    /** @param clock for the times in responses */
    StatsHandlers(
            String name,
            Cluster cluster,
            StatusBoard status,
            AppendTraffic traffic,
            StoreCounters store,
            Requesters requesters,
            Clock clock) {
        this.name = name;
        this.cluster = cluster;
        this.status = status;
        this.traffic = traffic;
        this.store = store;
        this.requesters = requesters;
        this.clock = clock;
        this.started = clock.instant();
    }

    void addTo(Router router) {
        add(router, "store", () -> HttpResponse.json(200, store.json()));
        add(router, "self", () -> HttpResponse.json(200, self()));
        add(
                router,
                "leader",
                () -> status.isLeader()
                        ? HttpResponse.json(200, leader())
                        : Replies.refusal(403, "not current leader"));
    }

    private void add(Router router, String page, Supplier<HttpResponse> response) {
        router.any("/v2/stats/" + page, (HttpRequest request) -> {
            HttpResponse refused = Replies.refuseMethod(request, "GET");
            return refused == null ? requesters.ifUser(request, response) : CompletableFuture.completedFuture(refused);
        });
    }

    private String self() {
        long now = System.nanoTime();
        long leader = status.leader();
        // Before the first leader, etcd counts from the start of the member.
        Duration uptime = Duration.ofNanos(now - (status.hasHadLeader() ? status.leaderSinceNanos() : startedNanos));
        Instant since = status.hasHadLeader() ? clock.instant().minus(uptime) : started;
        JsonWriter json = new JsonWriter().beginObject();
        json.field("name", name).field("id", MemberIdentity.hex(cluster.localId()));
        json.field("state", status.isLeader() ? "StateLeader" : "StateFollower").field("startTime", time(started));
        json.name("leaderInfo").beginObject();
        json.field("leader", leader == 0 ? "" : MemberIdentity.hex(leader));
        json.field("uptime", GoDuration.format(uptime));
        json.field("startTime", time(since)).endObject();
        flow(json, "recv", traffic.received(now));
        flow(json, "send", traffic.sent(now));
        return json.endObject().toString();
    }

    private static void flow(JsonWriter json, String direction, AppendTraffic.Flow flow) {
        json.field(direction + "AppendRequestCnt", flow.count());
        if (flow.messagesPerSecond() != 0) {
            json.name(direction + "PkgRate").raw(number(flow.messagesPerSecond()));
            json.name(direction + "BandwidthRate").raw(number(flow.bytesPerSecond()));
        }
    }

    private String leader() {
        long self = cluster.localId();
        JsonWriter json = new JsonWriter().beginObject().field("leader", MemberIdentity.hex(self));
        json.name("followers").beginObject();
        cluster.view().members().stream()
                .map(Member::id)
                .filter(id -> id != self)
                .sorted(Comparator.comparing(MemberIdentity::hex))
                .forEach(id -> follower(json, id));
        return json.endObject().endObject().toString();
    }

    private void follower(JsonWriter json, long id) {
        AppendTraffic.Latency latency = traffic.latency(id);
        json.name(MemberIdentity.hex(id)).beginObject();
        json.name("latency").beginObject();
        json.name("current").raw(number(latency.current()));
        json.name("average").raw(number(latency.average()));
        json.name("standardDeviation").raw(number(latency.standardDeviation()));
        json.name("minimum").raw(number(latency.samples() == 0 ? NO_MINIMUM : latency.minimum()));
        json.name("maximum").raw(number(latency.maximum())).endObject();
        json.name("counts").beginObject();
        json.field("fail", latency.failures()).field("success", latency.samples());
        json.endObject().endObject();
    }

    private String time(Instant moment) {
        return DateTimeFormatter.ISO_OFFSET_DATE_TIME.format(
                moment.atZone(zone()).toOffsetDateTime());
    }

    private ZoneId zone() {
        return clock.getZone();
    }

    /** Formats a number without an exponent or trailing zeros, as Go does for values of this size. */
    private static String number(double value) {
        return value == 0
                ? "0"
                : new BigDecimal(Double.toString(value)).stripTrailingZeros().toPlainString();
    }
}
