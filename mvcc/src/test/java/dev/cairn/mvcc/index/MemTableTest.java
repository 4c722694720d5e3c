package dev.cairn.mvcc.index;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.testing.Seed;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Goal: a transaction sees exactly the changes up to its number, in key order, while others are written. */
class MemTableTest {
    private static final int KEYS = 3000;
    private static final int TRANSACTIONS = 200;

    /** Stands for a deletion in the expected content. */
    private static final String DELETED = "";

    private final Random random = new Random(Seed.choose());
    private final MemTable table = new MemTable(random.nextInt(1 << 20));

    @Test
    void shouldIsolateTransactions() {
        fillAndCompare();
        table.clear();
        assertThat(table.entries()).isZero();
        fillAndCompare();
    }

    private void fillAndCompare() {
        List<NavigableMap<byte[], String>> expected = new ArrayList<>();
        expected.add(new TreeMap<>(Arrays::compareUnsigned));
        for (int transaction = 1; transaction <= TRANSACTIONS; transaction++) {
            NavigableMap<byte[], String> next = new TreeMap<>(expected.get(transaction - 1));
            boolean rollsBack = random.nextInt(4) == 0;
            table.begin();
            for (int i = random.nextInt(200); i > 0; i--) {
                byte[] key = key();
                if (random.nextInt(5) == 0) {
                    table.delete(key, transaction);
                    next.put(key, DELETED);
                } else {
                    String value = "value " + random.nextInt();
                    put(key, value, transaction);
                    next.put(key, value);
                }
            }
            if (rollsBack) {
                table.rollBack();
            }
            expected.add(rollsBack ? expected.get(transaction - 1) : next);
        }
        for (int transaction = 0; transaction <= TRANSACTIONS; transaction += 7) {
            assertContent(transaction, expected.get(transaction));
        }
    }

    private void put(byte[] key, String value, int transaction) {
        byte[] bytes = value.getBytes(StandardCharsets.US_ASCII);
        table.put(key, bytes.length, transaction).put(bytes);
    }

    private byte[] key() {
        byte[] key = new byte[1 + random.nextInt(random.nextInt(10) == 0 ? 479 : 3)];
        for (int i = 0; i < key.length; i++) {
            key[i] = (byte) (random.nextInt(4) * 85);
        }
        return key;
    }

    private void assertContent(int transaction, NavigableMap<byte[], String> expected) {
        MemTable.Cursor cursor = table.cursor(transaction);
        for (Map.Entry<byte[], String> pair : expected.entrySet()) {
            assertThat(cursor.next()).isTrue();
            assertThat(cursor.key()).isEqualTo(ByteBuffer.wrap(pair.getKey()));
            assertThat(text(cursor.value())).isEqualTo(pair.getValue());
            assertThat(text(table.get(pair.getKey(), transaction))).isEqualTo(pair.getValue());
        }
        assertThat(cursor.next()).isFalse();
        for (int i = 0; i < 100; i++) {
            byte[] key = key();
            assertThat(text(table.get(key, transaction))).isEqualTo(expected.get(key));
            Map.Entry<byte[], String> ceiling = expected.ceilingEntry(key);
            assertThat(cursor.seek(key)).isEqualTo(ceiling != null);
            if (ceiling != null) {
                assertThat(cursor.key()).isEqualTo(ByteBuffer.wrap(ceiling.getKey()));
            }
        }
    }

    private static @Nullable String text(@Nullable ByteBuffer value) {
        return value == null
                ? null
                : StandardCharsets.US_ASCII.decode(value.duplicate()).toString();
    }

    /** Each transaction sets all keys it touches to its number, and publishes it with a volatile write. */
    private volatile int published;

    @Test
    void shouldServeReadersWhileItIsWritten() throws Exception {
        ExecutorService threads = Executors.newSingleThreadExecutor();
        try {
            Future<Integer> reader = threads.submit(() -> {
                int reads = 0;
                while (published < TRANSACTIONS) {
                    int transaction = published;
                    MemTable.Cursor cursor = table.cursor(transaction);
                    int last = -1;
                    int found = 0;
                    while (cursor.next()) {
                        int key = cursor.key().getInt(0);
                        assertThat(key).isGreaterThan(last);
                        assertThat(cursor.value().getInt(0)).isBetween(1, transaction);
                        last = key;
                        found++;
                    }
                    assertThat(found).isEqualTo(Math.min(KEYS, transaction * KEYS / 50));
                    reads++;
                }
                return reads;
            });
            for (int transaction = 1; transaction <= TRANSACTIONS; transaction++) {
                table.begin();
                for (int i = 0; i < KEYS / 50; i++) {
                    // Visits all keys, out of order, once in 50 transactions.
                    int key = (int) (((long) transaction * (KEYS / 50) + i) * 1009 % KEYS);
                    byte[] encoded =
                            ByteBuffer.allocate(Integer.BYTES).putInt(key).array();
                    table.put(encoded, Integer.BYTES, transaction).putInt(transaction);
                }
                published = transaction;
            }
            assertThat(reader.get()).isNotNegative();
        } finally {
            threads.shutdownNow();
        }
    }
}
