package dev.cairn.rpc;

import com.google.protobuf.MessageLite;
import dev.cairn.auth.AuthInfo;
import dev.cairn.auth.Operation;
import dev.cairn.http2.ResponsePermits;
import dev.cairn.member.access.Access;
import dev.cairn.member.api.Completion;
import dev.cairn.member.api.DeferredResponse;
import dev.cairn.member.api.Proposer;
import dev.cairn.member.api.QuotaEntry;
import dev.cairn.member.api.ReadGate;
import dev.cairn.member.api.ResponseHeaders;
import dev.cairn.member.api.WriteAdmission;
import dev.cairn.member.thread.FairReads;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.range.RangeResult;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.TxnOps;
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
import dev.cairn.threads.FairExecutor;
import io.grpc.Context;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.util.Optional;
import java.util.function.BooleanSupplier;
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
    private final FairReads readers;
    private final WaitingReads waiting;
    private final FairExecutor checkers;
    private final int txnOperationsMax;
    private final long requestBytesMax;

    /**
     * @param readers runs long reads
     * @param waiting repeats reads on these readers
     * @param checkers checks transactions with very many operations
     */
    public KvService(
            MvccStore store,
            Proposer proposer,
            ReadGate reads,
            WriteAdmission admission,
            Access access,
            ResponseHeaders headers,
            FairReads readers,
            WaitingReads waiting,
            FairExecutor checkers,
            int txnOperationsMax,
            long requestBytesMax) {
        this.store = store;
        this.proposer = proposer;
        this.reads = reads;
        this.admission = admission;
        this.access = access;
        this.headers = headers;
        this.readers = readers;
        this.waiting = waiting;
        this.checkers = checkers;
        this.txnOperationsMax = txnOperationsMax;
        this.requestBytesMax = requestBytesMax;
    }

    /**
     * Creates the service definition. Range responses bypass the generated classes, because they are sent as they are
     * stored.
     */
    public ServerServiceDefinition bind() {
        MethodDescriptor<RangeRequest, EncodedRange> range = KVGrpc.getRangeMethod().toBuilder(
                        ProtoUtils.marshaller(RangeRequest.getDefaultInstance()), EncodedRange.MARSHALLER)
                .build();
        MethodDescriptor<RangeRequest, EncodedRange> rangeStream = KVGrpc.getRangeStreamMethod().toBuilder(
                        ProtoUtils.marshaller(RangeRequest.getDefaultInstance()), EncodedRange.MARSHALLER)
                .build();
        MethodDescriptor<DeleteRangeRequest, Object> deleteRange =
                EncodedKvResponse.method(KVGrpc.getDeleteRangeMethod(), DeleteRangeRequest.getDefaultInstance());
        MethodDescriptor<TxnRequest, Object> txn =
                EncodedKvResponse.method(KVGrpc.getTxnMethod(), TxnRequest.getDefaultInstance());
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

    private void range(RangeRequest request, StreamObserver<EncodedRange> call) {
        EtcdError error = RequestChecks.range(request);
        if (error != null) {
            Calls.refuse(call, error);
            return;
        }
        Caller caller = Caller.current();
        Context context = Context.current();
        Read read = (who, endSlice) -> {
            RangeResult result = store.range(request, KEPT_BYTES_MAX, endSlice);
            EncodedRange answer = EncodedRange.whole(headers.header(result.revision()), result);
            if (!answer.fits()) {
                Calls.discard(answer);
                Calls.refuse(call, answer.tooLong());
            } else if (needsNoPermit(answer) || isPermitted(answer, call, context, () -> range(request, call))) {
                answer(call, who, answer);
            }
        };
        Completion<AuthInfo> permitted = permitted(call, caller, context, () -> store.isShort(request), read);
        whenReadable(
                request.getSerializable(),
                call,
                () -> access.check(Operation.RANGE, request, caller.credentials(), permitted));
    }

    /** Reads from the store and answers the call. */
    private interface Read {
        /** @param endSlice lets other reads run; the store calls it between two slices of a long read */
        void run(AuthInfo who, Runnable endSlice) throws KvException;
    }

    /** Continues with a read once it is permitted: a short one at once, a long one in its connection's turn. */
    private Completion<AuthInfo> permitted(
            StreamObserver<?> call, Caller caller, Context context, BooleanSupplier isShort, Read read) {
        return new Calls.Forwarding<>(call) {
            @Override
            public void complete(AuthInfo who) {
                Calls.run(call, () -> {
                    if (isShort.getAsBoolean()) {
                        attempt(who, MvccStore.UNSLICED);
                    } else {
                        Calls.runOn(
                                readers.of(caller.connection()), call, context, () -> attempt(who, readers::endSlice));
                    }
                });
            }

            private void attempt(AuthInfo who, Runnable endSlice) {
                try {
                    read.run(who, endSlice);
                } catch (KvException e) {
                    waiting.retryOrRefuse(call, caller.connection(), e, () -> read.run(who, readers::endSlice));
                }
            }
        };
    }

    private static long heldBytes(Object response) {
        if (response instanceof EncodedRange range) {
            return EncodedRangeStream.heldBytes(range);
        }
        return response instanceof EncodedKvResponse stored
                ? stored.rest().heldBytes()
                : ((MessageLite) response).getSerializedSize();
    }

    /** This is asked before {@link #isPermitted}, so that an ordinary get allocates no task for a retry. */
    private static boolean needsNoPermit(Object response) {
        return ResponsePermits.isExempt(heldBytes(response));
    }

    /** Whether the response has room. If not, it is discarded, and the read is repeated when there is room. */
    private static boolean isPermitted(Object response, StreamObserver<?> call, Context context, Runnable read) {
        if (ResponsePermits.tryAcquire(context, heldBytes(response), () -> Calls.run(call, read))) {
            return true;
        }
        Calls.discard(response);
        return false;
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

    private void rangeStream(RangeRequest request, StreamObserver<EncodedRange> call) {
        EtcdError error = RequestChecks.range(request);
        if (error == null) {
            error = RangeStreamCall.check(request);
        }
        if (error != null) {
            Calls.refuse(call, error);
            return;
        }
        var server = (ServerCallStreamObserver<EncodedRange>) call;
        Caller caller = Caller.current();
        RangeStreamCall stream = new RangeStreamCall(request, server, caller, headers, requestBytesMax, waiting);
        server.setOnReadyHandler(stream::drain);
        Context context = Context.current();
        Read read = (who, endSlice) -> {
            stream.start(store.rangeStream(request, KEPT_BYTES_MAX), () -> access.isStale(who));
        };
        Completion<AuthInfo> permitted = permitted(call, caller, context, () -> true, read);
        whenReadable(
                request.getSerializable(),
                call,
                () -> access.check(Operation.RANGE_STREAM, request, caller.credentials(), permitted));
    }

    private void put(PutRequest request, StreamObserver<PutResponse> call) {
        InternalRaftRequest.Builder proposal = InternalRaftRequest.newBuilder().setPut(request);
        if (!admission.admits(proposal, error -> Calls.refuse(call, error))) {
            return;
        }
        propose(RequestChecks.put(request), proposal, call, answer -> {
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
        if (RequestChecks.isCostly(request)) {
            Calls.offload(
                    checkers,
                    call,
                    () -> Optional.ofNullable(RequestChecks.txn(request, txnOperationsMax)),
                    flaw -> checkedTxn(request, flaw.orElse(null), call));
        } else {
            checkedTxn(request, RequestChecks.txn(request, txnOperationsMax), call);
        }
    }

    /** @param flaw why the request is invalid; as in etcd, a lack of space is reported first */
    private void checkedTxn(TxnRequest request, @Nullable EtcdError flaw, StreamObserver<Object> call) {
        InternalRaftRequest.Builder proposal = InternalRaftRequest.newBuilder().setTxn(request);
        if (!admission.admits(proposal, error -> Calls.refuse(call, error))) {
            return;
        }
        if (flaw == null && TxnOps.isReadOnly(request)) {
            Caller caller = Caller.current();
            Context context = Context.current();
            Read read = (who, endSlice) -> {
                try {
                    Object answer = withHeader(store.readTxn(request, KEPT_BYTES_MAX, endSlice, DeferredResponse::of));
                    if (needsNoPermit(answer)
                            || isPermitted(answer, call, context, () -> checkedTxn(request, null, call))) {
                        answer(call, who, answer);
                    }
                } catch (StatusRuntimeException e) {
                    Calls.refuse(call, e);
                }
            };
            Completion<AuthInfo> permitted = permitted(call, caller, context, () -> store.isShort(request), read);
            whenReadable(
                    RequestChecks.isSerializable(request),
                    call,
                    () -> access.checkReadOnly(request, caller.credentials(), permitted));
            return;
        }
        propose(flaw, proposal, call, this::withHeader);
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

    /** Runs the read in the call's context: a serializable one immediately, others after the read gate. */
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
        if (answer instanceof DeferredResponse stored) {
            EncodedKvResponse whole = EncodedKvResponse.of(headers.header(stored.revision()), stored);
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
