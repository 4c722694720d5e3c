package dev.cairn.mvcc.accounting;

import com.google.protobuf.ByteString;

/**
 * The keys of quotas in the bucket {@code cluster}. Each value is a {@code PrefixQuota}. Stateless.
 *
 * <pre>
 * cairn/quota/PREFIX             in force: an entry of this cluster's log has set it
 * cairn/suspended-quota/PREFIX   from a backup: refuses nothing until an entry sets it again
 * </pre>
 *
 * <p>A quota in force sorts before the suspended one of its prefix, and takes precedence over it.
 */
public final class QuotaRows {
    static final ByteString IN_FORCE = ByteString.copyFromUtf8("cairn/quota/");
    static final ByteString SUSPENDED = ByteString.copyFromUtf8("cairn/suspended-quota/");

    private QuotaRows() {}

    /** The key under which a quota in force is suspended. Any other key is returned as it is. */
    public static ByteString suspend(ByteString key) {
        return key.startsWith(IN_FORCE) ? SUSPENDED.concat(key.substring(IN_FORCE.size())) : key;
    }
}
