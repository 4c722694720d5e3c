package dev.cairn.mvcc.accounting;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.Table;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.range.KeyReader;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.cairnpb.PrefixQuota;
import dev.cairn.proto.cairnpb.QuotaUsage;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.testing.Seed;
import dev.cairn.testing.Volume;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Goal: quotas, space scans, listed keys and histories agree with a plain map. Method: seeded transactions on few keys,
 * with flushes, compactions and restarts in between. The map knows nothing of flushes and of removed records.
 */
@Timeout(120)
class PrefixAccountingTest {
    private static final byte[] LETTERS = {'a', 'b', '/', 0, (byte) 0xff};

    /** Around the lengths at which the encoding grows, and long enough for compression. */
    private static final int[] VALUE_BYTES = {0, 1, 2, 126, 127, 128, 129, 600, 16_382, 16_383, 16_384};

    private final long seed = Seed.choose();
    private final Random random = new Random(seed);
    private final StoreOptions options = StoreOptions.of(new MemoryBackend.Disk());
    private final Map<ByteString, PrefixQuota> quotas = new HashMap<>();
    private MvccStore store = MvccStore.open(options);
    private NavigableMap<ByteString, Integer> live = new TreeMap<>(KeyRange.KEY_ORDER);
    private final List<Change> changes = new ArrayList<>();
    private int refusals;

    private record Change(long revision, ByteString key, boolean deleted, long historyBytes) {}

    @AfterEach
    void close() {
        store.close();
    }

    @Test
    void shouldAgreeWithAMap() throws KvException {
        int entries = Volume.of(5000);
        for (int index = 1; index <= entries; index++) {
            switch (random.nextInt(40)) {
                case 0, 1 -> setQuota();
                case 2 -> compact();
                default -> write();
            }
            store.applied(index, 1);
            if (random.nextInt(100) == 0) {
                store.close();
                store = MvccStore.open(options);
            }
            store.flusher().doWork(TimeUnit.MILLISECONDS.toNanos(5L * index));
            checkQuotas();
            checkHistory(key(1));
            checkKeys(key(0));
            if (index % 50 == 0) {
                checkSpace(key(0));
            }
        }
        assertThat(refusals).as("seed %s", seed).isBetween(entries / 100, entries * 4 / 5);
    }

    @Test
    void shouldLoadAQuotaOfTheFirstFormat() {
        store.put(
                Table.CLUSTER, ByteString.copyFromUtf8("cairn/quota/a"), ByteString.fromHex("0a01611001180220032804"));
        store.applied(1, 1);
        store.close();
        store = MvccStore.open(options);

        assertThat(store.quotas().list().get(0).getQuota())
                .isEqualTo(PrefixQuota.newBuilder()
                        .setPrefix(ByteString.copyFromUtf8("a"))
                        .setMaxKeys(1)
                        .setMaxBytes(2)
                        .setSoftKeys(3)
                        .setSoftBytes(4)
                        .build());
    }

    private ByteString key(int lengthMin) {
        byte[] key = new byte[lengthMin + random.nextInt(3)];
        for (int i = 0; i < key.length; i++) {
            key[i] = LETTERS[random.nextInt(LETTERS.length)];
        }
        return ByteString.copyFrom(key);
    }

    private void setQuota() throws KvException {
        PrefixQuota quota = PrefixQuota.newBuilder()
                .setPrefix(key(0))
                .setMaxKeys(random.nextInt(2) * random.nextInt(8))
                .setMaxBytes(random.nextInt(2) * random.nextInt(40_000))
                .setMaxHistoryBytes(random.nextInt(2) * random.nextInt(300_000))
                .build();
        QuotaUsage set = store.setQuota(random.nextBoolean() ? quota : QuotaRules.withMargin(quota));
        quotas.put(
                quota.getPrefix(),
                quota.toBuilder()
                        .setMarginBytes(set.getQuota().getMarginBytes())
                        .build());
        quotas.values().removeIf(QuotaRules::isDeletion);
    }

    private void compact() throws KvException {
        long revision = store.currentRevision() - random.nextInt(10);
        if (revision > Math.max(0, store.compactedRevision())) {
            store.scheduleCompaction(revision, null);
        }
    }

    private void write() {
        NavigableMap<ByteString, Integer> after = new TreeMap<>(live);
        List<Change> txnChanges = new ArrayList<>();
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        long revision = store.currentRevision() + 1;
        for (int i = random.nextInt(4); i >= 0; i--) {
            ByteString key = key(1);
            if (random.nextInt(4) > 0) {
                int bytes = VALUE_BYTES[random.nextInt(VALUE_BYTES.length)];
                txn.addSuccessBuilder()
                        .getRequestPutBuilder()
                        .setKey(key)
                        .setValue(ByteString.copyFrom(new byte[bytes]));
                Integer before = after.put(key, bytes);
                txnChanges.add(new Change(revision, key, false, before == null ? 0 : key.size() + before));
            } else {
                txn.addSuccessBuilder()
                        .getRequestDeleteRangeBuilder()
                        .setKey(key)
                        .setRangeEnd(KeyRange.ofPrefix(key).rangeEnd());
                under(after, key).forEach((each, bytes) -> {
                    after.remove(each);
                    txnChanges.add(new Change(revision, each, true, 2L * each.size() + bytes));
                });
            }
        }
        boolean permitted = quotas.values().stream().allMatch(quota -> keeps(quota, after, txnChanges));
        assertThat(execute(txn.build())).as("seed %s", seed).isEqualTo(permitted);
        if (permitted) {
            live = after;
            changes.addAll(txnChanges);
        } else {
            refusals++;
        }
    }

