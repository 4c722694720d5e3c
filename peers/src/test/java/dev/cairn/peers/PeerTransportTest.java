package dev.cairn.peers;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.cairn.incident.Incident;
import dev.cairn.incident.RecentIncidents;
import dev.cairn.raft.message.ConfState;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.EntryType;
import dev.cairn.raft.message.Message;
import dev.cairn.raft.message.MessageType;
import dev.cairn.raft.message.Snapshot;
import dev.cairn.raft.message.SnapshotMetadata;
import dev.cairn.testing.Ports;
import dev.cairn.testing.TcpRelay;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioSocketChannel;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContextBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslProvider;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.UnixDomainSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Two transports, or one and a peer that misbehaves, over real sockets. */
@Timeout(60)
class PeerTransportTest {
    private static final Duration LIMIT = Duration.ofSeconds(30);
    private static final long A = 0xaL;
    private static final long B = 0xbL;

    @Test
    void shouldCarryMessagesOfAllKindsOverStreams() {
        try (TestMember a = new TestMember(A);
                TestMember b = new TestMember(B)) {
            connect(a, b);
            RandomMessages random = new RandomMessages(new Random(7));
            List<Message> messages = new ArrayList<>();
            for (int i = 0; i < 500; i++) {
                Message message = random.next();
                if (message.type() != MessageType.SNAP && message.type() != MessageType.APP) {
                    messages.add(message.toBuilder().from(A).to(B).build());
                }
            }
            a.transport.send(messages);

            awaiting().untilAsserted(() -> assertThat(b.received).isEqualTo(messages));
            assertThat(a.transport.activePeers()).isEqualTo(1);
            awaiting().untilAsserted(() -> assertThat(a.roundTrips).containsKey(B));
            awaiting().untilAsserted(() -> assertThat(a.sentBytes.get()).isGreaterThan(10_000));
            assertThat(b.receivedBytes.get()).isGreaterThan(10_000);
            assertThat(a.unreachable).isEmpty();
        }
    }

    @Test
    void shouldDeliverAHistoryReportBeforeAnyMessageAndLaterOnesOverTheStream() {
        try (TestMember a = new TestMember(A);
                TestMember b = new TestMember(B)) {
            for (TestMember member : List.of(a, b)) {
                member.directoryIds = "ids";
                member.report = ByteString.copyFromUtf8("first of " + member.id);
            }
            connect(a, b);
            assertThat(a.heardBeforeReport || b.heardBeforeReport).isFalse();

            ByteString later = ByteString.copyFromUtf8("later");
            a.transport.sendReport(later);
            awaiting().untilAsserted(() -> assertThat(b.reports).containsOnly(a.report, later));
            assertThat(b.received).isEmpty();
        }
    }

    @Test
    void shouldKeepTheOrderOfAppendsAmongOtherMessages() {
        try (TestMember a = new TestMember(A);
                TestMember b = new TestMember(B)) {
            connect(a, b);
            int count = 2000;
            for (int i = 0; i < count; i++) {
                a.transport.send(List.of(append(i, 4096), heartbeat(i)));
                if (i % 500 == 499) {
                    // The queue is bounded.
                    int sent = i + 1;
                    awaiting().until(() -> b.received.size() == 2 * sent);
                }
            }

            List<Long> appended = b.received.stream()
                    .filter(message -> message.type() == MessageType.APP)
                    .map(Message::index)
                    .toList();
            assertThat(appended).hasSize(count).isSorted();
            assertThat(a.unreachable).isEmpty();
        }
    }

    @Test
    void shouldStayConnectedWithoutMessages() throws InterruptedException {
        try (TestMember a = TestMember.impatient(A);
                TestMember b = TestMember.impatient(B)) {
            connect(a, b);
            // Only link heartbeats keep the streams open; the test must wait longer than the read timeout.
            Thread.sleep(2 * TestMember.READ_TIMEOUT.toMillis());

            assertThat(a.activeChanges).hasValue(1);
            assertThat(b.activeChanges).hasValue(1);
            a.transport.send(List.of(heartbeat(1)));
            awaiting().until(() -> b.received.size() == 1);
            assertThat(a.unreachable).isEmpty();
        }
    }

