package dev.cairn.rpc;

import dev.cairn.member.request.EtcdErrors;
import dev.cairn.memory.MemoryQueue.Ticket;
import dev.cairn.memory.ResponseLanes;
import dev.cairn.memory.ResponseReservation;
import dev.cairn.mvcc.KvException;
import dev.cairn.serving.WireMessage;
import io.grpc.Context;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Builds the responses of one call that changes nothing. An attempt that finds no memory drops all that it has built,
 * and the call waits without a thread for a ticket. One attempt runs at a time, on any thread.
 *
 * <p>Nobody knows the size of a response before it is built, and hundreds of reads may pass their quorum check at the
 * same moment. A limit on calls in flight would have to assume the longest value, and would slow down small reads.
 */
final class ResponseAttempts {
    /** Builds a response with this memory, and sends it. */
    interface Attempt {
        void run(ResponseReservation memory) throws KvException;
    }

    private final StreamObserver<?> call;
    private final Caller caller;
    private final Context context;
    private final ResponseLanes lanes;

    /** The memory for the next attempt, after one has failed for lack of it. */
    private volatile @Nullable Ticket ticket;

    /**
     * Must be created in the context of the call.
     *
     * @param otherCallers the lanes for callers whose connections have none
     */
    ResponseAttempts(StreamObserver<?> call, Caller caller, ResponseLanes otherCallers) {
        ResponseLanes own = caller.lanes();
        this.call = call;
        this.caller = caller;
        this.context = Context.current();
        this.lanes = own == null ? otherCallers : own;
    }

    /**
     * Reserves the memory to send the message, and returns the message.
     *
     * @throws KvException if there is no memory; the message is closed, and {@link #run} lets the call wait
     */
    static WireMessage reserved(WireMessage message) throws KvException {
        if (!message.tryReserve()) {
            message.close();
            throw new KvException(KvException.Reason.RESPONSE_TOO_LARGE);
        }
        return message;
    }

    /** As {@link #run}, on the executor. */
    void runOn(Executor executor, Attempt attempt, Runnable repeat) {
        Calls.runOn(executor, call, context, () -> run(attempt, repeat));
    }

    /**
     * Runs one attempt on this thread. If it fails, the call waits for memory or is refused.
     *
     * @param repeat runs on the call's event loop when there is memory, and leads to the next attempt
     */
    void run(Attempt attempt, Runnable repeat) {
        ResponseReservation memory = open();
        try (memory) {
            attempt.run(memory);
        } catch (KvException e) {
            awaitOrRefuse(memory, e, repeat);
        }
    }

    private ResponseReservation open() {
        Ticket granted = ticket;
        if (granted != null) {
            ticket = null;
        }
        // An inner call could wait for the memory of its own outer call.
        return caller.isInner() ? ResponseReservation.urgent(lanes.account()) : ResponseReservation.of(lanes, granted);
    }

    private void awaitOrRefuse(ResponseReservation memory, KvException failure, Runnable repeat) {
        Runnable wake = () -> Calls.runOn(caller.eventLoop(), call, context, context.wrap(repeat));
        Ticket next = memory.nextTicket(wake);
        if (next == null) {
            Calls.refuse(call, EtcdErrors.of(failure));
            return;
        }
        ticket = next;
        context.addListener(ended -> next.cancel(), Runnable::run);
        next.requestAndWake();
    }
}
