package dev.cairn.auth;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.KeyRange;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The keys attached to each lease. Permissions on a lease depend on them: revoking a lease deletes its keys, and
 * querying it can return them.
 */
public interface LeaseKeys {
    /** The keys attached to a lease; empty when the lease does not exist, null while the keys are not known yet. */
    @Nullable
    List<ByteString> attachedKeys(long lease);

    /** A range that contains all keys of a lease; null if none is known. It may differ between members. */
    default @Nullable KeyRange keyBounds(long lease) {
        return null;
    }

    /** The ids of all leases. */
    long[] leases();
}
