package dev.cairn.rpc;

import dev.cairn.loops.FairReads;
import dev.cairn.member.access.Access;
import dev.cairn.member.request.Proposer;
import dev.cairn.member.request.ReadGate;
import dev.cairn.member.request.ResponseHeaders;
import dev.cairn.member.request.WriteAdmission;
import dev.cairn.mvcc.store.StoreReads;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.TxnOps;
import dev.cairn.proto.etcdserverpb.CompactionRequest;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.serving.WireMessage;
import dev.cairn.threads.FairExecutor;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * {@code etcdserverpb.KV}. Each call is checked here. A read then goes to {@link KvReads}. A write is proposed to the
 * log, and {@link WriteCall} answers it once it is applied. Thread-safe; no call blocks.
 */
public final class KvService {
    private final KvReads reads;
    private final Proposer proposer;
    private final WriteAdmission admission;
    private final ResponseHeaders headers;
    private final FairReads readers;
    private final FairExecutor checkers;
    private final int txnOperationsMax;

    /**
     * @param readers runs long reads
     * @param checkers checks transactions with very many operations
     */
    public KvService(
            StoreReads store,
            Proposer proposer,
            ReadGate gate,
            WriteAdmission admission,
            Access access,
            ResponseHeaders headers,
            FairReads readers,
            FairExecutor checkers,
            int txnOperationsMax,
            long requestBytesMax) {
        this.reads = new KvReads(store, gate, access, headers, readers, requestBytesMax);
        this.proposer = proposer;
        this.admission = admission;
        this.headers = headers;
        this.readers = readers;
        this.checkers = checkers;
        this.txnOperationsMax = txnOperationsMax;
    }

    /** Creates the service definition. It sends {@link WireMessage}s, whose key-values may still be in the store. */
    public ServerServiceDefinition bind() {
        var range = WireMessage.method(KVGrpc.getRangeMethod());
        var rangeStream = WireMessage.method(KVGrpc.getRangeStreamMethod());
        var put = WireMessage.method(KVGrpc.getPutMethod());
        var deleteRange = WireMessage.method(KVGrpc.getDeleteRangeMethod());
        var txn = WireMessage.method(KVGrpc.getTxnMethod());
        var compact = WireMessage.method(KVGrpc.getCompactMethod());
        return ServerServiceDefinition.builder(ServiceDefinitions.describe(
                        KVGrpc.getServiceDescriptor(), range, rangeStream, put, deleteRange, txn, compact))
                .addMethod(range, ServerCalls.asyncUnaryCall(this::range))
                .addMethod(rangeStream, ServerCalls.asyncServerStreamingCall(this::rangeStream))
                .addMethod(put, ServerCalls.asyncUnaryCall(this::put))
                .addMethod(deleteRange, ServerCalls.asyncUnaryCall(this::deleteRange))
                .addMethod(txn, ServerCalls.asyncUnaryCall(this::txn))
                .addMethod(compact, ServerCalls.asyncUnaryCall(this::compact))
                .build();
    }

    private void range(RangeRequest request, StreamObserver<WireMessage> call) {
        if (isValid(RequestChecks.range(request), call)) {
            reads.range(request, call);
        }
    }

    private void rangeStream(RangeRequest request, StreamObserver<WireMessage> call) {
        if (isValid(RequestChecks.range(request), call) && isValid(RangeStreamCall.check(request), call)) {
            reads.rangeStream(request, (ServerCallStreamObserver<WireMessage>) call);
        }
    }

    private void put(PutRequest request, StreamObserver<WireMessage> call) {
        InternalRaftRequest.Builder proposal = InternalRaftRequest.newBuilder().setPut(request);
        if (hasSpace(proposal, call) && isValid(RequestChecks.put(request), call)) {
            propose(proposal, call);
        }
    }

    private void deleteRange(DeleteRangeRequest request, StreamObserver<WireMessage> call) {
        if (isValid(RequestChecks.deleteRange(request), call)) {
            propose(InternalRaftRequest.newBuilder().setDeleteRange(request), call);
        }
    }

    private void txn(TxnRequest request, StreamObserver<WireMessage> call) {
        if (RequestChecks.isCostly(request)) {
            Calls.offload(
                    checkers,
                    call,
                    () -> Optional.ofNullable(RequestChecks.txn(request, txnOperationsMax)),
                    error -> checkedTxn(request, error.orElse(null), call));
        } else {
            checkedTxn(request, RequestChecks.txn(request, txnOperationsMax), call);
        }
    }

    private void checkedTxn(TxnRequest request, @Nullable EtcdError error, StreamObserver<WireMessage> call) {
        InternalRaftRequest.Builder proposal = InternalRaftRequest.newBuilder().setTxn(request);
        if (!hasSpace(proposal, call) || !isValid(error, call)) {
            return;
        }
        if (TxnOps.isReadOnly(request)) {
            reads.txn(request, call);
        } else {
            propose(proposal, call);
        }
    }

    private void compact(CompactionRequest request, StreamObserver<WireMessage> call) {
        propose(InternalRaftRequest.newBuilder().setCompaction(request), call);
    }

    /** Ends the call if the store is full. As in etcd, that is reported before an invalid request. */
    private boolean hasSpace(InternalRaftRequest.Builder proposal, StreamObserver<?> call) {
        return admission.admits(proposal, error -> Calls.refuse(call, error));
    }

    /** Ends the call if the check of its request has found an error. */
    private static boolean isValid(@Nullable EtcdError error, StreamObserver<?> call) {
        if (error != null) {
            Calls.refuse(call, error);
        }
        return error == null;
    }

    private void propose(InternalRaftRequest.Builder proposal, StreamObserver<WireMessage> call) {
        proposer.propose(proposal, new WriteCall(call, headers, readers));
    }
}
