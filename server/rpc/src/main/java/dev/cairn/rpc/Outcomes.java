package dev.cairn.rpc;

import dev.cairn.mvcc.accounting.QuotaCheck;
import dev.cairn.proto.EtcdError;
import io.grpc.Status;

/** What the status of a call says about its effect. Stateless. */
public final class Outcomes {
    private Outcomes() {}

    /**
     * Whether the call has certainly changed nothing. After a timeout it may still be applied, and a write that finds
     * the store full or its response too large has been.
     */
    public static boolean isRefusal(Status status) {
        return switch (status.getCode()) {
            case PERMISSION_DENIED,
                    UNAUTHENTICATED,
                    INVALID_ARGUMENT,
                    NOT_FOUND,
                    OUT_OF_RANGE,
                    FAILED_PRECONDITION,
                    UNIMPLEMENTED -> true;
            default ->
                exceedsQuota(status) || EtcdError.TOO_MANY_REQUESTS.message().equals(status.getDescription());
        };
    }

    /** Whether the quota of a prefix has refused the call. */
    public static boolean exceedsQuota(Status status) {
        return String.valueOf(status.getDescription()).startsWith("etcdserver: " + QuotaCheck.REFUSAL);
    }
}