    @Test
    void shouldAnswerAMemberThatItDoesNotKnowYet() {
        try (TestMember b = new TestMember(B);
                TestMember a = new TestMember(
                        A,
                        new TestMember.Options(
                                new PeerConfig(
                                        A,
                                        TestMember.CLUSTER,
                                        List.of("http://127.0.0.1:2"),
                                        Duration.ZERO,
                                        Duration.ofSeconds(5),
                                        Duration.ofSeconds(5),
                                        PeerConfig.PROBE_INTERVAL),
                                null,
                                null,
                                null))) {
            a.transport.addPeer(B, List.of(b.url()));
            a.transport.send(List.of(heartbeat(1)));

            awaiting().until(() -> b.received.size() == 1);
            assertThat(b.transport.activePeers()).isZero();
            // The URL that a has announced is unreachable, so the failure shows that b tries to answer.
            b.transport.send(List.of(
                    Message.builder(MessageType.HEARTBEAT_RESP).to(A).from(B).build()));
            awaiting().untilAsserted(() -> assertThat(b.unreachable).contains(A));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldRepeatRefusedStreamRequestsOnTheirConnections(boolean admitted) {
        PeerConfig patient = TestMember.config(A, TestMember.CLUSTER, LIMIT, LIMIT, LIMIT);
        try (TestMember a = new TestMember(A, new TestMember.Options(patient, null, null, null));
                TestMember b = new TestMember(B)) {
            a.directoryIds = "of a";
            b.directoryIds = "of b";
            a.admitting = admitted;
            b.admitting = admitted;
            a.transport.addPeer(B, List.of(b.url()));

            // The probe has one connection, and each stream is on its second.
            awaiting().until(() -> b.accepted.get() >= 5);
            assertThat(b.introductions).hasValueGreaterThanOrEqualTo(40);
            assertThat(a.isActive(B)).isFalse();

            a.admitting = true;
            b.admitting = true;
            b.transport.addPeer(A, List.of(a.url()));
            awaitStreams(a, b);
        }
    }

    @Test
    void shouldReconnectAfterACut() throws IOException {
        try (TestMember a = new TestMember(A);
                TestMember b = new TestMember(B);
                TcpRelay toA = new TcpRelay(a.port());
                TcpRelay toB = new TcpRelay(b.port())) {
            a.transport.addPeer(B, List.of(toB.url()));
            b.transport.addPeer(A, List.of(toA.url()));
            awaitStreams(a, b);

            toA.refuse();
            toB.refuse();
            awaiting().until(() -> !a.isActive(B) && !b.isActive(A) && detached(a, B));
            // Ignore reports about messages that were in flight.
            a.unreachable.clear();
            a.transport.send(List.of(heartbeat(77)));
            awaiting().untilAsserted(() -> assertThat(a.unreachable).contains(B));

            toA.heal();
            toB.heal();
            awaiting().until(() -> a.isActive(B) && b.isActive(A));
            awaitStreams(a, b);
            assertThat(b.received).noneMatch(message -> message.commit() == 77);
            assertThat(a.gone).as("somebody still listened there").isEmpty();
        }
    }

    /** The same follows from a request to the peer's former address, which times out after the streams are open. */
    @Test
    void shouldFindAPeerActiveAgainWhoseStreamsHaveOutlastedAFailedRequest() {
        try (TestMember a = new TestMember(A);
                TestMember b = new TestMember(B)) {
            connect(a, b);
            b.diskBroken = true;

            a.transport.sendSnapshot(new TestSource(snapshot(2), new ByteArrayInputStream(new byte[10])));

            awaiting().untilAsserted(() -> assertThat(a.snapshotReports).containsExactly(false));
            awaiting().until(() -> a.isActive(B));
        }
    }

    @Test
    void shouldReportThatAProcessHasEnded() {
        try (TestMember a = new TestMember(A)) {
            try (TestMember b = new TestMember(B)) {
                connect(a, b);
                assertThat(a.gone).isEmpty();
            }
            awaiting().untilAsserted(() -> assertThat(a.gone).containsExactly(B));
        }
    }

    @Test
    void shouldNotReportAMemberAsGoneThatWasNeverConnected() {
        int port = Ports.next();
        try (TestMember a = new TestMember(A)) {
            a.transport.addPeer(B, List.of("http://127.0.0.1:" + port));
            a.transport.send(List.of(heartbeat(1)));
            awaiting().untilAsserted(() -> assertThat(a.unreachable).contains(B));
            assertThat(a.gone).isEmpty();
        }
    }

    @Test
    void shouldCloseConnectionsWithoutTraffic() throws IOException {
        try (TestMember a = TestMember.impatient(A);
                TestMember b = TestMember.impatient(B);
                TcpRelay toA = new TcpRelay(a.port());
                TcpRelay toB = new TcpRelay(b.port())) {
            a.transport.addPeer(B, List.of(toB.url()));
            b.transport.addPeer(A, List.of(toA.url()));
            awaitStreams(a, b);

            toA.discard();
            toB.discard();
            awaiting().until(() -> !a.isActive(B) && !b.isActive(A));

            toA.heal();
            toB.heal();
            awaiting().until(() -> a.isActive(B) && b.isActive(A));
            awaitStreams(a, b);
        }
    }

    @Test
    void shouldCloseAStalledStreamByTheWriteTimeoutAlone() throws IOException {
        PeerConfig config = TestMember.config(
                A, TestMember.CLUSTER, Duration.ofHours(1), Duration.ofMillis(300), Duration.ofHours(1));
        try (TestMember a = new TestMember(A, new TestMember.Options(config, null, null, null));
                ServerSocket nobody = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                Socket deaf = new Socket(InetAddress.getLoopbackAddress(), a.port())) {
            a.transport.addPeer(B, List.of("http://127.0.0.1:" + nobody.getLocalPort()));
            askForStream(deaf, StreamKind.MESSAGE, B, A);
            Peer peer = requireNonNull(a.transport.peer(B));
            awaiting().until(() -> peer.isAttached(StreamKind.MESSAGE));
            Message large = Message.builder(MessageType.PROP)
                    .to(B)
                    .from(A)
                    .entries(List.of(Entry.proposal(ByteString.copyFrom(new byte[64 << 10]))))
                    .build();
            for (int i = 0; i < 1000; i++) {
                a.transport.send(List.of(large));
            }
            awaiting().until(() -> !peer.isAttached(StreamKind.MESSAGE));
        }
    }

    @Test
    void shouldDropAndReportMessagesToAStalledPeer() throws IOException {
        try (TestMember a = TestMember.impatient(A);
                ServerSocket nobody = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                Socket deaf = new Socket(InetAddress.getLoopbackAddress(), a.port())) {
            a.transport.addPeer(B, List.of("http://127.0.0.1:" + nobody.getLocalPort()));
            askForStream(deaf, StreamKind.MESSAGE, B, A);
            Peer peer = requireNonNull(a.transport.peer(B));
            awaiting().until(() -> peer.isAttached(StreamKind.MESSAGE));

            // More than the sockets and buffers can hold, and then more than the queue can hold.
            Message large = Message.builder(MessageType.PROP)
                    .to(B)
                    .from(A)
                    .entries(List.of(Entry.proposal(ByteString.copyFrom(new byte[64 << 10]))))
                    .build();
            for (int i = 0; i < StreamWriter.QUEUE_MESSAGES_MAX + 2000; i++) {
                a.transport.send(List.of(large));
            }
            assertThat(a.unreachable).contains(B);

            // The connection is closed, although the peer never closed it.
            awaiting().until(() -> !peer.isAttached(StreamKind.MESSAGE));
        }
    }

    @Test
    void shouldReportThatAMemberWasRemoved() {
        try (TestMember a = new TestMember(A);
                TestMember b = new TestMember(B)) {
            b.removedMembers.add(A);
            a.transport.addPeer(B, List.of(b.url()));

            awaiting().until(() -> a.toldRemoved.get() == B);
            assertThat(a.isActive(B)).isFalse();
            assertThat(b.threads.incidents().counts(System.nanoTime()))
                    .extracting(RecentIncidents.Count::incident)
                    .containsExactly(Incident.CALL_FROM_REMOVED_MEMBER);
        }
    }

    @Test
    void shouldCountNoIncidentWhileAMemberLearnsOfItsRemoval() {
        try (TestMember a = new TestMember(A);
                TestMember b = new TestMember(B)) {
            connect(a, b);
            b.transport.removePeer(A);
            b.removedMembers.add(A);

            awaiting().until(() -> a.toldRemoved.get() == B);
            assertThat(b.threads.incidents().counts(System.nanoTime())).isEmpty();
        }
    }

    @Test
    void shouldRefuseMessagesFromARemovedMember() {
        try (TestMember a = new TestMember(A);
                TestMember b = new TestMember(B)) {
            connect(a, b);
            b.removedMembers.add(A);
            a.transport.send(List.of(heartbeat(1), snapshot(1)));
            a.transport.sendSnapshot(new TestSource(snapshot(2), new ByteArrayInputStream(new byte[10])));

            awaiting().untilAsserted(() -> assertThat(a.snapshotReports).containsExactly(false, false));
            assertThat(b.received).isEmpty();
            assertThat(b.sinkCalls).isEmpty();
        }
    }

    @Test
    void shouldTakeNothingFromAMemberThatIsNotAdmitted() {
        try (TestMember a = new TestMember(A);
                TestMember b = new TestMember(B)) {
            a.directoryIds = "of a";
            b.directoryIds = "of b";
            b.admitting = false;
            a.transport.addPeer(B, List.of(b.url()));
            awaiting().until(() -> a.presented.contains("of b"));

            // Pipeline and snapshot.
            a.transport.send(List.of(heartbeat(1), snapshot(1)));
            a.transport.sendSnapshot(new TestSource(snapshot(2), new ByteArrayInputStream(new byte[10])));
            awaiting().untilAsserted(() -> assertThat(a.snapshotReports).containsExactly(false, false));

            // The streams that the member is willing to write.
            b.transport.addPeer(A, List.of(a.url()));
            for (int i = 0; i < 5; i++) {
                String ids = "of a, " + i;
                a.directoryIds = ids;
                awaiting().until(() -> {
                    a.transport.send(List.of(heartbeat(2), append(1, 10)));
                    return b.presented.contains(ids);
                });
            }
            assertThat(b.received).isEmpty();
            assertThat(b.sinkCalls).isEmpty();
            assertThat(b.isActive(A)).isFalse();
        }
    }

    @Test
    void shouldPresentNewDirectoryIdsWhileTheStreamsStayOpen() {
        try (TestMember a = new TestMember(A);
                TestMember b = new TestMember(B)) {
            connect(a, b);
            a.directoryIds = "learned later";

            awaiting().until(() -> b.presented.contains("learned later"));
        }
    }

    @Test
    void shouldIgnoreDirectoryIdsFromAnotherClusterAndFromRemovedMembers() {
        try (TestMember a = new TestMember(A);
                TestMember b = new TestMember(B);
                TestMember foreign = new TestMember(
                        0xcL, new TestMember.Options(TestMember.config(0xcL, 0xc2L), null, null, null))) {
            for (TestMember each : List.of(a, b, foreign)) {
                each.directoryIds = "of " + each.id;
            }
            b.admitting = false;
            b.removedMembers.add(A);
            a.transport.addPeer(B, List.of(b.url()));
            foreign.transport.addPeer(B, List.of(b.url()));

            awaiting().until(() -> a.toldRemoved.get() == B && foreign.roundTrips.containsKey(B));
            assertThat(List.of(a, b, foreign)).allMatch(each -> each.presented.isEmpty());
        }
    }

    @Test
    void shouldNotTellAMemberOfAnotherBootstrapThatItWasRemoved() {
        try (TestMember a = new TestMember(A);
                TestMember b = new TestMember(B)) {
            a.directoryIds = "of a";
            b.directoryIds = "of b";
            b.admitting = false;
            b.foreign = true;
            b.removedMembers.add(A);
            a.transport.addPeer(B, List.of(b.url()));
            a.transport.send(List.of(snapshot(1)));

            awaiting().until(() -> a.presented.contains("of b") && !a.snapshotReports.isEmpty());
            assertThat(a.toldRemoved).hasValue(0);
        }
    }

    @Test
    void shouldRecognizeAResponseThatReportsRemoval() {
        String removed = "{\"message\":\"cannot process message from removed member\"}";

        assertThat(PostOutcome.isMemberRemoved(new PeerHttpConnection.Result.Response(403, removed)))
                .isTrue();
        assertThat(PostOutcome.isMemberRemoved(new PeerHttpConnection.Result.Response(403, "{}")))
                .isFalse();
        assertThat(PostOutcome.isMemberRemoved(new PeerHttpConnection.Result.Failure("EOF")))
                .isFalse();
        assertThat(PostOutcome.failure(new PeerHttpConnection.Result.Response(204, "")))
                .isNull();
        assertThat(PostOutcome.failure(new PeerHttpConnection.Result.Response(403, removed)))
                .isEqualTo(removed);
    }

    @Test
    void shouldRefuseAnotherCluster() {
        try (TestMember a = new TestMember(A);
                TestMember b =
                        new TestMember(B, new TestMember.Options(TestMember.config(B, 0xc2), null, null, null))) {
            a.transport.addPeer(B, List.of(b.url()));
            b.transport.addPeer(A, List.of(a.url()));
            a.transport.send(List.of(heartbeat(1)));

            awaiting().untilAsserted(() -> assertThat(a.unreachable).contains(B));
            assertThat(b.received).isEmpty();
            assertThat(a.isActive(B)).isFalse();
            assertThat(b.isActive(A)).isFalse();
        }
    }

    @Test
    void shouldTryAllUrlsInOrder() {
        int dead = Ports.next();
        try (TestMember a = new TestMember(A);
                TestMember b = new TestMember(B)) {
            a.transport.addPeer(B, List.of("http://127.0.0.1:" + dead, b.url()));
            b.transport.addPeer(A, List.of("http://127.0.0.1:" + dead));
            awaiting().until(() -> a.isActive(B));

            b.transport.updatePeer(A, List.of(a.url()));
            awaitStreams(a, b);
        }
    }

    @Test
    void shouldCloseAllConnectionsToARemovedPeer() {
        try (TestMember a = new TestMember(A);
                TestMember b = new TestMember(B)) {
            connect(a, b);
            a.transport.removePeer(B);

            assertThat(a.transport.activeSinceNanos(B)).isEmpty();
            assertThat(a.activeChanges).hasValue(0);
            awaiting().until(() -> !b.isActive(A));
            a.transport.send(List.of(heartbeat(1)));
            a.transport.addPeer(B, List.of(b.url()));
            awaitStreams(a, b);
            assertThat(b.received).noneMatch(message -> message.commit() == 1);
        }
    }

    @Test
    void shouldDropMessagesWhenTheHostIsFull() {
        try (TestMember a = new TestMember(A);
                TestMember b = new TestMember(B)) {
            connect(a, b);
            b.full = true;
            a.transport.send(List.of(heartbeat(5)));
            b.transport.send(List.of(heartbeat(6).toBuilder().from(B).to(A).build()));
            awaiting().until(() -> a.received.size() == 1);
            awaiting().until(() -> a.sentBytes.get() > 0);
            b.full = false;
            a.transport.send(List.of(heartbeat(7)));

            awaiting().until(() -> b.received.stream().anyMatch(message -> message.commit() == 7));
        }
    }

    @Test
    void shouldConnectOverTls() throws Exception {
        SslContext server;
        SslContext client;
        try (InputStream cert = resource("cert.pem");
                InputStream key = resource("key.pem");
                InputStream trusted = resource("cert.pem")) {
            server = SslContextBuilder.forServer(cert, key)
                    .sslProvider(SslProvider.JDK)
                    .build();
            client = SslContextBuilder.forClient()
                    .sslProvider(SslProvider.JDK)
                    .trustManager(trusted)
                    .build();
        }
        // The first TLS handshake of a JVM is slow.
        Duration patient = Duration.ofSeconds(10);
        PeerConfig ofA = TestMember.config(A, TestMember.CLUSTER, patient, patient, patient);
        PeerConfig ofB = TestMember.config(B, TestMember.CLUSTER, patient, patient, patient);
        try (TestMember a = new TestMember(A, new TestMember.Options(ofA, null, server, client));
                TestMember b = new TestMember(B, new TestMember.Options(ofB, null, server, client))) {
            a.transport.addPeer(B, List.of("https://127.0.0.1:" + b.port()));
            b.transport.addPeer(A, List.of("https://localhost:" + a.port()));
            awaitStreams(a, b);
        }
    }

    /** The verification fails on the thread for handshakes, and its reason must get back to the event loop. */
    @Test
    void shouldRememberThatAPeersCertificateIsNotTrusted() throws Exception {
        SslContext server;
        try (InputStream cert = resource("cert.pem");
                InputStream key = resource("key.pem")) {
            server = SslContextBuilder.forServer(cert, key)
                    .sslProvider(SslProvider.JDK)
                    .build();
        }
        SslContext client =
                SslContextBuilder.forClient().sslProvider(SslProvider.JDK).build();
        Duration patient = Duration.ofSeconds(30);
        PeerConfig ofB = TestMember.config(B, TestMember.CLUSTER, patient, patient, patient);
        var loops = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
        Executor threads = task -> new Thread(task).start();
        var network = TestNetworks.direct(loops, NioSocketChannel.class, null, threads, () -> client);
        var connector = new PeerConnector(network, patient, patient);
        try (TestMember b = new TestMember(B, new TestMember.Options(ofB, null, server, null))) {
            PeerUrl url = PeerUrl.parse("https://127.0.0.1:" + b.port());
            await().atMost(patient).until(() -> {
                var connected = connector.connect(loops.next(), url, pipeline -> {});
                if (connected.await().isSuccess()) {
                    connected.getNow().closeFuture().await();
                }
                return connector.failsOnCertificates(url);
            });
        } finally {
            loops.shutdownGracefully(0, 1, TimeUnit.SECONDS);
        }
    }

    @Test
    void shouldAwaitASlowHandshakeBeyondTheDialAndReadTimeouts() throws IOException {
        SslContext client =
                SslContextBuilder.forClient().sslProvider(SslProvider.JDK).build();
        try (ServerSocket slow = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
                TestMember a = new TestMember(
                        A,
                        new TestMember.Options(
                                new PeerConfig(
                                        A,
                                        TestMember.CLUSTER,
                                        List.of("http://127.0.0.1:1"),
                                        Duration.ZERO,
                                        TestMember.READ_TIMEOUT,
                                        TestMember.READ_TIMEOUT,
                                        LIMIT),
                                null,
                                null,
                                client))) {
            a.transport.addPeer(B, List.of("https://127.0.0.1:" + slow.getLocalPort()));
            try (Socket stream = slow.accept()) {
                stream.setSoTimeout(1500);
                assertThatThrownBy(stream.getInputStream()::readAllBytes).isInstanceOf(SocketTimeoutException.class);
            }
        }
    }

    @Test
    void shouldPostOnOneConnectionUntilThatHasCarriedAFullQueue() {
        PeerConfig patient = TestMember.config(A, TestMember.CLUSTER, LIMIT, LIMIT, LIMIT);
        try (TestMember a = new TestMember(A, new TestMember.Options(patient, null, null, null));
                TestMember b = new TestMember(B)) {
            a.transport.addRemote(B, List.of(b.url()));
            List<Message> full = Collections.nCopies(
                    Pipeline.QUEUE_MESSAGES_MAX,
                    Message.builder(MessageType.APP).from(A).to(B).build());
            a.transport.send(full);
            awaiting().until(() -> b.received.size() == full.size());
            assertThat(b.accepted).hasValue(1);

            a.transport.send(full);
            awaiting().until(() -> b.received.size() == 2 * full.size());
            assertThat(b.accepted).hasValueGreaterThan(1);
        }
    }

    @Test
    void shouldPostOnlyTheNewestOfTheWaitingHeartbeats() {
        PeerConfig patient = TestMember.config(A, TestMember.CLUSTER, LIMIT, LIMIT, LIMIT);
        try (TestMember a = new TestMember(A, new TestMember.Options(patient, null, null, null));
                TestMember b = new TestMember(B)) {
            a.transport.addRemote(B, List.of(b.url()));
            List<Message> messages = new ArrayList<>();
            for (int commit = 1; commit < 100; commit++) {
                messages.add(heartbeat(commit));
            }
            Message append = Message.builder(MessageType.APP).from(A).to(B).build();
            messages.addAll(List.of(append, heartbeat(100)));
            a.transport.send(messages);

            awaiting().until(() -> b.received.size() >= 2);
            assertThat(b.received).containsExactly(heartbeat(100), append);
        }
    }

    @Test
    void shouldNotPostAProposalAgainWhoseResponseIsLost() {
        PeerConfig patient = TestMember.config(A, TestMember.CLUSTER, LIMIT, LIMIT, LIMIT);
        try (TestMember a = new TestMember(A, new TestMember.Options(patient, null, null, null));
                TestMember b = new TestMember(B)) {
            a.transport.addRemote(B, List.of(b.url()));
            a.transport.send(List.of(heartbeat(1)));
            awaiting().until(() -> b.received.size() == 1);

            b.hangsUp = true;
            Message proposal = Message.builder(MessageType.PROP).from(A).to(B).build();
            a.transport.send(List.of(proposal, heartbeat(2)));

            awaiting().until(() -> b.received.containsAll(List.of(proposal, heartbeat(2))));
            assertThat(b.received).containsOnlyOnce(proposal);
        }
    }

    @Test
    void shouldConnectOverUnixSockets(@TempDir Path directory) {
        Path file = directory.resolve("b");
        try (TestMember a = new TestMember(A);
                TestMember b = new TestMember(
                        B,
                        new TestMember.Options(
                                TestMember.config(B, TestMember.CLUSTER),
                                UnixDomainSocketAddress.of(file),
                                null,
                                null))) {
            a.transport.addPeer(B, List.of("unix://" + file));
            b.transport.addPeer(A, List.of(a.url()));
            awaitStreams(a, b);
        }
    }

    // Snapshots.

    @Test
    void shouldSendASnapshotWithItsDatabase() {
        try (TestMember a = new TestMember(A);
                TestMember b = new TestMember(B)) {
            connect(a, b);
            byte[] database = new byte[5_000_001];
            new Random(3).nextBytes(database);
            TestSource source = new TestSource(snapshot(9), new ByteArrayInputStream(database));
            a.transport.sendSnapshot(source);

            awaiting().untilAsserted(() -> assertThat(a.snapshotReports).containsExactly(true));
            assertThat(b.databases).hasSize(1);
            assertThat(b.databases.get(0)).isEqualTo(database);
            assertThat(b.received).containsExactly(snapshot(9));
            awaiting().until(() -> source.released.get() == 1);
            assertThat(source.delivered).isTrue();
            assertThat(b.snapshotsUnderWay).hasValue(0);
        }
    }

    @Test
    void shouldOfferStoreStreamsOnlyToAMemberThatAsks() {
        try (TestMember a = new TestMember(A);
                TestMember b = new TestMember(B)) {
            b.takesStoreStreams = true;
            connect(a, b);
            assertThat(b.transport.snapshotFormat(A)).isEqualTo(SnapshotFormat.DATABASE);
            assertThat(a.transport.snapshotFormat(B)).isEqualTo(SnapshotFormat.STORE_STREAM);
            TestSource source = new TestSource(snapshot(9), new ByteArrayInputStream(new byte[10]));
            source.format = SnapshotFormat.STORE_STREAM;
            a.transport.sendSnapshot(source);
            awaiting().untilAsserted(() -> assertThat(a.snapshotReports).containsExactly(true));

            // A member whose own requests do not arrive.
            b.transport.removePeer(A);
            b.transport.addPeer(A, List.of("http://127.0.0.1:1"));
            a.transport.removePeer(B);
            a.transport.addPeer(B, List.of(b.url()));
            awaiting().until(() -> a.transport.snapshotFormat(B) == SnapshotFormat.STORE_STREAM);

            // As after a move back to etcd.
            b.takesStoreStreams = false;
            b.transport.removePeer(A);
            b.transport.addPeer(A, List.of(a.url()));
            awaiting().until(() -> a.transport.snapshotFormat(B) == SnapshotFormat.DATABASE);
        }
    }

    @Test
    void shouldTellTheSenderOfDamagedContent() {
        try (TestMember a = new TestMember(A);
                TestMember b = new TestMember(B)) {
            connect(a, b);
            b.findsDamage = true;
            TestSource source = new TestSource(snapshot(9), new ByteArrayInputStream(new byte[10]));
            a.transport.sendSnapshot(source);

            awaiting().until(() -> source.released.get() == 1);
            assertThat(source.damaged).isTrue();
            assertThat(source.delivered).isFalse();
            assertThat(b.received).isEmpty();
        }
    }

    @Test
    void shouldReportASnapshotThatCannotBeSaved() {
        try (TestMember a = new TestMember(A);
                TestMember b = new TestMember(B)) {
            connect(a, b);
            b.diskBroken = true;
            TestSource source = new TestSource(snapshot(9), new ByteArrayInputStream(new byte[300_000]));
            a.transport.sendSnapshot(source);

            awaiting().untilAsserted(() -> assertThat(a.snapshotReports).containsExactly(false));
            awaiting().untilAsserted(() -> assertThat(b.sinkCalls).containsExactly("abort"));
            assertThat(b.received).isEmpty();
            awaiting().until(() -> source.released.get() == 1);

            assertThat(source.damaged).isFalse();

            b.diskBroken = false;
            a.transport.sendSnapshot(new TestSource(snapshot(10), new ByteArrayInputStream(new byte[300_000])));
            awaiting().untilAsserted(() -> assertThat(a.snapshotReports).containsExactly(false, true));
        }
    }

    @Test
    void shouldPauseAfterSnapshotsThatFailInARow() {
        try (TestMember a = new TestMember(A);
                TestMember b = new TestMember(B)) {
            connect(a, b);
            b.findsDamage = true;
            long beganNanos = System.nanoTime();
            for (int sent = 1; sent <= 3; sent++) {
                a.transport.sendSnapshot(new TestSource(snapshot(9), new ByteArrayInputStream(new byte[300_000])));
                int reports = sent;
                awaiting().until(() -> a.snapshotReports.size() == reports);
            }
            assertThat(Duration.ofNanos(System.nanoTime() - beganNanos)).isGreaterThan(Duration.ofMillis(1500));
        }
    }

    @Test
    void shouldReportASnapshotThatBreaksOff() throws IOException {
        try (TestMember a = new TestMember(A);
                TestMember b = new TestMember(B);
                TcpRelay toB = new TcpRelay(b.port())) {
            a.transport.addPeer(B, List.of(toB.url()));
            b.transport.addPeer(A, List.of(a.url()));
            awaitStreams(a, b);
            TestSource source = new TestSource(snapshot(9), new Endless());
            a.transport.sendSnapshot(source);
            awaiting().until(() -> b.snapshotsUnderWay.get() == 1);
            toB.refuse();

            awaiting().untilAsserted(() -> assertThat(a.snapshotReports).containsExactly(false));
            awaiting().untilAsserted(() -> assertThat(b.sinkCalls).containsExactly("abort"));
            awaiting().until(() -> source.released.get() == 1);
            assertThat(b.snapshotsUnderWay).hasValue(0);
        }
    }

    @Test
    void shouldReportASnapshotThatCannotBeRead() {
        try (TestMember a = new TestMember(A);
                TestMember b = new TestMember(B)) {
            connect(a, b);
            TestSource source = new TestSource(snapshot(9), new InputStream() {
                @Override
                public int read() throws IOException {
                    throw new IOException("broken");
                }
            });
            a.transport.sendSnapshot(source);

            awaiting().untilAsserted(() -> assertThat(a.snapshotReports).containsExactly(false));
            awaiting().until(() -> source.released.get() == 1);
            awaiting().untilAsserted(() -> assertThat(b.sinkCalls).containsExactly("abort"));
        }
    }

    @Test
    void shouldRefuseSnapshotsBeyondTheQueueLimit() {
        try (TestMember a = new TestMember(A);
                TestMember b = new TestMember(B)) {
            connect(a, b);
            List<TestSource> sources = new ArrayList<>();
            for (int i = 0; i < PeerTransport.SNAPSHOTS_MAX + 3; i++) {
                TestSource source = new TestSource(snapshot(9), new Endless());
                sources.add(source);
                a.transport.sendSnapshot(source);
            }
            assertThat(a.snapshotReports).containsExactly(false, false, false);

            a.transport.removePeer(B);
            awaiting().untilAsserted(() -> assertThat(sources).allMatch(source -> source.released.get() == 1));
            assertThat(a.snapshotReports).hasSize(sources.size()).containsOnly(false);
            awaiting().untilAsserted(() -> assertThat(b.snapshotsUnderWay).hasValue(0));
        }
    }

    /** A database that never ends. */
    private static final class Endless extends InputStream {
        @Override
        public int read() {
            return 0;
        }

        @Override
        public int read(byte[] into, int offset, int length) {
            return length;
        }
    }

    private static final class TestSource implements SnapshotSource {
        final AtomicInteger released = new AtomicInteger();
        volatile boolean delivered;
        volatile boolean damaged;
        SnapshotFormat format = SnapshotFormat.DATABASE;
        private final Message message;
        private final InputStream database;

        TestSource(Message message, InputStream database) {
            this.message = message;
            this.database = database;
        }

        @Override
        public Message message() {
            return message;
        }

        @Override
        public SnapshotFormat format() {
            return format;
        }

        @Override
        public InputStream open() {
            return database;
        }

        @Override
        public void refusedAsDamaged() {
            damaged = true;
        }

        @Override
        public void release(boolean wasDelivered) {
            delivered = wasDelivered;
            released.incrementAndGet();
        }
    }

    private static ConditionFactory awaiting() {
        return await().atMost(LIMIT).pollDelay(Duration.ZERO).pollInterval(Duration.ofMillis(10));
    }

    private static void connect(TestMember a, TestMember b) {
        a.transport.addPeer(b.id, List.of(b.url()));
        b.transport.addPeer(a.id, List.of(a.url()));
        awaitStreams(a, b);
    }

    /** Waits until all four streams are established and carry messages. */
    private static void awaitStreams(TestMember a, TestMember b) {
        a.greetings.clear();
        b.greetings.clear();
        awaiting().until(() -> {
            if (!attached(a, b.id) || !attached(b, a.id)) {
                return false;
            }
            greet(a, b);
            greet(b, a);
            return a.greetings.size() == 2 && b.greetings.size() == 2;
        });
        a.unreachable.clear();
        b.unreachable.clear();
    }

    private static void greet(TestMember from, TestMember to) {
        from.transport.send(List.of(
                heartbeat(TestMember.GREETING).toBuilder()
                        .from(from.id)
                        .to(to.id)
                        .build(),
                append(TestMember.GREETING, 1).toBuilder()
                        .from(from.id)
                        .to(to.id)
                        .build()));
    }

    private static boolean attached(TestMember member, long peer) {
        Peer found = member.transport.peer(peer);
        return found != null
                && found.isAttached(StreamKind.APPEND)
                && found.isAttached(StreamKind.MESSAGE)
                && member.isActive(peer);
    }

    private static boolean detached(TestMember member, long peer) {
        Peer found = member.transport.peer(peer);
        return found != null && !found.isAttached(StreamKind.APPEND) && !found.isAttached(StreamKind.MESSAGE);
    }

    private static void askForStream(Socket socket, StreamKind kind, long from, long to) throws IOException {
        String request = "GET " + kind.path(from) + " HTTP/1.1\r\nHost: x\r\nX-Server-From: " + Long.toHexString(from)
                + "\r\nX-Server-Version: 3.7.5\r\nX-Min-Cluster-Version: 3.0.0\r\nX-Etcd-Cluster-ID: "
                + Long.toHexString(TestMember.CLUSTER) + "\r\nX-Raft-To: " + Long.toHexString(to) + "\r\n\r\n";
        socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
    }

    private static Message heartbeat(long commit) {
        return Message.builder(MessageType.HEARTBEAT)
                .to(B)
                .from(A)
                .term(3)
                .commit(commit)
                .build();
    }

    private static Message append(long index, int bytes) {
        return Message.builder(MessageType.APP)
                .to(B)
                .from(A)
                .term(3)
                .log(3, index)
                .commit(index)
                .entries(List.of(new Entry(3, index + 1, EntryType.NORMAL, ByteString.copyFrom(new byte[bytes]))))
                .build();
    }

    static Message snapshot(long index) {
        return Message.builder(MessageType.SNAP)
                .to(B)
                .from(A)
                .term(3)
                .snapshot(new Snapshot(
                        ByteString.copyFromUtf8("members"), new SnapshotMetadata(ConfState.ofVoters(A, B), index, 3)))
                .build();
    }

    private static InputStream resource(String name) {
        InputStream in = PeerTransportTest.class.getResourceAsStream(name);
        if (in == null) {
            throw new IllegalStateException(name);
        }
        return in;
    }
}
