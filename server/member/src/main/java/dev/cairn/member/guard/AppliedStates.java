package dev.cairn.member.guard;

import static dev.cairn.mvcc.Checksums.mix;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.mvcc.AppliedState;
import dev.cairn.mvcc.store.StoreWrites;
import dev.cairn.proto.historypb.Position;
import dev.cairn.proto.historypb.TermSpans;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.Message;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What this member has applied: its {@link Lineage}, and the hash of its state after each of the last
 * {@value #INDEXES_MAX} entries. The state is the store's content and the membership. The apply loop writes, and any
 * thread reads.
 *
 * <p>Members compare only a few indexes a second, and a wrong lease or permission may be gone by then. So they also
 * compare the sums of the hashes since they started. These sums differ by a constant for as long as both members agree
 * on every entry.
 */
public final class AppliedStates {
    /** A peer that lags by more than this is compared when it has caught up. */
    static final int INDEXES_MAX = 1 << 14;

    /** The state after one entry. The fields are those of {@link Position}. */
    record Mark(long hash, long parts, long sum, long since) {}

    private final StoreWrites store;
    private final Cluster cluster;

    /** A store lags its log after a crash. A fork in that part must show before a leader can overwrite it. */
    private final TermSpans lineageAfterReplay;

    private final long replayEnd;
    private final Object lock = new Object();

    @GuardedBy("lock")
    private final Lineage lineage;

    /** A ring by index. */
    @GuardedBy("lock")
    private final long[] sums = new long[INDEXES_MAX];

    /** A ring like {@link #sums}, with the bytes of each {@link StatePart}. */
    @GuardedBy("lock")
    private final long[] parts = new long[INDEXES_MAX];

    @GuardedBy("lock")
    private final Position.Builder newest = Position.newBuilder();

    private volatile long appliedIndex;

    /** See {@link #lastDoubtfulGrant}. Written by the apply loop. */
    private volatile long lastDoubtfulGrant;

    // The hash of the membership changes only with the view. Confined to the apply loop.
    private Cluster.@Nullable View hashedView;
    private long membersHash;

    /** @param committed the entries in the files that are known to be committed, and are not applied yet */
    public AppliedStates(StoreWrites store, Cluster cluster, List<Entry> committed) {
        this.store = store;
        this.cluster = cluster;
        AppliedState applied = store.appliedState();
        lineage = new Lineage(store.lineage(), applied, stateHash());
        store.setLineage(lineage.encode().toByteString());
        Lineage replayed = new Lineage(store.lineage(), applied, stateHash());
        committed.forEach(replayed::add);
        lineageAfterReplay = replayed.encode();
        replayEnd = applied.index() + committed.size();
        lastDoubtfulGrant = replayEnd;
        newest.setIndex(-1).setSince(applied.index());
        applied(applied.index(), applied.term());
    }

    /** Called before the entry is applied, so that its term becomes durable with its effects. */
    public void applying(Entry entry) {
        synchronized (lock) {
            if (lineage.add(entry)) {
                store.setLineage(lineage.encode().toByteString());
            }
        }
    }

    /** Called after an entry or a snapshot has been applied. */
    public void applied(long index, long term) {
        long hash = stateHash();
        long bytes = StatePart.bytesOf(store, membersHash);
        synchronized (lock) {
            if (index != newest.getIndex() + 1) {
                newest.setSince(index).setSum(0);
            }
            if (term > 0 && lineage.extendTo(index, term)) {
                store.setLineage(lineage.encode().toByteString());
            }
            newest.setIndex(index)
                    .setTerm(term)
                    .setHash(hash)
                    .setParts(bytes)
                    .setSum(newest.getSum() + hash)
                    .setRevision(store.currentRevision())
                    .setKeys(store.keys());
            sums[slot(index)] = newest.getSum();
            parts[slot(index)] = bytes;
            appliedIndex = index;
        }
    }

    private long stateHash() {
        Cluster.View view = cluster.view();
        if (!view.equals(hashedView)) {
            membersHash =
                    view.members().stream().mapToLong(AppliedStates::hashOf).sum();
        }
        hashedView = view;
        return mix(store.stateHash(), membersHash);
    }

    /** Leaves out the name and the URLs, which may be stale in the store of a healthy etcd member. */
    private static long hashOf(Member member) {
        return mix(member.id(), member.learner() ? 1 : 0);
    }

    private static int slot(long index) {
        return (int) (index % INDEXES_MAX);
    }

    /**
     * Up to this index, a grant that names no rule may have been applied by another rule than etcd's, because an
     * earlier build has proposed or applied it. A member that replays it could get another result.
     */
    public long lastDoubtfulGrant() {
        return lastDoubtfulGrant;
    }

    void doubtGrant(long index) {
        lastDoubtfulGrant = Math.max(lastDoubtfulGrant, index);
    }

    /** The state after the last applied entry. */
    public Position position() {
        synchronized (lock) {
            return newest.build();
        }
    }

    /** May include committed entries after the {@link #position}. */
    TermSpans lineage() {
        synchronized (lock) {
            return isReplaying() ? lineageAfterReplay : lineage.encode();
        }
    }

    /** The first index at which a leader's append proves that it has another entry than was applied here; or 0. */
    long forkIndex(Message append) {
        // A leader rarely sends what a member has applied, so most calls end here.
        if (append.index() >= appliedIndex) {
            return 0;
        }
        synchronized (lock) {
            if (lineage.contradicts(append.index(), append.logTerm())) {
                return append.index();
            }
            for (Entry entry : append.entries()) {
                if (lineage.contradicts(entry)) {
                    return entry.index();
                }
            }
            return 0;
        }
    }

    /** Whether the member still applies entries that it knew to be committed when it started. */
    boolean isReplaying() {
        synchronized (lock) {
            return newest.getIndex() < replayEnd;
        }
    }

    /** Null if this process has not applied that entry, or no longer remembers it. */
    @Nullable
    Mark at(long index) {
        synchronized (lock) {
            long since = newest.getSince();
            // The hash is the difference of two sums, so the slot before it must be valid too.
            if (index < since || index > newest.getIndex() || index - 1 <= newest.getIndex() - INDEXES_MAX) {
                return null;
            }
            long sum = sums[slot(index)];
            return new Mark(index == since ? sum : sum - sums[slot(index - 1)], parts[slot(index)], sum, since);
        }
    }
}
