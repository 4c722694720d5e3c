package dev.cairn.rpc;

import dev.cairn.loops.FairReads;
import dev.cairn.member.entry.QuotaEntry;
import dev.cairn.member.request.EtcdErrors;
import dev.cairn.member.request.ResponseHeaders;
import dev.cairn.memory.MemoryQueue.Ticket;
import dev.cairn.memory.ResponseLanes;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.range.PostponedRanges;
import dev.cairn.mvcc.range.StoreResponse;
import dev.cairn.serving.WireMessage;
import io.grpc.Context;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Answers one write of {@code KV} when it is applied. A write cannot be repeated, so a long response waits for room
 * with its key-values still in the store. The long ranges of a transaction are read first, on the readers' threads.
 * Thread-safe.
 */
final class WriteCall extends Calls.Forwarding<StoreResponse> {
    private final StreamObserver<WireMessage> call;
    private final Context context = Context.current();
    private final ResponseHeaders headers;
    private final FairReads readers;
    private final Caller caller = Caller.current();

    /** Must be created in the context of the call. */
    WriteCall(StreamObserver<WireMessage> call, ResponseHeaders headers, FairReads readers) {
        super(call);
        this.call = call;
        this.headers = headers;
        this.readers = readers;
    }

    @Override
    public void complete(StoreResponse result) {
        PostponedRanges ranges = result.postponed();
        if (ranges == null) {
            answer(result);
        } else {
            readAndAnswer(ranges);
        }
    }

    private void readAndAnswer(PostponedRanges ranges) {
        ranges.deliverTo(this::answer, this::failRanges);
        context.addListener(ended -> ranges.cancel(), Runnable::run);
        Executor turn = ranges.sortsMany() ? readers.serial() : readers.of(caller.connection());
        try {
            turn.execute(() -> ranges.read(() -> Calls.endSlice(readers, call)));
        } catch (RejectedExecutionException e) {
            ranges.drop();
        }
    }

    private void failRanges(Throwable failure) {
        if (failure instanceof KvException refusal) {
            fail(EtcdErrors.of(refusal));
        } else {
            Calls.fail(call, failure);
        }
    }

    private void answer(StoreResponse result) {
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
