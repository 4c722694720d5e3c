package dev.cairn.localclient;

import dev.cairn.client.KeyRange;
import dev.cairn.client.Op;
import dev.cairn.client.Query;
import dev.cairn.client.Txn;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.DeleteRangeResponse;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.PutResponse;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RangeResponse;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.proto.etcdserverpb.TxnResponse;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.stream.Stream;

/** The settings with which a client makes its calls. Immutable. */
record Caller(Connection connection, Login login, Duration timeout, long sessionTtlSeconds) {
    private static final Metadata.Key<String> TOKEN = Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);
    private static final Metadata.Key<String> REQUIRE_LEADER =
            Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER);

    /** Keeps sums of nanoseconds far from overflow. */
    private static final Duration WAIT_MAX = Duration.ofDays(36_500);

    Caller withTimeout(Duration limit) {
        return new Caller(connection, login, limit, sessionTtlSeconds);
    }

    Caller withLogin(Login other) {
        return new Caller(connection, other, timeout, sessionTtlSeconds);
    }

    static long nanosOf(Duration duration) {
        return duration.isNegative() ? 0 : (duration.compareTo(WAIT_MAX) < 0 ? duration : WAIT_MAX).toNanos();
    }

    /** @param requireLeader makes a member without a leader refuse the call at once, so that it is safe to repeat */
    static Metadata headers(String token, boolean requireLeader) {
        Metadata headers = new Metadata();
        if (!token.isEmpty()) {
            headers.put(TOKEN, token);
        }
        if (requireLeader) {
            headers.put(REQUIRE_LEADER, "true");
        }
        return headers;
    }

    <Q, R> Call<Q, R> repeatable(MethodDescriptor<Q, R> method, Q request) {
        return new Call<>(this, method, request, Call.Kind.REPEATABLE);
    }

    <Q, R> Call<Q, R> write(MethodDescriptor<Q, R> method, Q request) {
        return new Call<>(this, method, request, Call.Kind.WRITE);
    }

    Call<RangeRequest, RangeResponse> range(Query query) {
        RangeRequest request = Messages.range(query);
        return new Call<>(
                this,
                KVGrpc.getRangeMethod(),
                request,
                request.getSerializable() ? Call.Kind.LOCAL_READ : Call.Kind.REPEATABLE);
    }

    Call<PutRequest, PutResponse> put(Op.Put put) {
        return write(KVGrpc.getPutMethod(), Messages.put(put));
    }

    Call<DeleteRangeRequest, DeleteRangeResponse> delete(KeyRange keys) {
        return write(KVGrpc.getDeleteRangeMethod(), Messages.delete(keys));
    }

    Call<TxnRequest, TxnResponse> txn(Txn txn) {
        boolean readOnly =
                Stream.concat(txn.success().stream(), txn.failure().stream()).allMatch(Op.Get.class::isInstance);
        return new Call<>(
                this, KVGrpc.getTxnMethod(), Messages.txn(txn), readOnly ? Call.Kind.REPEATABLE : Call.Kind.WRITE);
    }
}
