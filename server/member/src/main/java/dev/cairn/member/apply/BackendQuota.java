package dev.cairn.member.apply;

import dev.cairn.mvcc.store.StoreWrites;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.proto.etcdserverpb.InternalRaftRequestOrBuilder;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RequestOp;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * The size limit of the store. Sizes count the pages in use, so freed space is available at once. Thread-safe.
 *
 * <p>History that is compacted but not yet removed must not raise the alarm, and its size is unknown. So during a
 * removal the store may exceed the limit a little, and beyond that a write waits for the removal to make room.
 *
 * <p>The quota of a replica refuses no write, and so raises no alarm. The replica stops instead, if the voters go on.
 */
public final class BackendQuota {
    /** etcd's default limit. */
    public static final long DEFAULT_BYTES = 2L << 30;

    /** The estimated overhead of a put, and the size of a lease, as in etcd. */
    private static final long PUT_OVERHEAD_BYTES = 256;

    private static final long LEASE_BYTES = 64;

    /** The limit divided by this is the excess during a removal. It is half of what {@code FileLimit} tolerates. */
    private static final int EXCESS_SHARE = 16;

    /** The limit divided by this covers the difference between the sizes of two stores with the same data. */
    private static final int DIFFERENCE_SHARE = 8;

    private final long limitBytes;

    /** Three quarters of the largest file size. Data and overhead together must stay below it. */
    private final long usableFileBytes;

    private final LongSupplier bytesInUse;
    private final LongSupplier overheadBytes;
    private final BooleanSupplier compacting;
    private final Predicate<LongSupplier> reclaim;
    private final AtomicBoolean exceeded = new AtomicBoolean();
    private final AtomicBoolean tolerated = new AtomicBoolean();
    private volatile BooleanSupplier isReplica = () -> false;
    private volatile boolean fileTooLarge;

    /** @param flagBytes the value of the flag: 0 for the default, negative for no limit */
    public BackendQuota(long flagBytes, StoreWrites store) {
        this(
                flagBytes,
                store::chargedBytes,
                store::overheadBytes,
                store.backendStats().mapBytes(),
                store::isCompacting,
                store::reclaim);
    }

    /** A quota on a size of which nothing can be reclaimed. */
    public BackendQuota(long flagBytes, LongSupplier bytesInUse) {
        this(flagBytes, bytesInUse, () -> 0, Long.MAX_VALUE, () -> false, missingBytes -> false);
    }

    /**
     * @param flagBytes the value of the flag: 0 for the default, negative for no limit
     * @param overheadBytes what takes room in the file but does not count against the limit
     * @param fileBytesMax the largest size of the store's file, with or without a quota. A quarter of it is reserved
     *     for free pages that readers still hold, and for the deletions that free space.
     */
    BackendQuota(
            long flagBytes,
            LongSupplier bytesInUse,
            LongSupplier overheadBytes,
            long fileBytesMax,
            BooleanSupplier compacting,
            Predicate<LongSupplier> reclaim) {
        this.limitBytes = flagBytes == 0 ? DEFAULT_BYTES : flagBytes;
        this.usableFileBytes = fileBytesMax - fileBytesMax / 4;
        this.bytesInUse = bytesInUse;
        this.overheadBytes = overheadBytes;
        this.compacting = compacting;
        this.reclaim = reclaim;
    }

    /** Sets the source of the member's role. Call before the first write. */
    public void setRoleSource(BooleanSupplier isReplica) {
        this.isReplica = isReplica;
    }

    /** The limit as the Status call reports it; negative when there is none. */
    public long limitBytes() {
        return limitBytes;
    }

    /** The size at which writes are refused. It exists even without a quota. */
    long fullBytes() {
        return Math.min(limitBytes < 0 ? Long.MAX_VALUE : limitBytes, usableFileBytes - overheadBytes.getAsLong());
    }

    /** The current size that counts against the limit. */
    public long bytesInUse() {
        return bytesInUse.getAsLong();
    }

