package dev.cairn.rpc;

import dev.cairn.http2.ResponsePermits;
import dev.cairn.http2.WireMessage;
import dev.cairn.member.api.QuotaEntry;
import dev.cairn.member.api.ResponseHeaders;
import dev.cairn.memory.MemoryAccount;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.ResponseShare;
import dev.cairn.mvcc.range.StoreResponse;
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
    private final MemoryAccount responses;

    /** Must be created in the context of the call. */
    WriteCall(StreamObserver<WireMessage> call, ResponseHeaders headers, MemoryAccount responses) {
        super(call);
        this.call = call;
        this.headers = headers;
        this.responses = responses;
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
        if (ResponsePermits.isExempt(response.heldBytes())) {
            Calls.answer(call, response);
        } else {
            answerWithRoom(response);
        }
    }

    private void answerWithRoom(WireMessage response) {
        ResponseShare memory = ResponseShare.urgent(responses);
        try {
            memory.take(response.unreadBytes());
        } catch (KvException e) {
            // There is no room to wait in either. The transport sends the response at once, or drops it.
            Calls.answer(call, response);
            return;
        }
        AtomicBoolean waits = new AtomicBoolean(true);
        Runnable endWait = () -> {
            if (waits.getAndSet(false)) {
                memory.close();
                // If the call has ended, this closes the response.
                Calls.answer(call, response);
            }
        };
        if (ResponsePermits.tryAcquire(context, response.heldBytes(), endWait)) {
            Calls.answer(call, response);
            memory.close();
        } else {
            context.addListener(ended -> endWait.run(), Runnable::run);
        }
    }
}
