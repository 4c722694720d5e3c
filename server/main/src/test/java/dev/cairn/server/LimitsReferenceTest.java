package dev.cairn.server;

import com.google.protobuf.ByteString;
import dev.cairn.fixtures.ReferencePage;
import dev.cairn.lease.ExpirySink;
import dev.cairn.lease.Lessor;
import dev.cairn.lease.LessorOptions;
import dev.cairn.memory.MemoryAccount;
import dev.cairn.memory.MemoryCap;
import dev.cairn.memory.MemoryPlan;
import dev.cairn.memory.MemoryUse;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.serving.PortMemory;
import dev.cairn.watch.WatchStream;
import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.util.List;
import java.util.Locale;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The manual's table of what fits into a member follows from the memory plan. */
class LimitsReferenceTest {
    private static final int MIB = 1 << 20;
    private static final int KEY_BYTES = 64;

    /** The heaps that {@code bin/etcd} chooses, in MiB. */
    private static final List<Integer> HEAPS = List.of(96, 224, 384, 1024);

    @Test
    void shouldSayWhatFits() throws Exception {
        long leaseBytes = bytesOfLeaseWithKey();
        Stream<List<String>> rows = Stream.of(
                Stream.concat(Stream.of("heap, MiB"), HEAPS.stream().map(LimitsReferenceTest::text))
                        .toList(),
                // Idle connections leave a quarter of their account to streams.
                alone("idle connections", MemoryUse.CONNECTIONS, PortMemory.CONNECTION_BYTES * 4 / 3),
                row("watchers, each of one key", plan -> {
                    MemoryAccount watchers = plan.account(MemoryUse.WATCHERS);
                    return (watchers.limit() - watchers.reserve() / 2) / (WatchStream.WATCHER_BYTES + KEY_BYTES);
                }),
                alone("leases, each with one key", MemoryUse.LEASES, leaseBytes),
                alone("users, roles and permissions, MiB", MemoryUse.USERS, MIB),
                alone("requests in flight, MiB", MemoryUse.REQUESTS, MIB),
                alone("responses in flight, MiB", MemoryUse.RESPONSES, MIB),
                row("highest `--max-request-bytes`, MiB", plan -> MemoryCap.REQUEST.of(plan.heapBytes()) / MIB));
        List<String> titles = List.of("memory of the member", "256 MiB", "512 MiB", "1 GiB", "4 GiB");
        new ReferencePage("limits.md").verify("what fits", ReferencePage.table(titles, rows));
    }

    private static long bytesOfLeaseWithKey() throws Exception {
        try (MvccStore store = MvccStore.open(StoreOptions.of(new MemoryBackend.Disk()))) {
            Lessor lessor = new Lessor(store, new LessorOptions(1, 0), ExpirySink.NONE, 0);
            store.setLeases(lessor);
            lessor.grant(1, 60, 0);
            store.put(PutRequest.newBuilder()
                    .setKey(ByteString.copyFrom(new byte[KEY_BYTES]))
                    .setLease(1)
                    .build());
            store.applied(1, 1);
            return lessor.heapBytes();
        }
    }

    private static List<String> alone(String title, MemoryUse use, long bytesEach) {
        return row(title, plan -> plan.account(use).limit() / bytesEach);
    }

    private static List<String> row(String title, ToLongFunction<MemoryPlan> figure) {
        MathContext twoDigits = new MathContext(2, RoundingMode.DOWN);
        // The JVM reports its heap without one survivor space, which is at most a thirtieth.
        Stream<String> cells = HEAPS.stream()
                .map(heap -> MemoryPlan.ofHeap((long) heap * MIB / 30 * 29))
                .map(plan -> text(new BigDecimal(figure.applyAsLong(plan), twoDigits).longValue()));
        return Stream.concat(Stream.of(title), cells).toList();
    }

    private static String text(long number) {
        return String.format(Locale.ROOT, "%,d", number);
    }
}
