package dev.cairn.lease;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.LeasedKey;
import dev.cairn.mvcc.MemoryTables;
import dev.cairn.testing.Seed;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class LessorThreadsTest {
    private static final int SCANS = 500_000;
    private static final int RENEWALS = 50_000;

    /**
     * Goal: a lease lives for its TTL after each answered renewal, and a lease that is not renewed is offered, however
     * the threads interleave. Method: renewing threads run against the expiry duty, grants, revocations and promotions.
     * All use one clock, which only the duty's thread advances. Each answered renewal records the time until which the
     * lease must live.
     */
    @Test
    void shouldNotOfferLeaseWithinTtlOfAnsweredRenewal() throws Exception {
        long seed = Seed.choose();
        int leases = 64;
        long ttl = 4;
        AtomicLong clock = new AtomicLong(Long.MAX_VALUE - SECONDS.toNanos(100));
        // Times are relative to the clock's start, so that they can be compared.
        long start = clock.get();
        AtomicLongArray livesUntil = new AtomicLongArray(leases + 1);
        AtomicLong offered = new AtomicLong();
        AtomicLong renewed = new AtomicLong();
        List<String> broken = new ArrayList<>();
        ExpirySink sink = new ExpirySink() {
            @Override
            public boolean revoke(long lease) {
                offered.incrementAndGet();
                if (clock.get() - start < livesUntil.get((int) lease)) {
                    broken.add("lease " + lease + " offered too early");
                }
                return true;
            }

            @Override
            public boolean checkpoint(long lease, long remainingTtlSeconds) {
                throw new AssertionError("checkpoints are off");
            }
        };
        Lessor lessor = new Lessor(new MemoryTables(), new LessorOptions(1, 0), sink, start);
        for (int i = 1; i <= leases; i++) {
            lessor.grant(i, ttl, start);
        }
        lessor.promote(start, 0);
        AtomicBoolean stop = new AtomicBoolean();
        ExecutorService threads = Executors.newFixedThreadPool(4);
        try {
            List<Future<?>> running = new ArrayList<>();
            for (int t = 0; t < 2; t++) {
                // Each thread renews its own leases: a late renewal with an old time would undo a newer one.
                int odd = t;
                running.add(threads.submit(() -> {
                    Random random = new Random(seed + odd);
                    while (!stop.get()) {
                        int id = 2 * random.nextInt(1, leases / 2 + 1) - odd;
                        long now = clock.get();
                        if (lessor.renew(id, now).state() == Renewal.State.RENEWED) {
                            livesUntil.accumulateAndGet(id, now - start + SECONDS.toNanos(ttl), Math::max);
                            renewed.incrementAndGet();
                        }
                        lessor.leases();
                        lessor.attachedKeys(id);
                    }
                }));
            }
            running.add(threads.submit(() -> {
                Random random = new Random(seed + 2);
                long round = 0;
                while (!stop.get()) {
                    long id = random.nextLong(leases + 1, leases + 40);
                    if (lessor.exists(id)) {
                        lessor.revoke(id);
                    } else {
                        // The TTL is so long that the lease never expires, so the sink never sees its id.
                        lessor.grant(id, Lessor.MAX_TTL_SECONDS, clock.get());
                        lessor.attach(id, LeasedKey.of(ByteString.copyFromUtf8("key " + round++)));
                        lessor.attach(id, LeasedKey.of(ByteString.copyFromUtf8("key " + round++)));
                    }
                }
                return null;
            }));
            Random promotions = new Random(seed + 3);
            // Until all threads have done enough, however they are scheduled. A thread that ends has failed.
            for (long scan = 0;
                    (scan < SCANS || renewed.get() < RENEWALS)
                            && running.stream().noneMatch(Future::isDone);
                    scan++) {
                lessor.doWork(clock.addAndGet(MILLISECONDS.toNanos(50)));
                if (promotions.nextInt(200) == 0) {
                    // Makes expired leases valid again.
                    lessor.promote(clock.get(), SECONDS.toNanos(1));
                }
            }
            stop.set(true);
            for (Future<?> each : running) {
                each.get(10, SECONDS);
            }
            assertThat(broken).as(Seed.replay(seed)).isEmpty();
            // No lease is renewed from here on, so all expire.
            lessor.promote(clock.get(), 0);
            long before = offered.get();
            long end = clock.get() + SECONDS.toNanos(ttl + 2);
            while (clock.get() - end < 0) {
                lessor.doWork(clock.addAndGet(MILLISECONDS.toNanos(500)));
            }
            assertThat(offered.get() - before).isEqualTo(leases);
        } finally {
            stop.set(true);
            threads.shutdownNow();
        }
    }
}
