package dev.cairn.admin.diagnosis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.admin.diagnosis.ClientTable.Client;
import dev.cairn.admin.diagnosis.ClientTable.Kind;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.cairnpb.ClientLoad;
import dev.cairn.proto.cairnpb.ClientsResponse;
import dev.cairn.proto.cairnpb.Vitals;
import io.grpc.Status;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ClientTableTest {
    private final ClientTable table = new ClientTable(0);
    private long nanos;

    private static InetSocketAddress address(int host, int port) throws IOException {
        return new InetSocketAddress(
                InetAddress.getByAddress(new byte[] {127, 0, (byte) (host >> 8), (byte) host}), port);
    }

    private void tick(int times) {
        for (int i = 0; i < times; i++) {
            nanos += ClientTable.TICK.toNanos();
            table.tick(nanos);
        }
    }

    private ClientsResponse report() {
        return table.report(1, Integer.MAX_VALUE, nanos);
    }

    private long awaitedAt(long revision) {
        Vitals.Builder vitals = Vitals.newBuilder().setRevision(revision);
        table.addFutureWatches(vitals);
        return vitals.getAwaitedRevision();
    }

    @Test
    void shouldReportAWatchOfAFutureRevisionWhileItLasts() throws IOException {
        Client client = table.open(address(1, 5000), null);
        client.watchesFrom(100);
        client.addWatchers(1);
        assertThat(awaitedAt(10)).as("at once").isZero();
        tick(3);
        assertThat(awaitedAt(10)).isEqualTo(100);
        assertThat(awaitedAt(99)).isZero();
        client.watchesFrom(11);
        client.addWatchers(1);
        client.addWatchers(-1);
        assertThat(awaitedAt(10)).isZero();
    }

    @Test
    void shouldCountFailuresByFixedTextsOnly() {
        table.failed(EtcdError.TIMEOUT.status());
        Map<String, Long> before = table.failures.totals();
        table.failed(EtcdError.TIMEOUT.status());
        table.failed(Status.INTERNAL.withDescription("/a"));
        table.failed(Status.INTERNAL.withDescription("/b"));
        assertThat(table.failures.since(before))
                .extracting(Texts::tally)
                .containsExactly("2 x \"INTERNAL\" (/b)", "1 x \"etcdserver: request timed out\"");
    }

    @Test
    void shouldShowRecentRatesAndJoinTheLoginsOfAUser() throws IOException {
        tick(5);
        for (String token : List.of("first", "second")) {
            Client client = table.of(address(1, 5000), token);
            client.setUser("ada\u001b");
            client.received(Kind.WRITE, 400);
            client.received(Kind.WRITE, 400);
            client.sent(40);
            client.wasSlow();
        }
        tick(2);
        assertThat(report().getConnectionsList())
                .containsExactly(ClientLoad.newBuilder()
                        .setMember(1)
                        .setAddress("127.0.0.1:5000")
                        .setUser("ada%1B")
                        .setConnections(1)
                        .setRequests(4)
                        .setSlowRequests(2)
                        .setRequestsPerSecond(1)
                        .setWritesPerSecond(1)
                        .setReceivedBytesPerSecond(400)
                        .setSentBytesPerSecond(20)
                        .build());
        tick(1);
        assertThat(report().getTotal().getRequestsPerSecond()).isZero();
    }

    @Test
    void shouldKeepAnIdleRowOnlyWhileItHasAStream() throws IOException {
        table.of(address(1, 1), null).received(Kind.READ, 1);
        Client watching = table.open(address(1, 2), null);
        watching.addWatchers(3);
        tick(40);
        assertThat(report().getConnectionsList())
                .extracting(ClientLoad::getWatchers)
                .containsExactly(3L);
        watching.closeStream();
        tick(1);
        assertThat(report().getConnectionsList()).isEmpty();
    }

    @Test
    void shouldStayBoundedAndStillCountEveryRequest() throws IOException {
        for (int port = 1; port <= ClientTable.CONNECTIONS_MAX + 500; port++) {
            table.of(address(1, port), null).received(Kind.READ, 1);
        }
        for (int host = 2; host < 3002; host++) {
            table.of(address(host, 1), null).received(Kind.READ, 1);
        }
        ClientsResponse clients = report();
        assertThat(clients.getConnectionsCount()).isEqualTo(ClientTable.ROWS_MAX + 1);
        assertThat(clients.getTotal().getRequests()).isEqualTo(ClientTable.CONNECTIONS_MAX + 3500);
        assertThat(clients.getConnectionsList())
                .extracting(ClientLoad::getAddress)
                .startsWith("other", "127.0.0.1");
    }
}
