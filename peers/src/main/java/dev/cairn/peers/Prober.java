package dev.cairn.peers;

import dev.cairn.incident.Incident;
import dev.cairn.threads.ThreadOwner;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.handler.codec.http.DefaultHttpHeaders;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpHeaders;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpMethod;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Measures the round-trip time to a peer and the difference of the clocks every few seconds. Each probe also
 * tells the peer the IDs of data directories that were learned since the streams were opened. Confined to one event
 * loop.
 */
final class Prober {
    private static final Logger LOG = LoggerFactory.getLogger(Prober.class);

    static final String PATH = "/raft/probing";
    private static final int RESPONSE_BYTES_MAX = 64 << 10;
    private static final Duration CLOCK_DIFFERENCE_WARNING = Duration.ofSeconds(1);
    private static final Pattern OK = Pattern.compile("\"OK\"\\s*:\\s*true");
    private static final Pattern NOW = Pattern.compile("\"Now\"\\s*:\\s*\"([^\"]{1,64})\"");

    private final Peer.Link link;
    private final UrlPicker picker;
    private final PeerHttpConnection connection;
    private @Nullable Future<?> ticks;
    private long smoothedNanos;

    /** @param picker used by the prober only: a URL that fails here must not affect the streams */
    Prober(Peer.Link link, UrlPicker picker) {
        this.link = link;
        this.picker = picker;
        this.connection = new PeerHttpConnection(link.loop(), link.connector(), RESPONSE_BYTES_MAX);
    }

    void start() {
        long interval = link.config().probeInterval().toNanos();
        link.loop()
                .execute(() ->
                        ticks = link.loop().scheduleAtFixedRate(this::probe, interval, interval, TimeUnit.NANOSECONDS));
    }

    void stop() {
        link.loop().execute(() -> {
            Future<?> running = ticks;
            if (running != null) {
                running.cancel(false);
            }
            connection.close();
        });
    }

    private void probe() {
        if (connection.isBusy()) {
            return;
        }
        PeerUrl url = picker.pick();
        HttpHeaders headers = new DefaultHttpHeaders();
        PeerHeaders.introduce(headers, link.config(), link.claims());
        long begun = System.nanoTime();
        Duration limit = link.config().readTimeout();
        connection.request(url, HttpMethod.GET, PATH, headers, Unpooled.EMPTY_BUFFER, true, limit, result -> {
            String failure = checkResponse(result, System.nanoTime() - begun);
            if (failure != null) {
                picker.unreachable(url);
                LOG.atWarn()
                        .setMessage("prober detected unhealthy status")
                        .addKeyValue("remote-peer-id", Long.toHexString(link.peer()))
                        .addKeyValue("rtt", Duration.ofNanos(smoothedNanos))
                        .addKeyValue("error", failure)
                        .log();
            }
        });
    }

    /** Processes the response; returns null if it is valid, otherwise the reason. */
    private @Nullable String checkResponse(PeerHttpConnection.Result result, long nanos) {
        if (result instanceof PeerHttpConnection.Result.Failure failure) {
            return failure.reason();
        }
        PeerHttpConnection.Result.Response response = (PeerHttpConnection.Result.Response) result;
        if (response.status() != 200 || !OK.matcher(response.body()).find()) {
            return "got unexpected HTTP status code " + response.status();
        }
        smoothedNanos = smoothedNanos == 0 ? nanos : (7 * smoothedNanos + nanos) / 8;
        link.listener().roundTrip(link.peer(), smoothedNanos);
        Matcher now = NOW.matcher(response.body());
        if (now.find()) {
            compareClocks(now.group(1), nanos);
        }
        return null;
    }

    /** The peer has read its clock at some time of this round trip, so half of that is the error of the result. */
    private void compareClocks(String remote, long tripNanos) {
        Duration difference;
        try {
            difference = Duration.between(OffsetDateTime.parse(remote).toInstant(), Instant.now())
                    .minusNanos(tripNanos / 2);
        } catch (DateTimeException e) {
            // An unreadable time is ignored: it does not make the peer unhealthy.
            return;
        }
        if (difference.abs().compareTo(CLOCK_DIFFERENCE_WARNING.plusNanos(tripNanos / 2)) > 0) {
            ThreadOwner.report(
                    Incident.PEER_CLOCK_DIFFERS,
                    "peer " + Long.toHexString(link.peer()) + ", by " + difference.toMillis() + " ms");
            LOG.atWarn()
                    .setMessage("prober found high clock drift")
                    .addKeyValue("remote-peer-id", Long.toHexString(link.peer()))
                    .addKeyValue("clock-drift", difference)
                    .addKeyValue("rtt", Duration.ofNanos(smoothedNanos))
                    .log();
        }
    }
}
