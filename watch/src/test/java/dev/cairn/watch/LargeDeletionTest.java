package dev.cairn.watch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import com.google.protobuf.ByteString;
import dev.cairn.memory.MemoryPlan;
import dev.cairn.mvcc.BucketVisitor;
import dev.cairn.mvcc.Event;
import dev.cairn.mvcc.EventListener;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import dev.cairn.proto.etcdserverpb.WatchRequest;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import dev.cairn.testing.Records;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The usual cure for a store full of events, with the real store: delete their prefix, and compact at once. */
class LargeDeletionTest {
    private static final int KEYS = 5000;
    private static final int BURST = 500;

    private final MvccStore store = MvccStore.open(StoreOptions.of(new MemoryBackend.Disk())
            .withFlush(1, 10, 1 << 20)
            .withClock(() -> this.now)
            .withoutCompression());
    private final WatchOptions usual = WatchOptions.of(Long.MAX_VALUE / 2, 1536 << 10);
    private final WatchHub hub = new WatchHub(
            store,
            Records.with(
                    Records.with(usual, "streamBudgetBytes", 10_000L),
                    "limits",
                    Records.with(usual.limits(), "revisionBytesMax", 10_000L)),
            MemoryPlan.ofHeap(1 << 30),
            new FixedHeaders(),
            bound -> 0,
            () -> {});
    private final Queue<Runnable> tasks = new ArrayDeque<>();
    private long index;
    private long now;

    @BeforeEach
    void fill() throws KvException {
        store.setListener(hub);
        for (int i = 0; i < KEYS; i++) {
            put("events/" + i);
        }
    }

    @AfterEach
    void close() {
        store.close();
    }

    @Test
    void shouldNotDisturbWatchersWithoutEventsInIt() throws KvException {
        Client client = new Client();
        client.watch(prefix("pods/"));
        client.watch(prefix("events/none/"));
        client.watch(prefix("events/").addFilters(WatchCreateRequest.FilterType.NODELETE));

        deleteEvents();
        assertThat(hub.slowWatchers()).isZero();
        put("pods/1");
        compact();
        run();

        assertThat(client.received()).containsExactly("0: 1 events");
        assertThat(storedRevisions()).isOne();
    }

    @Test
    void shouldDeliverItToWatchersThatWereInSync() throws KvException {
        Client client = new Client();
        client.watch(prefix("events/"));
        client.watch(prefix("events/1"));

        deleteEvents();
        put("events/new");
        compact();
        run();

        assertThat(client.received()).containsExactlyInAnyOrder("0: 5000 events", "0: 1 events", "1: 1111 events");
        assertThat(hub.slowWatchers()).isZero();
        assertThat(storedRevisions()).isOne();
    }

    @Test
    void shouldDeliverThePreviousValuesToWatchersThatWereInSync() throws Exception {
        Client client = new Client();
        client.watch(prefix("events/").setPrevKv(true));

        deleteEvents();
        put("other");
        compact();
        run();

        assertThat(WatchResponse.parseFrom(client.sent.get(0).toByteString()).getEventsList())
                .hasSize(KEYS)
                .allMatch(event -> event.hasPrevKv());
    }

    /** Writes queue up behind the deletion, and are applied at once together with the compaction. */
    @Test
    void shouldDeliverTheBurstOfOtherKeysThatFollowsIt() throws KvException {
        Client client = new Client();
        client.watch(prefix("pods/"));

        deleteEvents();
        burstAndCompact();
        run();

        assertThat(client.received()).noneMatch(response -> response.endsWith("compacted"));
        assertThat(client.sent.stream().mapToInt(EncodedResponse::events).sum()).isEqualTo(BURST);
        assertThat(storedRevisions()).isEqualTo(BURST);
    }

    @Test
    void shouldCompactSoonIfTheClientDoesNotReadTheBurst() throws KvException {
        Client client = new Client();
        client.watch(prefix("pods/"));
        client.ready = false;
        put("pods/0");
        deleteEvents();
        burstAndCompact();
        run();
        assertThat(store.compactionWaitsForReader()).isTrue();

        now += TimeUnit.SECONDS.toNanos(4) + 1;

        assertThat(storedRevisions()).isEqualTo(BURST);
        assertThat(store.compactionWaitsForReader()).isFalse();
    }

    private void burstAndCompact() throws KvException {
        for (int i = 0; i < BURST; i++) {
            put("pods/" + i);
        }
        assertThat(hub.slowWatchers()).isOne();
        compact();
    }

