package dev.cairn.clientcore.kv;

import dev.cairn.client.Page;
import dev.cairn.client.Query;
import dev.cairn.clientcore.engine.AsyncOperation;
import dev.cairn.clientcore.engine.Call;
import dev.cairn.clientcore.engine.ClientContext;
import dev.cairn.clientcore.engine.GrantedLease;
import dev.cairn.proto.etcdserverpb.ClusterGrpc;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.LeaseGrantRequest;
import dev.cairn.proto.etcdserverpb.LeaseGrantResponse;
import dev.cairn.proto.etcdserverpb.LeaseGrpc;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveResponse;
import dev.cairn.proto.etcdserverpb.LeaseRevokeRequest;
import dev.cairn.proto.etcdserverpb.MemberListRequest;
import dev.cairn.proto.etcdserverpb.MemberListResponse;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RangeResponse;
import java.util.function.Function;

/** The calls of which several operations are made. They have no time limit. Stateless. */
public final class EtcdCalls {
    private EtcdCalls() {}

    /** Reads one page. */
    public static AsyncOperation<Page> range(ClientContext caller, Query query) {
        return read(caller, ApiMessages.range(query), response -> ApiMessages.page(query, response));
    }

    public static <T> AsyncOperation<T> read(
            ClientContext caller, RangeRequest request, Function<RangeResponse, T> conversion) {
        Call.Kind kind = request.getSerializable() ? Call.Kind.LOCAL_READ : Call.Kind.REPEATABLE;
        return new Call<>(caller, KVGrpc.getRangeMethod(), request, kind, conversion);
    }

    /** Returns a linearizable read that needs no permission for any key. */
    public static Call<?, ?, MemberListResponse> catchUp(ClientContext caller) {
        return Call.repeatable(
                caller,
                ClusterGrpc.getMemberListMethod(),
                MemberListRequest.newBuilder().setLinearizable(true).build());
    }

    /** A grant may be repeated, because a lease that nobody knows just expires. */
    public static AsyncOperation<GrantedLease> grant(ClientContext caller, long ttlSeconds) {
        Call<?, ?, LeaseGrantResponse> call = Call.repeatable(
                caller,
                LeaseGrpc.getLeaseGrantMethod(),
                LeaseGrantRequest.newBuilder().setTTL(ttlSeconds).build());
        return call.map(granted -> new GrantedLease(granted.getID(), granted.getTTL(), call.sentNanos()));
    }

    public static Call<?, ?, LeaseKeepAliveResponse> keepAlive(ClientContext caller, long lease) {
        return Call.repeatable(
                caller,
                LeaseGrpc.getLeaseKeepAliveMethod(),
                LeaseKeepAliveRequest.newBuilder().setID(lease).build());
    }

    public static AsyncOperation<?> revoke(ClientContext caller, long lease) {
        return Call.repeatable(
                caller,
                LeaseGrpc.getLeaseRevokeMethod(),
                LeaseRevokeRequest.newBuilder().setID(lease).build());
    }
}