    private boolean execute(TxnRequest txn) {
        try {
            if (txn.getSuccessCount() == 1 && txn.getSuccess(0).hasRequestPut()) {
                store.put(txn.getSuccess(0).getRequestPut());
            } else {
                store.txn(txn);
            }
            return true;
        } catch (KvException e) {
            assertThat(e).hasMessageContaining("exceeded: the limit is");
            return false;
        }
    }

    private boolean keeps(PrefixQuota quota, NavigableMap<ByteString, Integer> all, List<Change> txnChanges) {
        Map<ByteString, Integer> before = under(live, quota.getPrefix());
        Map<ByteString, Integer> after = under(all, quota.getPrefix());
        boolean puts = txnChanges.stream()
                .anyMatch(change -> !change.deleted() && change.key().startsWith(quota.getPrefix()));
        boolean withinMargin = quota.getMarginBytes() > 0
                && before.keySet().containsAll(after.keySet())
                && 16 * (bytes(after) - bytes(before)) <= quota.getMaxBytes() + quota.getMarginBytes() - bytes(before);
        return (quota.getMaxKeys() == 0 || after.size() <= Math.max(before.size(), quota.getMaxKeys()))
                && (quota.getMaxBytes() == 0
                        || bytes(after) <= Math.max(bytes(before), quota.getMaxBytes())
                        || withinMargin)
                && (quota.getMaxHistoryBytes() == 0
                        || !puts
                        || history(quota.getPrefix()) < quota.getMaxHistoryBytes());
    }

    private long history(ByteString prefix) {
        return changes.stream()
                .filter(change -> change.revision() > store.compactedRevision()
                        && change.key().startsWith(prefix))
                .mapToLong(Change::historyBytes)
                .sum();
    }

    private static Map<ByteString, Integer> under(NavigableMap<ByteString, Integer> all, ByteString prefix) {
        Map<ByteString, Integer> some = new TreeMap<>(all);
        some.keySet().removeIf(key -> !key.startsWith(prefix));
        return some;
    }

    private static long bytes(Map<ByteString, Integer> pairs) {
        return pairs.entrySet().stream()
                .mapToLong(pair -> pair.getKey().size() + pair.getValue())
                .sum();
    }

    private void checkQuotas() {
        List<QuotaUsage> expected = quotas.values().stream()
                .sorted(Comparator.comparing(PrefixQuota::getPrefix, KeyRange.KEY_ORDER))
                .map(quota -> QuotaUsage.newBuilder()
                        .setQuota(quota)
                        .setKeys(under(live, quota.getPrefix()).size())
                        .setBytes(bytes(under(live, quota.getPrefix()))))
                .map(usage -> usage.getQuota().getMaxHistoryBytes() == 0
                        ? usage.build()
                        : usage.setHistoryBytes(history(usage.getQuota().getPrefix()))
                                .build())
                .toList();
        assertThat(store.quotas().list()).as("seed %s", seed).isEqualTo(expected);
    }

    private void checkHistory(ByteString key) throws KvException {
        Deque<Long> expected = new ArrayDeque<>();
        for (Change change : changes) {
            boolean compacted = change.revision() <= store.compactedRevision();
            if (change.key().equals(key) && compacted) {
                expected.clear();
            }
            if (change.key().equals(key) && !(compacted && change.deleted())) {
                expected.addFirst(change.revision());
            }
        }
        assertThat(store.<List<KeyReader.VersionSummary>>readKeys(reader -> reader.versions(key, Integer.MAX_VALUE)))
                .as("seed %s", seed)
                .extracting(KeyReader.VersionSummary::revision)
                .containsExactlyElementsOf(expected);
    }

    private void checkKeys(ByteString prefix) throws KvException {
        Map<ByteString, Integer> found = store.readKeys(reader -> {
            Map<ByteString, Integer> valueBytes = new LinkedHashMap<>();
            try (KeyReader.Cursor cursor = reader.keys(KeyRange.ofPrefix(prefix))) {
                while (cursor.next()) {
                    valueBytes.put(cursor.key(), cursor.valueBytes());
                }
            }
            return valueBytes;
        });
        assertThat(found).as("seed %s", seed).containsExactlyEntriesOf(under(live, prefix));
    }

    private void checkSpace(ByteString prefix) throws KvException {
        long[] counted = new long[2];
        store.scanSpace(KeyRange.ofPrefix(prefix), new SpaceScan.Visitor() {
            @Override
            public void live(ByteString key, long bytes, boolean leased) {
                counted[0] += bytes;
            }

            @Override
            public void history(ByteString key, long revision, long bytes) {
                counted[1] += bytes;
            }
        });
        assertThat(counted).as("seed %s", seed).containsExactly(bytes(under(live, prefix)), history(prefix));
    }
}
