package dev.cairn.member.request;

import com.google.protobuf.ByteString;
import dev.cairn.auth.LeaseKeys;
import java.util.List;

/** Has no leases, for tests in which no permission depends on one. */
public final class NoLeaseKeys implements LeaseKeys {
    @Override
    public List<ByteString> attachedKeys(long lease) {
        return List.of();
    }

    @Override
    public long[] leases() {
        return new long[0];
    }
}
