package dev.cairn.server.rpc;

import com.google.protobuf.MessageLite;
import dev.cairn.auth.AuthInfo;
import dev.cairn.auth.Operation;
import dev.cairn.mvcc.DeferredAnswer;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.MvccStore;
import dev.cairn.mvcc.RangeResult;
import dev.cairn.proto.etcdserverpb.CompactionRequest;
import dev.cairn.proto.etcdserverpb.CompactionResponse;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.DeleteRangeResponse;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.PutResponse;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.proto.etcdserverpb.TxnResponse;
import dev.cairn.server.access.Access;
import dev.cairn.server.access.Credentials;
import dev.cairn.server.api.Completion;
import dev.cairn.server.api.EtcdError;
import dev.cairn.server.api.Proposer;
import dev.cairn.server.api.QuotaEntry;
import dev.cairn.server.api.ReadGate;
import dev.cairn.server.api.WriteAdmission;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * {@code etcdserverpb.KV}. Reads are answered from the store as soon as the read gate allows it; writes go through the
 * log. Long ranges are read on separate threads, so that they do not block an event loop; {@code RangeStream}
 * reads one chunk at a time on the event loop. Thread-safe; no call blocks.
 */
public final class KvService {
    /**
     * The size of the part of a range response that is kept in memory. The rest is read from the store when the client
     * takes it. The limit is smaller than what a connection writes at once, so that this memory is usually released
     * before the next garbage collection. Otherwise, with many clients, it would be most of what is promoted to the old
     * generation.
     */
    private static final long KEPT_BYTES_MAX = 32 << 10;

    private final MvccStore store;
    private final Proposer proposer;
    private final ReadGate reads;
    private final WriteAdmission admission;
    private final Access access;
    private final ResponseHeaders headers;
    private final Executor readers;
    private final int txnOperationsMax;
    private final long requestBytesMax;

    /** @param readers runs long reads */
    public KvService(
            MvccStore store,
            Proposer proposer,
            ReadGate reads,
            WriteAdmission admission,
            Access access,
            ResponseHeaders headers,
            Executor readers,
            int txnOperationsMax,
            long requestBytesMax) {
        this.store = store;
        this.proposer = proposer;
        this.reads = reads;
        this.admission = admission;
        this.access = access;
        this.headers = headers;
        this.readers = readers;
        this.txnOperationsMax = txnOperationsMax;
        this.requestBytesMax = requestBytesMax;
    }

    /**
     * Creates the service definition. Range responses bypass the generated classes, because they are sent as they are
     * stored.
     */
    public ServerServiceDefinition bind() {
        MethodDescriptor<RangeRequest, RangeAnswer> range = KVGrpc.getRangeMethod().toBuilder(
                        ProtoUtils.marshaller(RangeRequest.getDefaultInstance()), RangeAnswer.MARSHALLER)
                .build();
        MethodDescriptor<RangeRequest, RangeAnswer> rangeStream = KVGrpc.getRangeStreamMethod().toBuilder(
                        ProtoUtils.marshaller(RangeRequest.getDefaultInstance()), RangeAnswer.MARSHALLER)
                .build();
        MethodDescriptor<DeleteRangeRequest, Object> deleteRange =
                KvAnswer.method(KVGrpc.getDeleteRangeMethod(), DeleteRangeRequest.getDefaultInstance());
        MethodDescriptor<TxnRequest, Object> txn =
                KvAnswer.method(KVGrpc.getTxnMethod(), TxnRequest.getDefaultInstance());
        return ServerServiceDefinition.builder(ServiceDefinitions.describe(
                        KVGrpc.getServiceDescriptor(), range, rangeStream, deleteRange, txn))
                .addMethod(range, ServerCalls.asyncUnaryCall(this::range))
                .addMethod(rangeStream, ServerCalls.asyncServerStreamingCall(this::rangeStream))
                .addMethod(KVGrpc.getPutMethod(), ServerCalls.asyncUnaryCall(this::put))
                .addMethod(deleteRange, ServerCalls.asyncUnaryCall(this::deleteRange))
                .addMethod(txn, ServerCalls.asyncUnaryCall(this::txn))
                .addMethod(KVGrpc.getCompactMethod(), ServerCalls.asyncUnaryCall(this::compact))
                .build();
    }

    private void range(RangeRequest request, StreamObserver<RangeAnswer> call) {
        EtcdError error = RequestChecks.range(request);
        if (error != null) {
            Calls.refuse(call, error);
            return;
        }
        Credentials caller = Caller.current().credentials();
        Consumer<AuthInfo> read = who -> {
            try {
                RangeResult result = store.range(request, KEPT_BYTES_MAX);
                RangeAnswer answer = RangeAnswer.whole(headers.header(result.revision()), result);
                if (answer.fits()) {
                    answer(call, who, answer);
                } else {
                    Calls.discard(answer);
                    Calls.refuse(call, answer.tooLong());
                }
            } catch (KvException e) {
                Calls.refuse(call, EtcdError.of(e));
            }
        };
        whenReadable(
                request.getSerializable(),
                call,
                () -> access.check(Operation.RANGE, request, caller, permitted(call, isShort(request), read)));
    }

    /** Continues with a read once it is permitted; long reads run on the reader threads. */
    private Completion<AuthInfo> permitted(StreamObserver<?> call, boolean isShort, Consumer<AuthInfo> read) {
        return new Calls.Forwarding<>(call) {
            @Override
            public void complete(AuthInfo who) {
                if (isShort) {
                    read.accept(who);
                } else {
                    Calls.runOn(readers, call, () -> read.accept(who));
                }
            }
        };
    }

