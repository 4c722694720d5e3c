package dev.cairn.rpc;

import dev.cairn.auth.Operation;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.TxnOps;
import dev.cairn.proto.etcdserverpb.AlarmRequest;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import java.util.EnumSet;
import java.util.Set;

/**
 * With {@code --read-only}, refuses every call that is not known to leave the cluster as it is. The error is that of a
 * learner, on which clients with several endpoints try another one. Stateless.
 */
public final class ReadOnlyInterceptor implements ServerInterceptor {
    /** A login adds an entry to the log, but no read is possible without one. */
    private static final Set<Operation> READS = EnumSet.of(
            Operation.RANGE,
            Operation.RANGE_STREAM,
            Operation.TXN,
            Operation.WATCH,
            Operation.LEASE_TIME_TO_LIVE,
            Operation.LEASE_LEASES,
            Operation.MEMBER_LIST,
            Operation.ALARM,
            Operation.STATUS,
            Operation.DEFRAGMENT,
            Operation.HASH,
            Operation.HASH_KV,
            Operation.SNAPSHOT,
            Operation.AUTH_STATUS,
            Operation.AUTHENTICATE,
            Operation.USER_GET,
            Operation.USER_LIST,
            Operation.ROLE_GET,
            Operation.ROLE_LIST,
            Operation.USAGE,
            Operation.BROWSE,
            Operation.SEARCH,
            Operation.HISTORY,
            Operation.QUOTA_LIST,
            Operation.AUDIT_TAIL,
            Operation.MEMBERS_COMPARE,
            Operation.IDENTITY,
            Operation.OVERVIEW,
            Operation.REVISION_TIMES,
            Operation.DIAGNOSE,
            Operation.EVENTS,
            Operation.CLIENTS,
            Operation.TIMELINE);

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata metadata, ServerCallHandler<Q, R> next) {
        if (!READS.contains(Operation.ofRpc(call.getMethodDescriptor().getFullMethodName()))) {
            return ClientMetadata.refuse(call, EtcdError.NOT_SUPPORTED_FOR_LEARNER);
        }
        return LearnerInterceptor.servingOnly(ReadOnlyInterceptor::onlyReads, call, next.startCall(call, metadata));
    }

    private static boolean onlyReads(Object request) {
        return switch (request) {
            case TxnRequest txn -> TxnOps.isReadOnly(txn);
            case AlarmRequest alarm -> alarm.getAction() == AlarmRequest.AlarmAction.GET;
            default -> true;
        };
    }
}
