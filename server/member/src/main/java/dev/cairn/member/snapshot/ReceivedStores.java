package dev.cairn.member.snapshot;

import dev.cairn.mvcc.snapshot.StoreReplacement;
import dev.cairn.raft.message.SnapshotMetadata;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** The stores that leaders have sent to this member, until they replace its own. Called on the apply loop. */
public interface ReceivedStores {
    /** Removes the store of this snapshot from those that wait. The caller closes it. */
    StoreReplacement take(SnapshotMetadata snapshot) throws IOException;

    /** The store of the snapshot with this index has replaced the member's, so its files are not needed. */
    void installed(long index) throws IOException;

    /** The entry with this index has been applied, so stores up to it are not needed. */
    void onApplied(long index);

    /** Why the latest few databases in a row could not be stored; null if they could. Any thread. */
    default @Nullable Exception repeatedFailure() {
        return null;
    }

    /** Receives events about received databases; must not block. */
    interface Listener {
        /** Ignores all events. */
        Listener NONE = new Listener() {};

        /** A database has been synced. */
        default void databaseSynced(long nanos) {}

        /** A database has been received, is durable and has passed the checks. */
        default void databaseSaved(long nanos) {}
    }
}
