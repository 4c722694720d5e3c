package dev.cairn.it.javaclient;

import static dev.cairn.it.process.Programs.ours;
import static dev.cairn.it.process.Programs.real;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.cairn.client.EtcdClient;
import dev.cairn.client.EtcdException;
import dev.cairn.client.EtcdException.Reason;
import dev.cairn.client.Event;
import dev.cairn.client.KeyCache;
import dev.cairn.client.KeyRange;
import dev.cairn.client.Lease;
import dev.cairn.client.Lock;
import dev.cairn.client.Query;
import dev.cairn.client.Watch;
import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.it.parallel.MostlyWaits;
import dev.cairn.it.process.OwnProcesses;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.testing.Seed;
import dev.cairn.testing.TcpRelay;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/** The remote client while connections, members and the quorum fail, against Cairn and against etcd. */
@Timeout(240)
@ParameterizedClass
@ValueSource(strings = {"cairn", "etcd"})
class ClientFaultsTest {
    private static final Duration LIMIT = ClientSuite.LIMIT;

    private final Path program;
    private final Deque<AutoCloseable> opened = new ArrayDeque<>();

    @TempDir
    Path directory;

    ClientFaultsTest(String server) {
        program = server.equals("etcd") ? real() : ours();
    }

    private <T extends AutoCloseable> T own(T resource) {
        opened.push(resource);
        return resource;
    }

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable resource : opened) {
            resource.close();
        }
    }

    private ServerProcess server(String name, String... flags) throws IOException {
        return own(ServerProcess.start(program, Files.createDirectory(directory.resolve(name)), flags));
    }

    private EtcdClient connect(String... endpoints) {
        return own(EtcdClient.connect(endpoints)).withTimeout(LIMIT);
    }

    private static List<ServerProcess> membersOf(ProcessCluster cluster) {
        return IntStream.range(0, 3).mapToObj(cluster::member).toList();
    }

    @Test
    @MostlyWaits
    void shouldResumeExactlyAndSendAWriteOnlyOnce() throws Exception {
        ServerProcess server = server("only");
        TcpRelay relay = own(new TcpRelay(server.clientPort()));
        EtcdClient direct = connect(server.clientUrl());
        EtcdClient client = connect(relay.url());
        direct.put("/events/before", "");
        Watch<List<Event>> watch = client.watch(KeyRange.prefix("/events/"));

        // The connection breaks before the first event, and then twice while the watch catches up.
        relay.refuse();
        List<Long> written = IntStream.range(0, 52)
                .mapToObj(i -> direct.put("/events/" + i, new byte[4000]))
                .toList();
        relay.cutAfter(20_000);
        relay.heal();
        for (long revision : written) {
            assertThat(watch.take()).singleElement().extracting(Event::revision).isEqualTo(revision);
            if (revision == written.get(2)) {
                relay.cut();
            }
        }

        // Either the response of a probe or that of the write is lost.
        await().atMost(LIMIT).until(() -> {
            direct.delete("/once");
            client.get("/once");
            relay.cutAfter(0);
            return client.async()
                            .put("/once", "")
                            .handle((revision, failure) ->
                                    failure instanceof EtcdException e && e.reason() == Reason.OUTCOME_UNKNOWN)
                            .join()
                    && client.get("/once").isPresent();
        });
        assertThat(client.get("/once").orElseThrow().version()).isOne();

        KeyCache cache = client.cache("/events/");
        relay.refuse();
        direct.delete(KeyRange.prefix("/events/"));
        direct.put("/events/after", "");
        direct.compact(direct.put("/other", ""));
        relay.heal();
        await().atMost(LIMIT)
                .untilAsserted(() -> assertThat(cache.view().keyValues()).containsOnlyKeys("/events/after"));
    }

    /**
     * Two servers with the same name and peer URL have the same cluster ID, as a cluster and its restored backup do.
     */
    @Test
    @MostlyWaits
    void shouldFollowARestoredClusterUnlessItIsPinned() throws Exception {
        String[] same = {
            "--name=same",
            "--initial-advertise-peer-urls=http://127.0.0.1:1",
            "--initial-cluster=same=http://127.0.0.1:1"
        };
        TcpRelay relay = own(new TcpRelay(server("original", same).clientPort()));
        ServerProcess restored = server("restored", same);
        connect(restored.clientUrl()).put("/key", "restored");
        EtcdClient client = connect(relay.url());
        IntStream.range(0, 5).forEach(i -> client.put("/key", "original"));
        Watch<List<Event>> watch = client.watch(KeyRange.key("/key"));
        client.put("/key", "original");
        watch.take();
        KeyCache cache = client.cache("/key");
        long last = client.put("/key", "last");
        watch.take();
        await().atMost(LIMIT).until(() -> cache.view().revision() == last);

        relay.redirect(restored.clientPort());
        ClientSuite.assertFails(Reason.COMPACTED, watch::take);
        await().atMost(LIMIT)
                .until(() -> cache.view().get("/key").orElseThrow().value().equals("restored"));
        assertThat(client.get(Query.key("/key").serializable()).toMap()).containsValue("restored");

        followAnotherClusterId(relay, restored, client, cache);
    }

    private void followAnotherClusterId(TcpRelay relay, ServerProcess former, EtcdClient client, KeyCache cache)
            throws Exception {
        String status = former.ctl("endpoint", "status", "-w", "json").success();
        long id = Long.parseUnsignedLong(status.replaceAll("(?s).*\"cluster_id\":(\\d+).*", "$1"));
        EtcdClient pinned = own(EtcdClient.builder()
                .endpoints(relay.url())
                .clusterId(id)
                .timeout(LIMIT)
                .connect());
        assertThat(pinned.get("/key")).isPresent();
        EtcdClient lasting = client.withSessionTtl(Duration.ofHours(1));
        Lock lock = lasting.lock("/lock");
        lasting.keep("/kept", "");
        Watch<List<Event>> watch = client.watch(KeyRange.key("/key"));
        // The successor is ahead and has its history, so only its ID shows that the watch cannot resume.
        ServerProcess successor = server("successor");
        EtcdClient direct = connect(successor.clientUrl());
        IntStream.range(0, 10).forEach(i -> direct.put("/key", "successor"));

        relay.redirect(successor.clientPort());
        assertThat(client.get("/key").orElseThrow().value()).isEqualTo("successor");
        assertThat(lock.isHeld()).isFalse();
        ClientSuite.assertFails(Reason.COMPACTED, watch::take);
        await().atMost(LIMIT)
                .until(() -> cache.view().get("/key").equals(direct.get("/key"))
                        && direct.get("/kept").isPresent());
        await().atMost(LIMIT)
                .untilAsserted(() -> assertThatThrownBy(
                                () -> pinned.withTimeout(Duration.ofSeconds(1)).put("/pinned", ""))
                        .hasMessageContainingAll(relay.url(), "belongs to cluster"));
        assertThat(direct.get("/pinned")).isEmpty();
    }

    /** gRPC reports the end of a broken stream only after the responses that it still holds. */
    @Test
    void shouldResumeAWatchThatWasBehindWhenItsConnectionBroke() throws Exception {
        TcpRelay relay = own(new TcpRelay(server("only").clientPort()));
        EtcdClient client = connect(relay.url());
        Watch<List<Event>> watch = client.watch(KeyRange.key("/behind"));
        client.put("/behind", "");
        watch.take();
        List<Long> written =
                IntStream.range(0, 20).mapToObj(i -> client.put("/behind", "")).toList();

        relay.cut();
        assertThat(client.get("/behind")).isPresent();

        for (long revision : written) {
            assertThat(watch.poll(LIMIT).map(events -> events.get(0).revision()))
                    .contains(revision);
        }
    }

    /** The events come in one response, which keeps the answers to the probes back for over two seconds. */
    @Test
    @MostlyWaits
    void shouldCatchUpOverASlowConnection() throws Exception {
        ServerProcess server = server("only");
        EtcdClient direct = connect(server.clientUrl());
        long revision = direct.put("/slow", new byte[900_000]);
        TcpRelay relay = own(new TcpRelay(server.clientPort()));
        relay.delay(Duration.ofMillis(25));
        assertThat(connect(relay.url())
                        .watch(KeyRange.key("/slow"), revision - 1)
                        .poll(LIMIT))
                .isPresent();
    }

    @Test
    @MostlyWaits
    @OwnProcesses("freezes members")
    void shouldOutlastFaultsOfItsMembers() throws Exception {
        ProcessCluster cluster = own(ProcessCluster.bootstrap(directory, program, program, program));
        leaveAFrozenMember(cluster);
        loseTheQuorum(cluster);
        keepTheHistory(cluster);
    }

    /** Each client knows only the follower at first, and learns of the others from it. */
    private void leaveAFrozenMember(ProcessCluster cluster) throws Exception {
        int leader = cluster.awaitLeader();
        ServerProcess follower = cluster.member((leader + 1) % 3);
        // The client may take four seconds to leave a member that was slow before, and the last renewal may be a
        // quarter of the TTL old by then.
        Duration ttl = Duration.ofSeconds(10);
        EtcdClient client = own(EtcdClient.builder()
                .endpoints(follower.clientUrl())
                .followMembers(true)
                .sessionTtl(ttl)
                .connect());
        BlockingQueue<Boolean> contact = new LinkedBlockingQueue<>();
        client.addQuorumListener(contact::add);
        await().atMost(LIMIT).until(() -> contact.contains(true));
        Lease lease = client.lease();
        Watch<List<Event>> watch = client.watch(KeyRange.key("/frozen"));

        follower.signal("STOP");
        try {
            EtcdClient other = connect(cluster.member(leader).clientUrl());
            other.put("/frozen", "", ttl);
            assertThat(client.get("/frozen")).isPresent();
            assertThat(watch.poll(Duration.ofSeconds(10))).isPresent();
            assertThat(watch.take().get(0).current())
                    .as("the expiry of a lease that nobody renews")
                    .isEmpty();
            assertThat(lease.isAlive()).isTrue();
        } finally {
            follower.signal("CONT");
        }
    }

    /** etcd's leader goes on renewing for up to two election timeouts, which the client must not count. */
    private void loseTheQuorum(ProcessCluster cluster) throws Exception {
        ServerProcess leader = cluster.member(cluster.awaitLeader());
        List<ServerProcess> followers =
                membersOf(cluster).stream().filter(member -> member != leader).toList();
        EtcdClient client = connect(leader.clientUrl()).withSessionTtl(Duration.ofSeconds(2));
        Watch<List<Event>> watch = client.watch(KeyRange.key("/quorum"));
        Lock lock = client.lock("/quorum-lock");

        followers.forEach(member -> member.signal("STOP"));
        try {
            // The time is the subject here: nine tenths of the TTL, and 100 ms for the signal.
            Thread.sleep(1900);
            assertThat(lock.isHeld()).isFalse();
            await().atMost(LIMIT)
                    .untilAsserted(() -> assertThatThrownBy(() ->
                                    client.withTimeout(Duration.ofMillis(500)).get("/quorum"))
                            .hasMessageContainingAll(leader.clientUrl(), "no quorum"));
            assertThat(client.get(Query.key("/quorum").serializable()).count()).isZero();
        } finally {
            followers.forEach(member -> member.signal("CONT"));
        }
        cluster.ctlUntilDone(0, "put", "/quorum", "back");
        assertThat(watch.take().get(0).current().orElseThrow().value()).isEqualTo("back");
    }

    private void keepTheHistory(ProcessCluster cluster) throws Exception {
        List<TcpRelay> relays = new ArrayList<>();
        for (ServerProcess member : membersOf(cluster)) {
            relays.add(own(new TcpRelay(member.clientPort())));
        }
        EtcdClient client = connect(relays.stream().map(TcpRelay::url).toArray(String[]::new))
                .withTimeout(Duration.ofSeconds(2))
                .withSessionTtl(Duration.ofSeconds(2));
        String direct = cluster.member(cluster.awaitLeader()).clientUrl();
        long seed = Seed.choose();
        Random random = new Random(seed);
        ClientHistory history = new ClientHistory(client, connect(direct), direct);
        try {
            for (int round = Integer.getInteger("cairn.client.rounds", 8); round > 0; round--) {
                relays.forEach(relay -> disturb(relay, random));
                Thread.sleep(random.nextInt(2500));
                relays.forEach(TcpRelay::heal);
                history.awaitProgress();
            }
            history.stop();
            history.check();
        } catch (AssertionError | RuntimeException e) {
            throw new AssertionError(Seed.replay(seed), e);
        } finally {
            history.stop();
        }
    }

    private static void disturb(TcpRelay relay, Random random) {
        switch (random.nextInt(6)) {
            case 0 -> relay.cut();
            case 1 -> relay.cutAfter(random.nextInt(3000));
            case 2 -> relay.refuse();
            case 3 -> relay.delay(Duration.ofMillis(random.nextInt(400)));
            default -> relay.freeze();
        }
    }
}
