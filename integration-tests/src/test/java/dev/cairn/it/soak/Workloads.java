package dev.cairn.it.soak;

import static dev.cairn.testing.history.Messages.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import dev.cairn.proto.cairnpb.AdminGrpc;
import dev.cairn.proto.cairnpb.PrefixQuota;
import dev.cairn.proto.etcdserverpb.CompactionRequest;
import dev.cairn.proto.etcdserverpb.DefragmentRequest;
import dev.cairn.proto.etcdserverpb.LeaseLeasesRequest;
import dev.cairn.proto.etcdserverpb.SnapshotRequest;
import dev.cairn.proto.mvccpb.KeyValue;
import dev.cairn.proto.v3lockpb.LockGrpc;
import dev.cairn.proto.v3lockpb.LockRequest;
import dev.cairn.proto.v3lockpb.UnlockRequest;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/** The kinds of work that run at the same time. Each step is run by one thread; the state is thread-safe. */
final class Workloads {
    static final String HOT = "/hot/";

    /** Each of these keys has a watcher and is written once in a round at most, so no later event hides a late one. */
    static final List<String> RARE_KEYS =
            IntStream.range(1000, 3000).mapToObj(key -> "/rare/" + key).toList();

    private static final String BULK = "/bulk/events/default/some-deployment-7d9c5b6f4d-";
    private static final String LEASED = "/leased/";
    private static final String RENEWED = "/renewed";
    private static final String LOCK = "/lock";
    private static final String LIMITED = "/limited/";

    /** So many deletions are flushed in parts. */
    private static final int BULK_KEYS = 24_000;

    private static final int TXN_KEYS = 125;
    private static final int QUOTA_KEYS = 10;
    private static final long SHORT_LEASE_SECONDS = 2;
    private static final long LONG_LEASE_SECONDS = 600;
    private static final long RENEWED_LEASE = 1;
    private static final long RENEWED_LEASE_SECONDS = 120;
    private static final int SHA_256_BYTES = 32;

    /**
     * @param thinkMillisMax the longest pause between two steps
     * @param step may fail like a call
     */
    record Workload(String name, int threads, int thinkMillisMax, Consumer<SoakClient> step) {}

    private final AtomicLong lastLease = new AtomicLong(RENEWED_LEASE);
    private final Set<Long> shortLeases = ConcurrentHashMap.newKeySet();
    private final AtomicInteger nextRareKey = new AtomicInteger();
    private volatile long compactable;

    /** Set from the end of the filling until the deletion has returned. */
    private volatile boolean deletingBulk;

    /** Whether the quota has been off in this round. */
    private volatile boolean lackedQuota;

    List<Workload> all() {
        return List.of(
                new Workload("guarded", 4, 60, this::updateGuarded),
                new Workload("rare", 4, 10, this::writeRareKey),
                new Workload("large", 1, 1500, this::putLargeValue),
                new Workload("list", 2, 1000, this::list),
                new Workload("expiry", 1, 300, this::leaveLease),
                new Workload("renewal", 1, 1000, this::renewLease),
                new Workload("lock", 3, 100, this::takeLock),
                new Workload("quota", 1, 200, this::pressQuota),
                new Workload("compact", 1, 5000, this::compact),
                new Workload("defragment", 4, 50, this::defragment),
                new Workload("snapshot", 1, 200, this::snapshot));
    }

    void prepare(SoakClient client) {
        setQuota(client, QUOTA_KEYS);
        for (String user : List.of("root", SoakCluster.USER)) {
            client.any().addUser(user, "secret");
            client.any().grantRole(user, "root");
        }
        client.grant(RENEWED_LEASE, RENEWED_LEASE_SECONDS);
        client.put(RENEWED, 16, RENEWED_LEASE);
    }

    /** @param keysMax 0 deletes the quota */
    private static void setQuota(SoakClient client, int keysMax) {
        PrefixQuota quota = PrefixQuota.newBuilder()
                .setPrefix(bytes(LIMITED))
                .setMaxKeys(keysMax)
                .build();
        client.insist("the quota", () -> {
            try {
                var _ = client.any().stub(AdminGrpc::newBlockingStub).quotaSet(quota);
            } catch (StatusRuntimeException e) {
                if (e.getStatus().getCode() != Status.Code.NOT_FOUND) {
                    throw e;
                }
            }
        });
    }

    void withoutQuota(SoakClient client, Runnable work) {
        lackedQuota = true;
        setQuota(client, 0);
        work.run();
        setQuota(client, QUOTA_KEYS);
        client.insist("the deletion", () -> client.delete(LIMITED));
    }

    /** @param checked the revision up to which all watchers have all events */
    void beginRound(long checked) {
        compactable = checked;
        lackedQuota = false;
        nextRareKey.set(0);
    }

    /** Whether all leases that are not renewed have ended, with their keys. */
    boolean haveLeasesEnded(SoakClient client) {
        return client.any().leases().leaseLeases(LeaseLeasesRequest.getDefaultInstance()).getLeasesList().stream()
                        .noneMatch(lease -> shortLeases.contains(lease.getID()))
                && client.list(client.any(), LEASED, 1).getCount() == 0;
    }

    void checkRound(KeyVersions history, long after, long upTo) {
        shortLeases.clear();
        assertThat(history.at(RENEWED, upTo)).as("the key of the renewed lease").isNotNull();
        for (KeyVersions.Version change : history.changes(LIMITED, lackedQuota ? upTo : after, upTo)) {
            assertThat(history.list(LIMITED, change.revision()))
                    .as("keys under a quota")
                    .hasSizeLessThanOrEqualTo(QUOTA_KEYS);
        }
        assertThat(history.changes(HOT, after, upTo).stream().map(change -> change.key() + change.value()))
                .as("each write is applied once")
                .doesNotHaveDuplicates();
    }

