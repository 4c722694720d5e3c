package dev.cairn.member.request;

import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.InternalRaftRequestOrBuilder;
import java.util.function.Consumer;

/** Checks before a write is proposed whether the store has room for it. Thread-safe; never blocks. */
public interface WriteAdmission {
    /**
     * Returns whether the request may be proposed.
     *
     * @param refuse otherwise receives the reason, on any thread: TOO_MANY_LEASES when the heap has no room, or
     *     NO_SPACE when the store has none. NO_SPACE comes once the NOSPACE alarm is on, or its proposal has failed.
     */
    boolean admits(InternalRaftRequestOrBuilder request, Consumer<EtcdError> refuse);
}