    /** Sends the result, unless the permissions have changed since they were checked. */
    private <R> void answer(StreamObserver<R> call, AuthInfo who, R response) {
        if (access.isStale(who)) {
            Calls.discard(response);
            Calls.refuse(call, EtcdError.AUTH_OLD_REVISION);
        } else {
            Calls.answer(call, response);
        }
    }

    /**
     * Whether the range is short enough to be read on the event loop. A limit does not make it short, because all keys
     * are counted.
     */
    private static boolean isShort(RangeRequest request) {
        return request.getRangeEnd().isEmpty();
    }

    /** Whether every range in the transaction is short. */
    private static boolean isShort(TxnRequest request) {
        return request.getCompareList().stream().allMatch(c -> c.getRangeEnd().isEmpty())
                && request.getSuccessList().stream().allMatch(op -> isShort(op.getRequestRange()))
                && request.getFailureList().stream().allMatch(op -> isShort(op.getRequestRange()));
    }

    private void rangeStream(RangeRequest request, StreamObserver<RangeAnswer> call) {
        EtcdError error = RequestChecks.range(request);
        if (error == null) {
            error = RangeStreamCall.check(request);
        }
        if (error != null) {
            Calls.refuse(call, error);
            return;
        }
        var server = (ServerCallStreamObserver<RangeAnswer>) call;
        RangeStreamCall stream = new RangeStreamCall(request, server, headers, requestBytesMax);
        server.setOnReadyHandler(stream::drain);
        Credentials caller = Caller.current().credentials();
        Consumer<AuthInfo> read = who -> {
            try {
                stream.start(store.rangeStream(request, KEPT_BYTES_MAX), () -> access.isStale(who));
            } catch (KvException e) {
                Calls.refuse(call, EtcdError.of(e));
            }
        };
        whenReadable(
                request.getSerializable(),
                call,
                () -> access.check(Operation.RANGE_STREAM, request, caller, permitted(call, true, read)));
    }

    private void put(PutRequest request, StreamObserver<PutResponse> call) {
        InternalRaftRequest.Builder proposal = InternalRaftRequest.newBuilder().setPut(request);
        EtcdError error = admission.refusal(proposal);
        if (error == null) {
            error = RequestChecks.put(request);
        }
        propose(error, proposal, call, answer -> {
            PutResponse response = (PutResponse) answer;
            return response.toBuilder()
                    .setHeader(headers.complete(response.getHeader()))
                    .build();
        });
    }

    private void deleteRange(DeleteRangeRequest request, StreamObserver<Object> call) {
        EtcdError error = RequestChecks.deleteRange(request);
        propose(error, InternalRaftRequest.newBuilder().setDeleteRange(request), call, this::withHeader);
    }

    private void txn(TxnRequest request, StreamObserver<Object> call) {
        InternalRaftRequest.Builder proposal = InternalRaftRequest.newBuilder().setTxn(request);
        EtcdError error = admission.refusal(proposal);
        if (error == null) {
            error = RequestChecks.txn(request, txnOperationsMax);
        }
        if (error == null && RequestChecks.isReadOnly(request)) {
            Credentials caller = Caller.current().credentials();
            Consumer<AuthInfo> read = who -> {
                try {
                    answer(call, who, withHeader(store.readTxn(request, KEPT_BYTES_MAX, MvccStore.UNSLICED)));
                } catch (KvException e) {
                    Calls.refuse(call, EtcdError.of(e));
                } catch (StatusRuntimeException e) {
                    Calls.refuse(call, e);
                }
            };
            whenReadable(
                    RequestChecks.isSerializable(request),
                    call,
                    () -> access.checkReadOnly(request, caller, permitted(call, isShort(request), read)));
            return;
        }
        propose(error, proposal, call, this::withHeader);
    }

    private void compact(CompactionRequest request, StreamObserver<CompactionResponse> call) {
        propose(null, InternalRaftRequest.newBuilder().setCompaction(request), call, answer -> {
            CompactionResponse response = (CompactionResponse) answer;
            return response.toBuilder()
                    .setHeader(headers.complete(response.getHeader()))
                    .build();
        });
    }

    private <R> void propose(
            @Nullable EtcdError error,
            InternalRaftRequest.Builder proposal,
            StreamObserver<R> call,
            Function<MessageLite, R> answer) {
        if (error != null) {
            Calls.refuse(call, error);
        } else {
            proposer.propose(proposal, Calls.answering(call, result -> answer.apply(QuotaEntry.unlessRefused(result))));
        }
    }

    /** Runs the read when it is allowed: a serializable one immediately, others after the read gate. */
    private void whenReadable(boolean serializable, StreamObserver<?> call, Runnable read) {
        if (serializable) {
            read.run();
            return;
        }
        reads.await(new Calls.Forwarding<Long>(call) {
            @Override
            public void complete(Long index) {
                read.run();
            }
        });
    }

    /** Adds the header to the store's response to a transaction or a deletion. */
    private Object withHeader(MessageLite answer) {
        if (answer instanceof DeferredAnswer stored) {
            KvAnswer whole = KvAnswer.of(headers.header(stored.revision()), stored);
            if (!whole.fits()) {
                whole.close();
                throw whole.tooLong();
            }
            return whole;
        }
        if (answer instanceof TxnResponse txn) {
            return txn.toBuilder().setHeader(headers.complete(txn.getHeader())).build();
        }
        DeleteRangeResponse deletion = (DeleteRangeResponse) answer;
        return deletion.toBuilder()
                .setHeader(headers.complete(deletion.getHeader()))
                .build();
    }
}
