package dev.cairn.admin.accounting;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.mvcc.KeyText;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.cairnpb.BrowseRequest;
import dev.cairn.proto.cairnpb.HistoryResponse;
import dev.cairn.proto.cairnpb.KeyEntry;
import dev.cairn.proto.cairnpb.KeyVersion;
import dev.cairn.proto.cairnpb.KeysResponse;
import dev.cairn.proto.cairnpb.SearchRequest;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.testing.Seed;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class KeyExplorerTest {
    private static final byte[] LETTERS = {'a', 'b', '/', 0, (byte) 0xff};

    private final long seed = Seed.choose();
    private final Random random = new Random(seed);
    private final MvccStore store = MvccStore.open(StoreOptions.of(new MemoryBackend.Disk()));
    private long index;

    @AfterEach
    void close() {
        store.close();
    }

    private static ByteString text(String text) {
        return ByteString.copyFromUtf8(text);
    }

    private ByteString key(int lengthMin) {
        byte[] key = new byte[lengthMin + random.nextInt(3)];
        for (int i = 0; i < key.length; i++) {
            key[i] = LETTERS[random.nextInt(LETTERS.length)];
        }
        return ByteString.copyFrom(key);
    }

    private void put(ByteString key, String value) throws KvException {
        store.put(PutRequest.newBuilder().setKey(key).setValue(text(value)).build());
        store.applied(++index, 1);
    }

    private void delete(ByteString key) {
        store.deleteRange(DeleteRangeRequest.newBuilder().setKey(key).build());
        store.applied(++index, 1);
    }

    @Test
    void shouldListTheKeysAndFoldersBelowAPrefix() throws KvException {
        Set<ByteString> live = new TreeSet<>(KeyRange.KEY_ORDER);
        for (int step = 0; step < 5000; step++) {
            ByteString changed = key(1);
            if (random.nextBoolean()) {
                put(changed, "");
                live.add(changed);
            } else {
                delete(changed);
                live.remove(changed);
            }
            if (random.nextInt(20) == 0) {
                store.flusher().flush();
            }
            ByteString prefix = key(0);
            List<ByteString> expected = live.stream()
                    .filter(key -> key.startsWith(prefix))
                    .map(key -> {
                        int slash = KeyText.raw(key).indexOf('/', prefix.size());
                        return slash < 0 ? key : key.substring(0, slash + 1);
                    })
                    .distinct()
                    .toList();
            BrowseRequest request = BrowseRequest.newBuilder()
                    .setPrefix(prefix)
                    .setSeparator(text("/"))
                    .build();
            assertThat(KeyExplorer.browse(store, request).getEntriesList())
                    .as("seed %s", seed)
                    .extracting(KeyEntry::getKey)
                    .isEqualTo(expected);
        }
    }

    @Test
    void shouldCountTheKeysOfAFolderUpToAThousand() throws KvException {
        for (int i = 0; i <= 1000; i++) {
            put(text("a/" + i), "");
            put(text("b/c/" + i), "");
        }
        delete(text("b/c/7"));
        put(text("c/"), "");

        assertThat(KeyExplorer.browse(
                                store,
                                BrowseRequest.newBuilder()
                                        .setSeparator(text("/"))
                                        .build())
                        .getEntriesList())
                .extracting(KeyEntry::getKeys, KeyEntry::getMoreKeys)
                .containsExactly(tuple(1000L, true), tuple(1000L, false), tuple(1L, false));
    }

    @Test
    void shouldFindTheKeysDeletedSinceTheLastCompaction() throws KvException {
        Map<ByteString, Integer> live = new HashMap<>();
        Map<ByteString, KeyEntry> deleted = new TreeMap<>(KeyRange.KEY_ORDER);
        for (int step = 0; step < 5000; step++) {
            ByteString changed = key(1);
            if (random.nextBoolean()) {
                live.put(changed, random.nextInt(9));
                put(changed, "v".repeat(live.get(changed)));
                deleted.remove(changed);
            } else if (live.containsKey(changed)) {
                delete(changed);
                KeyEntry.Builder entry = KeyEntry.newBuilder().setKey(changed).setValueBytes(live.remove(changed));
                deleted.put(
                        changed,
                        entry.setDeletedRevision(store.currentRevision()).build());
            }
            if (random.nextInt(20) == 0) {
                store.flusher().flush();
            }
            long compacted = store.currentRevision() - random.nextInt(50);
            if (random.nextInt(200) == 0 && compacted > Math.max(0, store.compactedRevision())) {
                store.scheduleCompaction(compacted, null);
                store.applied(++index, 1);
                deleted.values().removeIf(entry -> entry.getDeletedRevision() <= compacted);
            }
            ByteString prefix = key(0);
            assertThat(search(SearchRequest.newBuilder().setPrefix(prefix).setAmong(SearchRequest.Among.DELETED)))
                    .as("seed %s", seed)
                    .isEqualTo(deleted.values().stream()
                            .filter(entry -> entry.getKey().startsWith(prefix))
                            .toList());
        }
    }

    @Test
    void shouldSearchValuesOnlyOnRequest() throws KvException {
        put(text("a"), "a needle");
        put(text("b"), "hay");
        store.flusher().flush();
        put(text("needle"), "hay");
        SearchRequest.Builder request = SearchRequest.newBuilder().setText(text("needle"));
        KeyEntry byKey =
                KeyEntry.newBuilder().setKey(text("needle")).setValueBytes(3).build();
        KeyEntry byValue =
                KeyEntry.newBuilder().setKey(text("a")).setValueBytes(8).build();

        assertThat(search(request)).containsExactly(byKey);
        assertThat(search(request.setInValues(true))).containsExactly(byValue, byKey);
    }

    /** A page also ends when its time is over. */
    private List<KeyEntry> search(SearchRequest.Builder request) throws KvException {
        List<KeyEntry> found = new ArrayList<>();
        ByteString from = ByteString.EMPTY;
        do {
            KeysResponse page = KeyExplorer.search(store, request.setFrom(from).build());
            found.addAll(page.getEntriesList());
            from = page.getNext();
        } while (!from.isEmpty());
        return found;
    }

    @Test
    void shouldCutOffAHistoryAfterAThousandVersions() throws KvException {
        for (int i = 0; i < 1000; i++) {
            put(text("a"), "value");
        }
        assertThat(KeyExplorer.history(store, text("a")).getMore()).isFalse();

        delete(text("a"));
        HistoryResponse history = KeyExplorer.history(store, text("a"));

        assertThat(history.getMore()).isTrue();
        assertThat(history.getVersionsList())
                .hasSize(1000)
                .startsWith(
                        KeyVersion.newBuilder()
                                .setRevision(1002)
                                .setDeleted(true)
                                .build(),
                        KeyVersion.newBuilder()
                                .setRevision(1001)
                                .setValueBytes(5)
                                .build());
    }
}
