package dev.cairn.proxy.rpc;

import com.google.protobuf.ByteString;
import dev.cairn.memory.MemoryAccount;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.CompactionRequest;
import dev.cairn.proto.etcdserverpb.CompactionResponse;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.DeleteRangeResponse;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.PutResponse;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RangeResponse;
import dev.cairn.proto.etcdserverpb.RangeStreamResponse;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.proto.etcdserverpb.TxnResponse;
import dev.cairn.telemetry.metrics.ProxyMetrics;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.stream.Stream;

/**
 * The key-value service: serializable ranges are answered from the cache if possible. All other calls are forwarded to
 * the members and invalidate the cache entries that they may change. Thread-safe.
 */
final class KvProxy extends KVGrpc.KVImplBase {
    private final Kv members;
    private final ProxyMetrics metrics;
    private final RangeCache cache;

    KvProxy(Kv members, ProxyMetrics metrics, MemoryAccount cacheMemory) {
        this.cache = new RangeCache(cacheMemory, System::nanoTime);
        this.members = members;
        this.metrics = metrics;
        metrics.cacheKeysTotal.setSupplier(cache::size);
    }

    @Override
    public void range(RangeRequest request, StreamObserver<RangeResponse> reply) {
        String token = Caller.current().token();
        if (request.getSerializable()) {
            if (cache.isCompacted(request)) {
                metrics.cacheHitsTotal.increment();
                reply.onError(EtcdError.COMPACTED.asException());
                return;
            }
            RangeResponse known = cache.get(request, token);
            if (known != null && ResponseMeter.admitCached(known.getSerializedSize())) {
                metrics.cacheHitsTotal.increment();
                reply.onNext(known);
                reply.onCompleted();
                return;
            }
            metrics.cacheMissesTotal.increment();
        }
        ResponseMeter.read(attempt -> readAndCache(request, token, attempt), reply);
    }

    private void readAndCache(RangeRequest request, String token, StreamObserver<RangeResponse> reply) {
        RangeCache.Pending pending = cache.await(request, token);
        members.range(request, new UnaryResponse<>(reply) {
            @Override
            public void onNext(RangeResponse response) {
                pending.take(response);
                reply.onNext(response);
            }

            @Override
            public void onError(Throwable error) {
                pending.drop();
                super.onError(error);
            }
        });
    }

    @Override
    public void rangeStream(RangeRequest request, StreamObserver<RangeStreamResponse> reply) {
        reply.onError(Status.UNIMPLEMENTED
                .withDescription("RangeStream is not supported by the gRPC proxy")
                .asRuntimeException());
    }

    @Override
    public void put(PutRequest request, StreamObserver<PutResponse> reply) {
        Runnable changes = () -> cache.invalidate(request.getKey(), ByteString.EMPTY);
        members.put(request, changing(changes, reply));
    }

    @Override
    public void deleteRange(DeleteRangeRequest request, StreamObserver<DeleteRangeResponse> reply) {
        Runnable changes = () -> cache.invalidate(request.getKey(), request.getRangeEnd());
        members.deleteRange(request, changing(changes, reply));
    }

    @Override
    public void txn(TxnRequest request, StreamObserver<TxnResponse> reply) {
        StreamObserver<TxnResponse> invalidating = changing(() -> cache.invalidate(request), reply);
        if (onlyReads(request)) {
            ResponseMeter.read(attempt -> members.txn(request, attempt), invalidating);
        } else {
            members.txn(request, invalidating);
        }
    }

    private static boolean onlyReads(TxnRequest txn) {
        return Stream.concat(txn.getSuccessList().stream(), txn.getFailureList().stream())
                .allMatch(each -> each.hasRequestTxn() ? onlyReads(each.getRequestTxn()) : each.hasRequestRange());
    }

    /**
     * Invalidates before the write, since it may take effect without a response, and after it, since reads may have
     * filled the cache in between.
     */
    private static <A> StreamObserver<A> changing(Runnable changes, StreamObserver<A> reply) {
        changes.run();
        return new UnaryResponse<>(reply) {
            @Override
            public void onNext(A response) {
                changes.run();
                reply.onNext(response);
            }

            @Override
            public void onError(Throwable error) {
                changes.run();
                super.onError(error);
            }
        };
    }

    @Override
    public void compact(CompactionRequest request, StreamObserver<CompactionResponse> reply) {
        members.compact(request, UnaryResponse.to(reply, (CompactionResponse response) -> {
            cache.compact(request.getRevision());
            reply.onNext(response);
        }));
    }
}
