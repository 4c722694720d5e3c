package dev.cairn.cluster.peer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.config.EtcdUrl;
import dev.cairn.lease.ExpirySink;
import dev.cairn.lease.Lessor;
import dev.cairn.lease.LessorOptions;
import dev.cairn.member.corruption.LocalHashes;
import dev.cairn.member.corruption.PeerHashes.Failure;
import dev.cairn.member.corruption.PeerHashes.Response;
import dev.cairn.member.lease.LeaseRenewals;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.request.ReadGate;
import dev.cairn.mvcc.HashKv;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.EtcdError;
import dev.cairn.transport.eventloop.EventLoops;
import dev.cairn.transport.http.HttpHandler;
import dev.cairn.transport.http.HttpResponse;
import dev.cairn.transport.http.StatusHandlers;
import dev.cairn.transport.listen.HttpListeners;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Goal: hash requests and responses between members match. Method: the client queries members whose peer ports serve
 * the real pages, or invalid content.
 */
@Timeout(60)
class PeerHashClientTest {
    private static final long CLUSTER = 0xc1;
    private static final long SELF = 1;
    private static final HashKv HASH = new HashKv(-5, 3, 9, 12);

    private final EventLoops loops = EventLoops.open();
    private final List<HttpListeners> ports = new ArrayList<>();
    private final MvccStore store = MvccStore.open(StoreOptions.of(new MemoryBackend.Disk()));
    private final Cluster cluster = new Cluster(new MemberIdentity(CLUSTER, SELF), store);
    private final PeerHashClient client =
            new PeerHashClient(cluster, PeerClients.plain(loops), Duration.ofSeconds(10), member -> true);

    private static final LocalHashes HASHES = new LocalHashes() {
        @Override
        public HashKv at(long revision) throws KvException {
            if (revision < 3) {
                throw new KvException(KvException.Reason.COMPACTED);
            }
            if (revision > 12) {
                throw new KvException(KvException.Reason.FUTURE_REVISION);
            }
            return HASH;
        }

        @Override
        public List<HashKv> compareCompactionHashes() {
            return List.of();
        }
    };

    @AfterEach
    void stop() {
        ports.forEach(port -> port.stop(Duration.ZERO));
        loops.close();
        store.close();
    }

    @Test
    void shouldSendNoRequestInAClusterOfOne() {
        member(SELF, "http://127.0.0.1:1");
        assertThat(client.at(9)).isEmpty();
    }

    @Test
    void shouldReturnTheHashOrTheFailure() throws Exception {
        String url = serve(pages(CLUSTER));
        member(SELF, "http://127.0.0.1:1");
        member(2, url);
        assertThat(client.at(9)).containsExactly(Response.of(2, List.of(url), HASH));
        assertThat(client.at(2)).containsExactly(Response.failed(2, List.of(url), Failure.COMPACTED));
        assertThat(client.at(13)).containsExactly(Response.failed(2, List.of(url), Failure.FUTURE_REVISION));
    }

    @Test
    void shouldDetectAMemberOfAnotherCluster() throws Exception {
        String url = serve(pages(CLUSTER + 1));
        member(2, url);
        assertThat(client.at(9)).containsExactly(Response.failed(2, List.of(url), Failure.CLUSTER_ID_MISMATCH));
    }

    @Test
    void shouldTryEveryUrlOfAMember() throws Exception {
        String silent = serve(request -> CompletableFuture.completedFuture(HttpResponse.notFound()));
        String good = serve(pages(CLUSTER));
        member(2, silent, good);
        assertThat(client.at(9)).containsExactly(Response.of(2, List.of(silent, good), HASH));
    }

    @Test
    void shouldTreatInvalidResponsesAsUnreachable() throws Exception {
        String nonsense = serve(request -> CompletableFuture.completedFuture(HttpResponse.json(200, "{\"hash\":")));
        String refusing = serve(request -> CompletableFuture.completedFuture(HttpResponse.plain(500, COMPACTED_TEXT)));
        member(2, nonsense);
        member(3, refusing);
        member(4, "http://127.0.0.1:1");
        assertThat(client.at(9))
                .extracting(Response::failure)
                .containsOnly(Failure.UNREACHABLE)
                .hasSize(3);
    }

    private static final String COMPACTED_TEXT = "mvcc: required revision has been compacted\n";

    private HttpHandler pages(long clusterId) {
        Cluster other = new Cluster(new MemberIdentity(clusterId, 2), store);
        ReadGate reads = done -> done.complete(1L);
        PeerHandlers pages =
                new PeerHandlers(other, HASHES, reads, (id, token, done) -> {}, Runnable::run, () -> false);
        Lessor lessor = new Lessor(store, LessorOptions.forElection(10, 100), ExpirySink.NONE, 0);
        LeaseRenewals renewals = new LeaseRenewals(
                lessor,
                reads,
                reads,
                lease -> false,
                (request, done) -> done.fail(EtcdError.STOPPED),
                System::nanoTime,
                Duration.ofSeconds(7));
        LeaseForwarding leases =
                new LeaseForwarding(lessor, reads, renewals, () -> {}, Runnable::run, store.responseMemory());
        return pages.router(leases, () -> new StatusHandlers.Versions("", "", ""));
    }

    private String serve(HttpHandler handler) throws Exception {
        HttpListeners port = HttpListeners.on(loops, false);
        ports.add(port);
        InetSocketAddress address = (InetSocketAddress)
                port.bind(new EtcdUrl("http", "127.0.0.1", 0, "http://127.0.0.1:0"), handler, 1 << 20);
        port.serve();
        return "http://127.0.0.1:" + address.getPort();
    }

    private void member(long id, String... urls) {
        cluster.add(new Member(id, List.of(urls), false, "", List.of()));
    }
}
