package consumer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.junit5.EtcdClusterExtension;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.watch.WatchEvent;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests in the shape of those that use jetcd-test. jetcd does not publish its own. */
@Timeout(60)
class JetcdTest {
    private static final ByteSequence KEY = ByteSequence.from("key", UTF_8);
    private static final ByteSequence VALUE = ByteSequence.from("value", UTF_8);

    @RegisterExtension
    static final EtcdClusterExtension CLUSTER =
            EtcdClusterExtension.builder().withNodes(3).withMountDirectory(true).build();

    @RegisterExtension
    static final EtcdClusterExtension SECURE =
            EtcdClusterExtension.builder().withSsl(true).build();

    private final Client client =
            Client.builder().endpoints(CLUSTER.clientEndpoints()).build();

    @AfterEach
    void close() {
        client.close();
    }

    @Test
    void shouldResumeAWatchAfterARestart() throws Exception {
        long revision = client.getKVClient().get(KEY).get().getHeader().getRevision();
        BlockingQueue<WatchEvent> events = new LinkedBlockingQueue<>();
        client.getWatchClient()
                .watch(
                        KEY,
                        WatchOption.builder().withRevision(revision + 1).build(),
                        response -> events.addAll(response.getEvents()));
        client.getKVClient().put(KEY, VALUE).get();
        assertThat(events.take().getEventType()).isEqualTo(WatchEvent.EventType.PUT);

        CLUSTER.restart(0, TimeUnit.SECONDS);
        try (Client other =
                Client.builder().endpoints(CLUSTER.clientEndpoints()).build()) {
            other.getKVClient().delete(KEY).get();
        }

        assertThat(events.take().getEventType()).isEqualTo(WatchEvent.EventType.DELETE);
    }

    @Test
    void shouldResolveTheClusterAndStartItAgain() throws Exception {
        CLUSTER.cluster().stop();
        CLUSTER.cluster().start();
        try (Client named = Client.builder()
                .target("cluster://" + CLUSTER.cluster().clusterName())
                .build()) {
            assertThat(named.getClusterClient().listMember().get().getMembers())
                    .flatExtracting(member -> member.getClientURIs())
                    .containsExactlyInAnyOrderElementsOf(CLUSTER.cluster().clientEndpoints());
        }
    }

    @Test
    void shouldListTheMembers() throws Exception {
        assertThat(client.getClusterClient().listMember().get().getMembers())
                .flatExtracting(member -> member.getPeerURIs())
                .containsExactlyInAnyOrderElementsOf(CLUSTER.peerEndpoints());
    }

    @Test
    void shouldAnswerMaintenanceCalls() throws Exception {
        String endpoint = CLUSTER.clientEndpoints().get(0).toString();
        client.getMaintenanceClient().defragmentMember(endpoint).get();

        assertThat(client.getMaintenanceClient().statusMember(endpoint).get().getDbSize())
                .isPositive();
        assertThat(client.getMaintenanceClient()
                        .snapshot(OutputStream.nullOutputStream())
                        .get())
                .isPositive();
    }

    @Test
    void shouldUseTheCertificatesOfTheTestResources() throws Exception {
        try (InputStream trusted = getClass().getResourceAsStream("/ssl/cert/etcd0.pem");
                Client secure = Client.builder()
                        .endpoints(SECURE.clientEndpoints())
                        .authority("etcd0")
                        .sslContext(tls -> tls.trustManager(trusted))
                        .build()) {
            assertThat(secure.getKVClient().put(KEY, VALUE).get().getHeader().getRevision())
                    .isEqualTo(2);
        }
    }
}
