package dev.cairn.member.apply;

import dev.cairn.lease.Lessor;
import dev.cairn.memory.MemoryAccount;
import dev.cairn.proto.etcdserverpb.InternalRaftRequestOrBuilder;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RequestOp;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import java.util.ArrayList;
import java.util.List;

/**
 * Limits the heap that leases and their keys take; unlike all other data, they are not only in LMDB. The limit is
 * checked before a request is proposed, not when it is applied, because the members' heaps may differ. Thread-safe.
 *
 * <p>A revocation needs further memory, to list the keys of its lease. Revocations run one at a time, so the room for
 * all of them counts only up to half of the limit. A lease that needs more takes no further keys once that room is
 * lacking, while other leases still do.
 *
 * <p>The last sixteenth of the limit is only for grants and for the first key of a lease, so that locks and elections
 * go on when further keys are refused. If other accounts have borrowed the rest of the pool, these requests may
 * overdraw it by as much.
 */
public final class LeaseMemory {
    private static final int RESERVE_SHARE = 16;

    private final Lessor lessor;
    private final MemoryAccount account;
    private final long lockBytes;

    /** Counts all leases in the account, also those that were loaded, or that other members have admitted. */
    public LeaseMemory(Lessor lessor, MemoryAccount account) {
        this.lessor = lessor;
        this.account = account;
        this.lockBytes = account.limit() / RESERVE_SHARE;
        account.measure(this::bytes);
    }

    /** Whether the request may be proposed. At the limit, that is one that adds no lease and no key to a lease. */
    boolean hasRoomFor(InternalRaftRequestOrBuilder request) {
        long wantedBytes = lessor.heapBytes() + lessor.revocationBytes();
        if (wantedBytes < account.reserve() - lockBytes) {
            return true;
        }
        long bytesMax = Math.min(account.limit(), account.capacity() + lockBytes);
        long furtherKeysBytesMax = bytesMax - lockBytes;
        if (wantedBytes < furtherKeysBytesMax) {
            return true;
        }
        if (request.hasLeaseGrant()) {
            return bytes() < bytesMax;
        }
        List<PutRequest> leased = new ArrayList<>();
        if (request.hasPut()) {
            collect(request.getPut(), leased);
        } else if (request.hasTxn()) {
            collect(request.getTxn(), leased);
        }
        boolean isFirstKey =
                leased.size() == 1 && !lessor.hasKeys(leased.getFirst().getLease());
        long limit = isFirstKey ? bytesMax : furtherKeysBytesMax;
        return leased.stream()
                .allMatch(put -> Math.max(bytes(), lessor.heapBytes() + lessor.revocationBytes(put.getLease())) < limit
                        || !lessor.wouldAttach(put.getLease(), put.getKey()));
    }

    private static void collect(PutRequest put, List<PutRequest> leased) {
        if (put.getLease() != Lessor.NO_LEASE) {
            leased.add(put);
        }
    }

    private static void collect(TxnRequest txn, List<PutRequest> leased) {
        for (List<RequestOp> branch : List.of(txn.getSuccessList(), txn.getFailureList())) {
            for (RequestOp operation : branch) {
                if (operation.hasRequestPut()) {
                    collect(operation.getRequestPut(), leased);
                } else if (operation.hasRequestTxn()) {
                    collect(operation.getRequestTxn(), leased);
                }
            }
        }
    }

    public long bytes() {
        return lessor.heapBytes() + Math.min(lessor.revocationBytes(), account.limit() / 2);
    }
}
