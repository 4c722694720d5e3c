package dev.cairn.mvcc.accounting;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.cairn.proto.cairnpb.PrefixQuota;

/**
 * The rows of quotas in the bucket {@code cluster}. Stateless.
 *
 * <pre>
 * cairn/quota/PREFIX             in force: an entry of this cluster's log has set it
 * cairn/suspended-quota/PREFIX   from a backup: refuses nothing until an entry sets it again
 * </pre>
 *
 * <p>A quota in force sorts before the suspended one of its prefix, and takes precedence over it.
 *
 * <p>Each value is a {@code PrefixQuota}, after a zero byte if it is {@linkplain QuotaRules extended}. No message
 * begins with that byte, so an earlier release refuses such a store, and does not decide its writes by other rules. For
 * the same reason, a quota that exempts Kubernetes' compaction key has two zero bytes.
 */
public final class QuotaRows {
    static final ByteString IN_FORCE = ByteString.copyFromUtf8("cairn/quota/");
    static final ByteString SUSPENDED = ByteString.copyFromUtf8("cairn/suspended-quota/");

    private static final ByteString EXTENDED = ByteString.copyFrom(new byte[1]);
    private static final ByteString EXEMPTING = ByteString.copyFrom(new byte[2]);

    private QuotaRows() {}

    /** Whether this key of the bucket {@code cluster} is that of a quota. */
    public static boolean isQuota(ByteString key) {
        return key.startsWith(IN_FORCE) || key.startsWith(SUSPENDED);
    }

    /** The key under which a quota in force is suspended. Any other key is returned as it is. */
    public static ByteString suspend(ByteString key) {
        return key.startsWith(IN_FORCE) ? SUSPENDED.concat(key.substring(IN_FORCE.size())) : key;
    }

    static ByteString encode(PrefixQuota quota, boolean exempting) {
        if (exempting) {
            return EXEMPTING.concat(quota.toByteString());
        }
        return QuotaRules.isExtended(quota) ? EXTENDED.concat(quota.toByteString()) : quota.toByteString();
    }

    static boolean isExempting(ByteString value) {
        return value.startsWith(EXEMPTING);
    }

    static PrefixQuota decode(ByteString value) throws InvalidProtocolBufferException {
        return value.startsWith(EXTENDED)
                ? PrefixQuota.parseFrom(value.substring(isExempting(value) ? EXEMPTING.size() : EXTENDED.size()))
                : QuotaRules.basic(PrefixQuota.parseFrom(value));
    }
}
