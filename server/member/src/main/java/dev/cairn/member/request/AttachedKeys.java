package dev.cairn.member.request;

import dev.cairn.lease.Lessor;
import dev.cairn.proto.EtcdError;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/**
 * Lets calls wait until the lessor knows which keys are attached to which lease. For a while after a start, or after a
 * snapshot has replaced the store, it does not. Thread-safe; never blocks.
 */
public interface AttachedKeys {
    /**
     * Completes with true, on the executor, once the attached keys are known. They may be unknown again by the time the
     * completion runs, if the store was replaced in between. Fails with TOO_MANY_REQUESTS on the calling thread, and
     * with STOPPED on the executor.
     *
     * @param executor runs the completion; if it rejects the task, the call has ended and the completion is not called
     */
    void await(Executor executor, Completion<Boolean> then);

    /** The attached keys of this lessor. {@link Lessor#whenAttached} bounds how many calls may wait. */
    static AttachedKeys of(Lessor lessor) {
        return (executor, then) -> {
            boolean taken = lessor.whenAttached(attached -> resume(executor, () -> {
                if (attached) {
                    then.complete(true);
                } else {
                    then.fail(EtcdError.STOPPED);
                }
            }));
            if (!taken) {
                then.fail(EtcdError.TOO_MANY_REQUESTS);
            }
        };
    }

    private static void resume(Executor executor, Runnable rest) {
        try {
            executor.execute(rest);
        } catch (RejectedExecutionException e) {
            // The connection is closed and its calls have ended. The calling thread, which may run the apply loop, must
            // continue.
            return;
        }
    }
}
