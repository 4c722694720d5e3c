package dev.cairn.lease;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.mvcc.LeasedKey;
import dev.cairn.mvcc.Revision;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The keys of a lease that has several. Each is held either as it is, or by the revision of its newest version, where
 * the store has it. Thread-safe; nothing else is called under its lock.
 */
final class LeaseKeySet {
    /** The memory that a key takes besides its bytes, when it is held as it is or listed. */
    static final int KEY_OVERHEAD_BYTES = 96;

    private final LeaseLimits limits;
    private final Object lock = new Object();

    @GuardedBy("lock")
    private final Set<ByteString> direct = new HashSet<>(4);

    /** Null while it would be empty. */
    @GuardedBy("lock")
    private @Nullable RevisionSet revisions;

    // The total length of the keys of each kind.
    @GuardedBy("lock")
    private long directBytes;

    @GuardedBy("lock")
    private long storedBytes;

    // Of the prefixes of all keys that were ever added.
    @GuardedBy("lock")
    private ByteString lowest;

    @GuardedBy("lock")
    private ByteString highest;

    /** The content at one moment, in no particular order. */
    record Snapshot(List<ByteString> keys, List<Revision> revisions) {
        static final Snapshot EMPTY = new Snapshot(List.of(), List.of());
    }

    LeaseKeySet(ByteString first, LeaseLimits limits) {
        this.limits = limits;
        direct.add(first);
        directBytes = first.size();
        lowest = prefixOf(first);
        highest = lowest;
    }

    private ByteString prefixOf(ByteString key) {
        return key.size() <= limits.boundBytesMax()
                ? key
                : ByteString.copyFrom(key.asReadOnlyByteBuffer(), limits.boundBytesMax());
    }

    /** No effect if the set has this version already. */
    void add(LeasedKey added) {
        synchronized (lock) {
            if (direct.contains(added.key()) || (revisions != null && revisions.contains(added.revision()))) {
                return;
            }
            ByteString prefix = prefixOf(added.key());
            if (KeyRange.KEY_ORDER.compare(prefix, lowest) < 0) {
                lowest = prefix;
            } else if (KeyRange.KEY_ORDER.compare(prefix, highest) > 0) {
                highest = prefix;
            }
            int bytes = added.keyValueBytes();
            if (direct.size() < limits.directKeys() || bytes == 0 || bytes > limits.keyValueBytesMax()) {
                direct.add(added.key());
                directBytes += added.key().size();
                return;
            }
            if (revisions == null) {
                revisions = new RevisionSet(limits.blockRevisions());
            }
            revisions.add(added.revision());
            storedBytes += added.key().size();
        }
    }

    /** Replaces a version in one step, so that no snapshot misses the key. */
    void replace(LeasedKey previous, LeasedKey newest) {
        synchronized (lock) {
            removeRevision(previous);
            add(newest);
        }
    }

    /** No effect if the set does not have the key. */
    void remove(LeasedKey removed) {
        synchronized (lock) {
            if (!removeRevision(removed) && direct.remove(removed.key())) {
                directBytes -= removed.key().size();
            }
        }
    }

    @GuardedBy("lock")
    private boolean removeRevision(LeasedKey removed) {
        if (revisions == null || !revisions.remove(removed.revision())) {
            return false;
        }
        storedBytes -= removed.key().size();
        if (revisions.isEmpty()) {
            revisions = null;
        }
        return true;
    }

    boolean isEmpty() {
        synchronized (lock) {
            return direct.isEmpty() && revisions == null;
        }
    }

    int size() {
        synchronized (lock) {
            return direct.size() + (revisions == null ? 0 : revisions.size());
        }
    }

    long keyBytes() {
        synchronized (lock) {
            return directBytes + storedBytes;
        }
    }

    long heapBytes() {
        synchronized (lock) {
            return (long) direct.size() * KEY_OVERHEAD_BYTES
                    + directBytes
                    + (revisions == null ? 0 : revisions.bytes());
        }
    }

    /** By how much more than their bitmap the keys that are held by their revision count, once they are read. */
    long revocationBytes() {
        synchronized (lock) {
            return revisions == null
                    ? 0
                    : Math.max(0, (long) revisions.size() * KEY_OVERHEAD_BYTES + storedBytes - revisions.bytes());
        }
    }

    /** A range that contains all keys. It does not shrink when keys are removed. */
    KeyRange bounds() {
        synchronized (lock) {
            return new KeyRange(lowest, KeyRange.ofPrefix(highest).end());
        }
    }

    Snapshot snapshot() {
        synchronized (lock) {
            return new Snapshot(new ArrayList<>(direct), revisions == null ? List.of() : revisions.toList());
        }
    }
}