    private void updateGuarded(SoakClient client) {
        String key = HOT + client.random.nextInt(6);
        List<KeyValue> found = client.list(client.any(), key, 0).getKvsList();
        client.putIfUnchanged(List.of(key), found.isEmpty() ? 0 : found.get(0).getModRevision(), 2000, 0);
    }

    private void writeRareKey(SoakClient client) {
        int next = nextRareKey.getAndIncrement();
        if (next < RARE_KEYS.size()) {
            client.put(RARE_KEYS.get(next), 100, 0);
        }
    }

    private void putLargeValue(SoakClient client) {
        client.put("/large/" + client.random.nextInt(10, 40), client.random.nextInt(100_000, 1_400_000), 0);
    }

    void fillAndDelete(SoakClient client) {
        long lease = client.random.nextBoolean() ? lastLease.incrementAndGet() : 0;
        try {
            if (lease != 0) {
                client.attempt(() -> client.grant(lease, LONG_LEASE_SECONDS));
            }
            for (int first = 0; first < BULK_KEYS; first += TXN_KEYS) {
                List<String> keys = IntStream.range(first, first + TXN_KEYS)
                        .mapToObj(key -> BULK + key)
                        .toList();
                client.attempt(() -> client.putIfUnchanged(keys, 0, 8, lease));
            }
            deletingBulk = true;
            client.attempt(() -> client.list(client.any(), BULK, 0));
            client.awaitCopy();
        } finally {
            deleteBulk(client, lease);
        }
    }

    private void deleteBulk(SoakClient client, long lease) {
        try {
            if (lease != 0) {
                client.revoke(lease);
            }
            client.insist("the deletion", () -> client.delete(BULK));
        } finally {
            deletingBulk = false;
        }
    }

    private void list(SoakClient client) {
        List<String> prefixes = List.of(BULK, "/rare/", "/large/1", HOT, "/");
        String prefix = prefixes.get(client.random.nextInt(prefixes.size()));
        client.list(client.any(), prefix, prefix.equals("/") ? 5 : 500);
    }

    private void leaveLease(SoakClient client) {
        long lease = grantShortLease(client);
        client.put(LEASED + lease, 16, lease);
    }

    /** The lease must have ended when the round is checked. */
    long grantShortLease(SoakClient client) {
        long lease = lastLease.incrementAndGet();
        shortLeases.add(lease);
        client.grant(lease, SHORT_LEASE_SECONDS);
        return lease;
    }

    private void renewLease(SoakClient client) {
        assertThat(client.renew(RENEWED_LEASE)).as("the renewed lease").isEqualTo(RENEWED_LEASE_SECONDS);
    }

    /** A lock that is released and gets no new holder leaves a call without an answer. */
    private void takeLock(SoakClient client) {
        long lease = lastLease.incrementAndGet();
        try {
            client.grant(lease, LONG_LEASE_SECONDS);
            ByteString key = client.any()
                    .stub(LockGrpc::newBlockingStub)
                    .lock(LockRequest.newBuilder()
                            .setName(bytes(LOCK))
                            .setLease(lease)
                            .build())
                    .getKey();
            assertThat(client.list(client.any(), LOCK + "/", 0).getKvsList().stream()
                            .min(Comparator.comparingLong(KeyValue::getCreateRevision))
                            .map(KeyValue::getKey))
                    .as("the holder of the lock")
                    .contains(key);
            var ignored = client.any()
                    .stub(LockGrpc::newBlockingStub)
                    .unlock(UnlockRequest.newBuilder().setKey(key).build());
        } finally {
            client.revoke(lease);
        }
    }

    private void pressQuota(SoakClient client) {
        String key = LIMITED + client.random.nextInt(10, 10 + 2 * QUOTA_KEYS);
        if (client.random.nextInt(4) == 0) {
            client.delete(key);
        } else {
            client.put(key, 16, 0);
        }
    }

    private void compact(SoakClient client) {
        long revision = compactable;
        if (revision > 1 && client.random.nextBoolean()) {
            compactable = 0;
            var ignored = client.any()
                    .kv()
                    .compact(CompactionRequest.newBuilder()
                            .setRevision(revision)
                            .setPhysical(client.random.nextBoolean())
                            .build());
        }
    }

    /** Now and then, and all the time around a large deletion. */
    private void defragment(SoakClient client) {
        if (deletingBulk || client.random.nextInt(500) == 0) {
            var ignored = client.any().maintenance().defragment(DefragmentRequest.getDefaultInstance());
        }
    }

    private void snapshot(SoakClient client) {
        if (client.random.nextInt(150) != 0) {
            return;
        }
        List<ByteString> pieces = new ArrayList<>();
        client.any()
                .maintenance()
                .snapshot(SnapshotRequest.getDefaultInstance())
                .forEachRemaining(response -> pieces.add(response.getBlob()));
        ByteString file = ByteString.copyFrom(pieces);
        int end = file.size() - SHA_256_BYTES;
        Hasher digest = Hashing.sha256().newHasher();
        file.substring(0, end).asReadOnlyByteBufferList().forEach(digest::putBytes);
        assertThat(file.substring(end).toByteArray())
                .as("the digest of a snapshot")
                .isEqualTo(digest.hash().asBytes());
    }
}
