package dev.cairn.rpc;

import dev.cairn.member.api.QuotaEntry;
import dev.cairn.member.api.ResponseHeaders;
import dev.cairn.memory.MemoryQueue.Ticket;
import dev.cairn.memory.ResponseLanes;
import dev.cairn.mvcc.range.StoreResponse;
import dev.cairn.serving.WireMessage;
import io.grpc.Context;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Answers one write of {@code KV} when it is applied. A write cannot be repeated, so a long response waits for room
 * with its key-values still in the store. Thread-safe.
 */
final class WriteCall extends Calls.Forwarding<StoreResponse> {
    private final StreamObserver<WireMessage> call;
    private final Context context = Context.current();
    private final ResponseHeaders headers;
    private final Caller caller = Caller.current();

    /** Must be created in the context of the call. */
    WriteCall(StreamObserver<WireMessage> call, ResponseHeaders headers) {
        super(call);
        this.call = call;
        this.headers = headers;
    }

    @Override
    public void complete(StoreResponse result) {
        WireMessage response;
        try {
            response = KvResponses.of(headers, QuotaEntry.unlessRefused(result));
        } catch (RuntimeException e) {
            result.close();
            call.onError(e);
            return;
        }
        ResponseLanes lanes = caller.lanes();
        if (lanes == null || response.isShort()) {
            Calls.answer(call, response);
        } else {
            answerWithMemory(response, lanes);
        }
    }

    private void answerWithMemory(WireMessage response, ResponseLanes in) {
        AtomicBoolean waits = new AtomicBoolean(true);
        Runnable endWait = () -> {
            if (waits.getAndSet(false)) {
                // If the call has ended, this closes the response.
                Calls.answer(call, response);
            }
        };
        Ticket ticket = response.reserveLater(in, () -> Calls.runOn(caller.eventLoop(), call, context, endWait));
        if (ticket == null || ticket.request()) {
            endWait.run();
        } else {
            context.addListener(ended -> endWait.run(), Runnable::run);
        }
    }
}
