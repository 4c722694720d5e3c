package dev.cairn.rpc;

import dev.cairn.auth.AuthInfo;
import dev.cairn.auth.Operation;
import dev.cairn.loops.FairReads;
import dev.cairn.member.access.Access;
import dev.cairn.member.request.ReadGate;
import dev.cairn.member.request.ResponseHeaders;
import dev.cairn.memory.ResponseLanes;
import dev.cairn.memory.ResponseReservation;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.range.RangeResult;
import dev.cairn.mvcc.store.StoreReads;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.serving.WireMessage;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.Executor;

/**
 * Serves the reads of {@code KV}. Thread-safe; no call blocks. Each read takes these steps, and may wait at each:
 *
 * <ol>
 *   <li>The read gate, unless it is serializable.
 *   <li>The caller's permission.
 *   <li>The store. A short read runs at once, and a long one on the readers' threads, in its connection's turn. One
 *       that finds no memory for its response drops it, waits for that memory, and repeats from the second step.
 * </ol>
 */
final class KvReads {
    /**
     * The part of a response that is kept in memory. The rest is read from the store while the client receives it.
     * A connection writes more than this at once, so the part is usually released before the next garbage collection.
     * With many clients, longer parts would survive it and fill the old generation.
     */
    private static final long KEPT_BYTES_MAX = 32 << 10;

    private final StoreReads store;
    private final ReadGate gate;
    private final Access access;
    private final ResponseHeaders headers;
    private final FairReads readers;

    /** Where the responses wait for memory whose calls have no connection, such as those in the process. */
    private final ResponseLanes otherCallers;

    private final long requestBytesMax;

    KvReads(
            StoreReads store,
            ReadGate gate,
            Access access,
            ResponseHeaders headers,
            FairReads readers,
            long requestBytesMax) {
        this.store = store;
        this.gate = gate;
        this.access = access;
        this.headers = headers;
        this.readers = readers;
        this.otherCallers = ResponseLanes.ofOtherCallers(store.responseMemory());
        this.requestBytesMax = requestBytesMax;
    }

    void range(RangeRequest request, StreamObserver<WireMessage> call) {
        new Read(call) {
            @Override
            void authorize() {
                access.check(Operation.RANGE, request, caller.credentials(), this);
            }

            @Override
            boolean isShort() {
                return store.isShort(request);
            }

            @Override
            void read(AuthInfo who, ResponseReservation memory, Runnable endSlice) throws KvException {
                RangeResult result = store.range(request, KEPT_BYTES_MAX, memory, endSlice);
                send(who, KvResponses.range(headers.header(result.revision()), result, memory));
            }
        }.start(request.getSerializable());
    }

    /** Serves a transaction that consists only of compares and ranges. */
    void txn(TxnRequest request, StreamObserver<WireMessage> call) {
        new Read(call) {
            @Override
            void authorize() {
                access.checkReadOnly(request, caller.credentials(), this);
            }

            @Override
            boolean isShort() {
                return store.isShort(request);
            }

            @Override
            void read(AuthInfo who, ResponseReservation memory, Runnable endSlice) throws KvException {
                send(who, KvResponses.of(headers, store.readTxn(request, KEPT_BYTES_MAX, memory, endSlice)));
            }
        }.start(RequestChecks.isSerializable(request));
    }

    /** Reads one chunk at a time on the event loop, whenever the transport is ready. */
    void rangeStream(RangeRequest request, ServerCallStreamObserver<WireMessage> call) {
        RangeStreamCall stream = RangeStreamCall.open(request, call, headers, requestBytesMax, otherCallers);
        new Read(call) {
            @Override
            void authorize() {
                access.check(Operation.RANGE_STREAM, request, caller.credentials(), this);
            }

            @Override
            boolean isShort() {
                return true;
            }

            @Override
            void read(AuthInfo who, ResponseReservation memory, Runnable endSlice) throws KvException {
                stream.start(store.rangeStream(request, KEPT_BYTES_MAX), () -> access.isStale(who));
            }
        }.start(request.getSerializable());
    }

    /**
     * One read, which must be created in the context of its call. {@link #start} passes the gate, {@link #authorize}
     * checks the permission and calls {@link #complete}, and that runs {@link #read}.
     */
    private abstract class Read extends Calls.Forwarding<AuthInfo> {
        final Caller caller = Caller.current();
        private final StreamObserver<WireMessage> call;
        private final ResponseAttempts attempts;

        Read(StreamObserver<WireMessage> call) {
            super(call);
            this.call = call;
            this.attempts = new ResponseAttempts(call, caller, otherCallers);
        }

        abstract void authorize();

        abstract boolean isShort();

        /** @param endSlice lets other reads run; the store calls it between two slices of a long read */
        abstract void read(AuthInfo who, ResponseReservation memory, Runnable endSlice) throws KvException;

        final void start(boolean serializable) {
            if (serializable) {
                authorize();
                return;
            }
            gate.await(new Calls.Forwarding<Long>(call) {
                @Override
                public void complete(Long index) {
                    authorize();
                }
            });
        }

        @Override
        public final void complete(AuthInfo who) {
            Calls.run(call, () -> {
                if (isShort()) {
                    attempts.run(memory -> read(who, memory, StoreReads.UNSLICED), this::authorize);
                } else {
                    Executor turn = readers.of(caller.connection());
                    attempts.runOn(
                            turn, memory -> read(who, memory, () -> Calls.endSlice(readers, call)), this::authorize);
                }
            });
        }

        /** Sends the response, unless the permissions have changed since they were checked. */
        final void send(AuthInfo who, WireMessage response) throws KvException {
            if (access.isStale(who)) {
                response.close();
                fail(EtcdError.AUTH_OLD_REVISION);
            } else {
                Calls.answer(call, ResponseAttempts.reserved(response));
            }
        }
    }
}
