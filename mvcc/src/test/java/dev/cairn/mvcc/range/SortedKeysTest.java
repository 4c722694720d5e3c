package dev.cairn.mvcc.range;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.cairn.memory.MemoryPlan;
import dev.cairn.memory.MemoryUse;
import dev.cairn.memory.ResponseLanes;
import dev.cairn.memory.ResponseReservation;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.mvcc.store.StoreInternals;
import dev.cairn.mvcc.view.CompactionPins;
import dev.cairn.mvcc.view.ReadView;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest.SortOrder;
import dev.cairn.proto.etcdserverpb.RangeRequest.SortTarget;
import dev.cairn.proto.mvccpb.KeyValue;
import dev.cairn.testing.Seed;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@Timeout(120)
class SortedKeysTest {
    private static final RangeRequest BY_VALUE = RangeRequest.newBuilder()
            .setKey(KeyRange.FIRST_KEY)
            .setRangeEnd(KeyRange.FIRST_KEY)
            .setSortTarget(SortTarget.VALUE)
            .setSortOrder(SortOrder.ASCEND)
            .build();

    /** Each value begins with a part of an earlier one, so there are common prefixes of every length, and duplicates. */
    @Test
    void shouldSortValuesWithLongCommonPrefixes() throws KvException {
        long seed = Seed.choose();
        Random random = new Random(seed);
        List<ByteString> values = new ArrayList<>(List.of(ByteString.EMPTY));
        while (values.size() < 600) {
            ByteString earlier = values.get(random.nextInt(values.size()));
            byte[] more = new byte[random.nextInt(3) * random.nextInt(100)];
            Arrays.fill(more, (byte) (random.nextInt(4) * 85));
            int common = random.nextInt(4) == 0 ? random.nextInt(earlier.size() + 1) : earlier.size();
            values.add(earlier.substring(0, common).concat(ByteString.copyFrom(more)));
        }
        Collections.shuffle(values, random);
        try (MvccStore store = storeOf(values)) {
            List<KeyValue> all = store.range(
                            BY_VALUE.toBuilder().clearSortTarget().build())
                    .toResponse()
                    .getKvsList();
            Comparator<KeyValue> ascending = Comparator.comparing(KeyValue::getValue, KeyRange.KEY_ORDER);
            for (SortOrder order : List.of(SortOrder.ASCEND, SortOrder.DESCEND)) {
                for (int limit : new int[] {0, 1, 2, 7, 100, 599, 601}) {
                    RangeRequest request = BY_VALUE.toBuilder()
                            .setSortOrder(order)
                            .setLimit(limit)
                            .build();
                    assertThat(store.range(request).toResponse().getKvsList())
                            .as("%s, limit %d, with %s", order, limit, Seed.replay(seed))
                            .isEqualTo(all.stream()
                                    .sorted(order == SortOrder.ASCEND ? ascending : ascending.reversed())
                                    .limit(limit == 0 ? all.size() : limit)
                                    .toList());
                }
            }
        }
    }

    /** A slice ends after each of these values, so the slices count the reads. */
    @Test
    void shouldEndSlicesAmongLongValuesAndReadEachOnlyAFewTimes() throws KvException {
        Random random = new Random(Seed.choose());
        ByteString common = ByteString.copyFrom(new byte[600_000]);
        List<ByteString> values = new ArrayList<>(List.of(ByteString.copyFromUtf8("a pivot that is like no other")));
        random.ints(64).forEach(end -> values.add(common.concat(ByteString.copyFromUtf8(" " + end))));
        try (MvccStore store = storeOf(values)) {
            AtomicInteger slices = new AtomicInteger();
            RangeRequest keys = BY_VALUE.toBuilder().setKeysOnly(true).build();
            store.range(keys, 100, ResponseReservation.UNCOUNTED, slices::incrementAndGet)
                    .close();
            assertThat(slices).hasValueBetween(64, 3 * 64);
        }
    }

    /** Half of the values are in the backend, and half in the overlay. */
    private static MvccStore storeOf(List<ByteString> values) throws KvException {
        MvccStore store = MvccStore.open(StoreOptions.of(new MemoryBackend.Disk()));
        for (int i = 0; i < values.size(); i++) {
            store.put(PutRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8("key-" + i))
                    .setValue(values.get(i))
                    .build());
            store.applied(i + 1, 1);
            if (i == values.size() / 2) {
                store.flusher().flush();
            }
        }
        return store;
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "UNRECOGNIZED")
    void shouldRefuseASortedListThatDoesNotFit(SortTarget target) throws KvException {
        try (MvccStore store = MvccStore.open(StoreOptions.of(new MemoryBackend.Disk()))) {
            for (int i = 1; i <= 60; i++) {
                ByteString key = ByteString.copyFromUtf8("key-" + i);
                store.put(PutRequest.newBuilder().setKey(key).setValue(key).build());
                store.applied(i, 1);
            }
            MemoryPlan memory = store.memory().withLimit(MemoryUse.RESPONSES, 1000);
            ResponseRetention.Factory factory =
                    new ResponseRetention.Factory(StoreInternals.state(store), new CompactionPins(() -> 0), memory);
            long main = store.currentRevision();
            for (boolean keysOnly : new boolean[] {false, true}) {
                RangeQuery query = new RangeQuery(RangeRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8("key-"))
                        .setRangeEnd(ByteString.copyFromUtf8("l"))
                        .setKeysOnly(keysOnly)
                        .setSortTarget(target)
                        .setSortOrder(SortOrder.DESCEND)
                        .build());
                ResponseLanes lanes = ResponseLanes.ofConnection(memory.account(MemoryUse.RESPONSES));
                try (ReadView view = StoreInternals.state(store).open();
                        ResponseReservation reserved = ResponseReservation.of(lanes, null)) {
                    assertThatThrownBy(() -> factory.range(
                                    100, reserved, retention -> query.evaluate(view, main, main, retention)))
                            .isInstanceOf(KvException.class)
                            .hasMessage("RESPONSE_TOO_LARGE");
                }
                assertThat(memory.account(MemoryUse.RESPONSES).used()).isZero();
            }
        }
    }
}
