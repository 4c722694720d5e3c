package dev.cairn.proxy.rpc;

import com.google.protobuf.ByteString;
import dev.cairn.memory.MemoryAccount;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.CompactionRequest;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RangeStreamResponse;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.serving.WireMessage;
import dev.cairn.telemetry.metrics.ProxyMetrics;
import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The key-value service: serializable ranges are answered from the cache if possible. All other calls are forwarded to
 * the members and invalidate the cache entries that they may change. Thread-safe.
 */
final class KvProxy {
    private final Kv members;
    private final ResponseMeter meter;
    private final ProxyMetrics metrics;
    private final RangeCache cache;

    KvProxy(Kv members, ResponseMeter meter, ProxyMetrics metrics, MemoryAccount cacheMemory) {
        this.cache = new RangeCache(cacheMemory, System::nanoTime);
        this.members = members;
        this.meter = meter;
        this.metrics = metrics;
        metrics.cacheKeysTotal.setSupplier(cache::size);
    }

    ServerServiceDefinition bind() {
        return ServerServiceDefinition.builder(KVGrpc.SERVICE_NAME)
                .addMethod(WireMessage.method(KVGrpc.getRangeMethod()), ServerCalls.asyncUnaryCall(this::range))
                .addMethod(KVGrpc.getRangeStreamMethod(), ServerCalls.asyncServerStreamingCall(this::rangeStream))
                .addMethod(relayed(KVGrpc.getPutMethod(), this::put))
                .addMethod(relayed(KVGrpc.getDeleteRangeMethod(), this::deleteRange))
                .addMethod(relayed(KVGrpc.getTxnMethod(), this::txn))
                .addMethod(relayed(KVGrpc.getCompactMethod(), this::compact))
                .build();
    }

    private static <Q> ServerMethodDefinition<Q, WireMessage> relayed(
            MethodDescriptor<Q, ?> method, BiConsumer<Q, StreamObserver<ByteString>> forward) {
        return ServerMethodDefinition.create(
                WireMessage.method(method),
                ServerCalls.asyncUnaryCall((request, reply) -> forward.accept(request, ResponseMeter.sending(reply))));
    }

    private void range(RangeRequest request, StreamObserver<WireMessage> reply) {
        String token = ProxiedCaller.current().token();
        if (request.getSerializable()) {
            if (cache.isCompacted(request)) {
                metrics.cacheHitsTotal.increment();
                reply.onError(EtcdError.COMPACTED.asException());
                return;
            }
            WireMessage known = cached(request, token);
            if (known != null) {
                metrics.cacheHitsTotal.increment();
                reply.onNext(known);
                reply.onCompleted();
                return;
            }
            metrics.cacheMissesTotal.increment();
        }
        meter.read(attempt -> readAndCache(request, token, attempt), ResponseMeter.sending(reply));
    }

    /** Returns null also if there is no memory for the response, which may outlast its entry in the cache. */
    private @Nullable WireMessage cached(RangeRequest request, String token) {
        ByteString known = cache.get(request, token);
        if (known == null) {
            return null;
        }
        ArrivingResponse arriving = ResponseMeter.current();
        arriving.beginRead();
        return arriving.tryResize(known.size()) ? arriving.toMessage(known) : null;
    }

    private void readAndCache(RangeRequest request, String token, StreamObserver<ByteString> reply) {
        RangeCache.Pending pending = cache.await(request, token);
        members.range(request, new UnaryResponse<>(reply) {
            @Override
            public void onNext(ByteString response) {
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

    private void rangeStream(RangeRequest request, StreamObserver<RangeStreamResponse> reply) {
        reply.onError(Status.UNIMPLEMENTED
                .withDescription("RangeStream is not supported by the gRPC proxy")
                .asRuntimeException());
    }

    private void put(PutRequest request, StreamObserver<ByteString> reply) {
        Runnable changes = () -> cache.invalidate(request.getKey(), ByteString.EMPTY);
        members.put(request, changing(changes, reply));
    }

    private void deleteRange(DeleteRangeRequest request, StreamObserver<ByteString> reply) {
        Runnable changes = () -> cache.invalidate(request.getKey(), request.getRangeEnd());
        members.deleteRange(request, changing(changes, reply));
    }

    private void txn(TxnRequest request, StreamObserver<ByteString> reply) {
        StreamObserver<ByteString> invalidating = changing(() -> cache.invalidate(request), reply);
        if (onlyReads(request)) {
            meter.read(attempt -> members.txn(request, attempt), invalidating);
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

    private void compact(CompactionRequest request, StreamObserver<ByteString> reply) {
        members.compact(request, UnaryResponse.to(reply, response -> {
            cache.compact(request.getRevision());
            reply.onNext(response);
        }));
    }
}
