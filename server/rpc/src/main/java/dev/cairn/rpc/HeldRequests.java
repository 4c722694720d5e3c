package dev.cairn.rpc;

import dev.cairn.member.request.Completion;
import dev.cairn.member.request.ReadGate;
import dev.cairn.serving.RequestHolders;
import dev.cairn.serving.ServedCall;

/**
 * Makes the member's core a holder of the current call's request while it has a completion of that call. Requests get
 * into the core through a proposer or a read gate. Stateless.
 */
public final class HeldRequests {
    private HeldRequests() {}

    /** Returns the gate for services. */
    public static ReadGate gate(ReadGate core) {
        return completion -> core.await(until(completion));
    }

    /** Holds the request until the returned completion has its outcome. */
    static <T> Completion<T> until(Completion<T> completion) {
        RequestHolders holders = ServedCall.holdersOfCurrentRequest();
        if (holders == null) {
            return completion;
        }
        holders.retain();
        return Completion.of(
                value -> {
                    holders.release();
                    completion.complete(value);
                },
                error -> {
                    holders.release();
                    completion.fail(error);
                },
                completion::isAbandoned);
    }
}