    @Test
    void shouldDeliverItToAWatcherThatIsCreatedBetweenItsParts() {
        Client client = new Client();
        store.setListener(new EventListener() {
            private boolean created;

            @Override
            public void onEvents(long mainRevision, List<Event> events) {}

            @Override
            public void onPart(long mainRevision, List<Event> events) {
                hub.onPart(mainRevision, events);
                if (!created) {
                    created = true;
                    client.watch(prefix("events/0"));
                }
            }

            @Override
            public void onLongRevision(long mainRevision) {
                hub.onLongRevision(mainRevision);
            }
        });

        deleteEvents();
        run();

        assertThat(client.received()).containsExactly("0: 1 events");
    }

    @Test
    void shouldRefuseANewWatcherWhileOthersHoldTheRevision() throws KvException {
        new Client().watch(prefix("events/"));
        long deletion = deleteEvents();
        put("other");
        compact();

        Client late = new Client();
        late.watch(prefix("events/").setStartRevision(deletion));
        run();

        assertThat(late.received()).containsExactly("0: compacted");
    }

    @Test
    void shouldReleaseTheRevisionWhenItsStreamsEnd() throws KvException {
        List<Client> clients = List.of(new Client(), new Client(), new Client());
        clients.forEach(client -> client.watch(prefix("events/")));
        deleteEvents();
        put("other");
        compact();

        // One has not begun to read, one has the revision pending, and the transport of the last has its response.
        clients.get(0).stream.close();
        clients.get(1).ready = false;
        run();
        clients.get(1).stream.close();
        clients.get(2).stream.close();
        run();

        assertThat(storedRevisions()).isOne();
    }

    @Test
    void shouldMeasureItOnceAndInSteps() {
        List<Client> clients = Stream.generate(Client::new).limit(200).toList();
        clients.forEach(client -> client.watch(prefix("events/")));

        deleteEvents();

        assertThat(run()).isBetween(3, 10);
        assertThat(clients).allSatisfy(client -> assertThat(client.sent).hasSize(1));
    }

    private static WatchCreateRequest.Builder prefix(String prefix) {
        ByteString key = ByteString.copyFromUtf8(prefix);
        return WatchCreateRequest.newBuilder()
                .setKey(key)
                .setRangeEnd(KeyRange.ofPrefix(key).end());
    }

    private void put(String key) throws KvException {
        store.put(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build());
        store.applied(++index, 1);
    }

    private long deleteEvents() {
        WatchCreateRequest.Builder range = prefix("events/");
        store.deleteRange(DeleteRangeRequest.newBuilder()
                .setKey(range.getKey())
                .setRangeEnd(range.getRangeEnd())
                .build());
        store.applied(++index, 1);
        return store.currentRevision();
    }

    private void compact() throws KvException {
        store.scheduleCompaction(store.currentRevision(), null);
        store.applied(++index, 1);
        store.flusher().finishCompactions();
    }

    private long storedRevisions() {
        store.flusher().finishCompactions();
        AtomicLong count = new AtomicLong();
        store.export(new BucketVisitor() {
            private boolean keys;

            @Override
            public void bucket(String name) {
                keys = name.equals("key");
            }

            @Override
            public void pair(ByteString key, ByteString value) {
                count.addAndGet(keys ? 1 : 0);
            }
        });
        return count.get();
    }

    /** Returns the number of the hub's turns. */
    private int run() {
        int turns = 0;
        for (; hub.doWork(0) > 0 || !tasks.isEmpty(); turns++) {
            while (!tasks.isEmpty()) {
                tasks.remove().run();
            }
        }
        return turns;
    }

    private final class Client implements WatchOutput {
        final List<EncodedResponse> sent = new ArrayList<>();
        final WatchStream stream = hub.open(this);
        boolean ready = true;

        void watch(WatchCreateRequest.Builder create) {
            stream.onRequest(WatchRequest.newBuilder().setCreateRequest(create).build());
            sent.remove(sent.size() - 1);
        }

        List<String> received() {
            List<String> all = new ArrayList<>();
            for (EncodedResponse encoded : sent) {
                WatchResponse response = assertDoesNotThrow(() -> WatchResponse.parseFrom(encoded.toByteString()));
                all.add(response.getWatchId() + ": "
                        + (response.getCanceled() ? "compacted" : response.getEventsCount() + " events"));
            }
            return all;
        }

        @Override
        public boolean isReady() {
            return ready;
        }

        @Override
        public void send(EncodedResponse response) {
            sent.add(response);
        }

        @Override
        public void execute(Runnable task) {
            tasks.add(task);
        }

        @Override
        public void fail(Failure failure) {
            throw new AssertionError(failure);
        }
    }
}
