package dev.cairn.it.javaclient;

import static dev.cairn.it.process.Programs.real;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.cairn.client.Candidacy;
import dev.cairn.client.Credentials;
import dev.cairn.client.EtcdClient;
import dev.cairn.client.EtcdException;
import dev.cairn.client.EtcdException.Reason;
import dev.cairn.client.KeyCache;
import dev.cairn.client.KeyRange;
import dev.cairn.it.parallel.MostlyWaits;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.testing.TcpRelay;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The remote client while its user does not exist yet, and while its password changes. */
@Timeout(180)
class ClientCredentialsTest {
    private static final Duration LIMIT = ClientSuite.LIMIT;

    private final AtomicReference<String> password = new AtomicReference<>("first");
    private final AtomicInteger logins = new AtomicInteger();

    private Credentials credentials() {
        logins.incrementAndGet();
        return new Credentials("shop", password.get());
    }

    @Test
    @MostlyWaits
    void shouldComeBackWhenItsLoginWorks(@TempDir Path directory) throws Exception {
        try (ServerProcess server = ServerProcess.start(real(), directory, "--bcrypt-cost=4");
                TcpRelay relay = new TcpRelay(server.clientPort());
                EtcdClient root = EtcdClient.builder()
                        .endpoints(server.clientUrl())
                        .user("root", "secret")
                        .timeout(LIMIT)
                        .connect()) {
            Consumer<String> etcdctl = line ->
                    server.ctl(("--user=root:secret " + line).split(" ")).success();
            Stream.of("user add root:secret", "user grant-role root root", "auth enable")
                    .forEach(etcdctl);
            try (EtcdClient client = EtcdClient.builder()
                    .endpoints(relay.url())
                    .credentials(this::credentials)
                    .timeout(LIMIT)
                    .connect()) {
                Candidacy candidacy = client.elect("/election", "", leadership -> {}, () -> {});
                await().atMost(LIMIT).until(() -> logins.get() > 1);
                Stream.of("user add shop:first", "user grant-role shop root").forEach(etcdctl);
                await().atMost(LIMIT).until(() -> candidacy.leadership().isPresent());
                client.keep("/services/a", "");
                KeyCache cache = client.cache("/services/");

                etcdctl.accept("user delete shop");
                relay.cut();
                await().atMost(LIMIT).untilAsserted(() -> ClientSuite.assertFails(Reason.DENIED, cache::view));
                root.delete(KeyRange.prefix("/"));
                root.put("/services/b", "");
                Stream.of("user add shop:second", "user grant-role shop root").forEach(etcdctl);
                password.set("second");

                await().atMost(LIMIT)
                        .ignoreException(EtcdException.class)
                        .untilAsserted(() ->
                                assertThat(cache.view().keyValues()).containsOnlyKeys("/services/a", "/services/b"));
                await().atMost(LIMIT)
                        .until(() -> root.leader("/election").isPresent()
                                && candidacy.leadership().isPresent());
            }
        }
    }
}
