package dev.cairn.member.api;

import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.InternalRaftRequestOrBuilder;
import org.jspecify.annotations.Nullable;

/** Checks before a write is proposed whether the store has room for it. Thread-safe; never blocks. */
public interface WriteAdmission {
    /**
     * Returns NO_SPACE when the request does not fit, and then also proposes the NOSPACE alarm; TOO_MANY_LEASES when
     * the heap has no room for it; null when it may be proposed.
     */
    @Nullable
    EtcdError refusal(InternalRaftRequestOrBuilder request);
}
