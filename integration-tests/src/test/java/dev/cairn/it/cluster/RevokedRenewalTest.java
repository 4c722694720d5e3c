package dev.cairn.it.cluster;

import static dev.cairn.it.kit.LocalCluster.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.cairn.it.kit.StubClient;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: if a lease is revoked during a renewal, the renewal reports that it does not exist. Method: a fail point delays
 * the renewal.
 */
@Timeout(180)
class RevokedRenewalTest {
    private static final String PLACE = "/beforeCheckpointInLeaseRenew";

    @TempDir
    Path directory;

    private final HttpClient http = HttpClient.newHttpClient();

    private String control(String method, String url, String body) throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(URI.create(url))
                .method(method, HttpRequest.BodyPublishers.ofString(body))
                .build();
        return http.send(request, HttpResponse.BodyHandlers.ofString()).body();
    }

    @Test
    void shouldNotFindALeaseThatIsRevokedMeanwhile() throws Exception {
        try (ServerProcess server =
                ServerProcess.prepare(Programs.ours(), directory).withFailPoints()) {
            server.start();
            try (StubClient renewing = StubClient.retrying(server);
                    StubClient revoking = StubClient.retrying(server)) {
                long lease = revoking.grant(60);
                String place = server.controlUrl() + PLACE;
                control("PUT", place, "1*sleep(\"3s\")");
                CompletableFuture<Long> renewal = CompletableFuture.supplyAsync(() -> renewing.keepAlive(lease));
                await().atMost(LIMIT)
                        .until(() -> control("GET", place + "/count", "").trim().equals("1"));
                revoking.revoke(lease);
                assertThat(renewal.join()).isZero();
            }
        }
    }
}
