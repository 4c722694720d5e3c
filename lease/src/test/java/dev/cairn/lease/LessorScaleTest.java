package dev.cairn.lease;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.Table;
import dev.cairn.mvcc.Tables;
import java.util.List;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class LessorScaleTest {
    private static final int MILLION = 1_000_000;

    /** Accepts every write and stores nothing, so that only the lessor's own memory is measured. */
    private static final class NoTables implements Tables {
        @Override
        public @Nullable ByteString get(Table table, ByteString key) {
            return null;
        }

        @Override
        public void put(Table table, ByteString key, ByteString value) {}

        @Override
        public void delete(Table table, ByteString key) {}

        @Override
        public void forEach(Table table, BiConsumer<ByteString, ByteString> consumer) {}
    }

    /**
     * Goal: a million leases use little memory, stay while they are renewed, and after a promotion expire at a bounded
     * rate, each once and none early. The clock is virtual, so nothing depends on the machine's speed.
     */
    @Test
    void shouldKeepAndExpireAMillionLeases() throws LeaseException {
        RecordingSink sink = new RecordingSink();
        Lessor lessor = new Lessor(new NoTables(), new LessorOptions(2, 0), sink, 0);
        long before = usedBytes();
        lessor.promote(0, 0);
        for (long id = 1; id <= MILLION; id++) {
            lessor.grant(id, ttlSeconds(id), 0);
        }
        assertThat(usedBytes() - before).isLessThan(180L * MILLION);

        // Each lease is renewed every 20 s, until most of the first TTLs have ended.
        long renewed = 0;
        for (int scan = 40; scan < 200; scan++) {
            long now = MILLISECONDS.toNanos(500L * scan);
            for (long id = 1L + scan % 40; id <= MILLION; id += 40) {
                renewed += lessor.renew(id, now).state() == Renewal.State.RENEWED ? 1 : 0;
            }
            assertThat(lessor.doWork(now)).isZero();
        }
        assertThat(renewed).isEqualTo(4L * MILLION);

        long promoted = SECONDS.toNanos(100);
        lessor.promote(promoted, 0);
        long seconds = 0;
        while (lessor.size() > 0) {
            seconds++;
            assertThat(seconds)
                    .as("%d leases are left", lessor.size())
                    .isLessThan(65 + MILLION / Lessor.SPREAD_PER_SECOND);
            lessor.doWork(promoted + SECONDS.toNanos(seconds));
            List<Long> expired = sink.takeRevocations();
            assertThat(expired.size()).isLessThan(2 * Lessor.SPREAD_PER_SECOND);
            assertThat(expired.stream()
                            .mapToLong(LessorScaleTest::ttlSeconds)
                            .max()
                            .orElse(0))
                    .isLessThanOrEqualTo(seconds);
            for (long id : expired) {
                // Fails for a lease that was offered twice.
                lessor.revoke(id);
            }
        }
        assertThat(seconds).isGreaterThan(60 + MILLION / Lessor.SPREAD_PER_SECOND - 2);
    }

    private static long ttlSeconds(long lease) {
        return 60 + lease % 60;
    }

    /** The live heap: the lowest of several readings, each after a collection. */
    private static long usedBytes() {
        long least = Long.MAX_VALUE;
        for (int i = 0; i < 3; i++) {
            System.gc();
            Runtime runtime = Runtime.getRuntime();
            least = Math.min(least, runtime.totalMemory() - runtime.freeMemory());
        }
        return least;
    }
}