    /** Whether the store has room for the data that the request may write, or may get it from a running compaction. */
    public boolean hasRoomFor(InternalRaftRequestOrBuilder request) {
        long cost = cost(request);
        if (cost == 0 || fits(cost) || isReplica.getAsBoolean()) {
            return true;
        }
        // The second look at the size is for a compaction that has ended since the first.
        return noteRoom((!fileTooLarge && cost < fullBytes() && compacting.getAsBoolean()) || fits(cost));
    }

    /** Returns whether the request has room, after freeing some if it had none. Apply loop, between two entries. */
    boolean makeRoomFor(InternalRaftRequest request) {
        long cost = cost(request);
        if (cost == 0 || fits(cost)) {
            return true;
        }
        boolean room = !fileTooLarge && (missingBytes(cost) <= 0 || reclaim.test(() -> missingBytes(cost)));
        if (!room && isReplica.getAsBoolean()) {
            tolerated.set(true);
            return true;
        }
        return noteRoom(room);
    }

    private boolean fits(long cost) {
        return !fileTooLarge && bytesInUse() < fullBytes() - cost;
    }

    private long missingBytes(long cost) {
        long full = fullBytes();
        long excess = compacting.getAsBoolean() ? full / EXCESS_SHARE : 0;
        return bytesInUse() + cost + 1 - full - excess;
    }

    private boolean noteRoom(boolean room) {
        if (!room) {
            exceeded.set(true);
        }
        return room;
    }

    /** Sets whether the file has outgrown the quota, and cannot be made smaller. The store is full while it has. */
    public void fileTooLarge(boolean tooLarge) {
        fileTooLarge = tooLarge;
    }

    boolean isFileTooLarge() {
        return fileTooLarge;
    }

    /** Whether the store is so full that another member with the same data and quota would be full too. */
    boolean isFarExceeded() {
        long full = fullBytes();
        return fileTooLarge || bytesInUse() - full > full / DIFFERENCE_SHARE;
    }

    /** Whether compacted history is being removed. */
    boolean isCompacting() {
        return compacting.getAsBoolean();
    }

    /** Whether a replica has applied a write without room since the last call. */
    boolean takeTolerated() {
        return tolerated.getAndSet(false);
    }

    /** Whether the file is too large, or a request has been refused for lack of space since the last call. */
    boolean takeExceeded() {
        return exceeded.getAndSet(false) || fileTooLarge;
    }

    /** Whether the request is of a kind that the NOSPACE alarm forbids. */
    static boolean isLimited(InternalRaftRequest request) {
        return request.hasPut() || request.hasLeaseGrant() || (request.hasTxn() && hasPut(request.getTxn()));
    }

    private static long cost(InternalRaftRequestOrBuilder request) {
        if (request.hasPut()) {
            return cost(request.getPut());
        }
        if (request.hasTxn()) {
            return cost(request.getTxn());
        }
        return request.hasLeaseGrant() ? LEASE_BYTES : 0;
    }

    private static long cost(PutRequest put) {
        return PUT_OVERHEAD_BYTES + put.getKey().size() + put.getValue().size();
    }

    /** The cost of a transaction is that of its more expensive branch. */
    private static long cost(TxnRequest txn) {
        return Math.max(cost(txn.getSuccessList()), cost(txn.getFailureList()));
    }

    private static long cost(List<RequestOp> branch) {
        long sum = 0;
        for (RequestOp operation : branch) {
            if (operation.hasRequestPut()) {
                sum += cost(operation.getRequestPut());
            } else if (operation.hasRequestTxn()) {
                sum += cost(operation.getRequestTxn());
            }
        }
        return sum;
    }

    private static boolean hasPut(TxnRequest txn) {
        return hasPut(txn.getSuccessList()) || hasPut(txn.getFailureList());
    }

    private static boolean hasPut(List<RequestOp> branch) {
        return branch.stream().anyMatch(op -> op.hasRequestPut() || (op.hasRequestTxn() && hasPut(op.getRequestTxn())));
    }
}
