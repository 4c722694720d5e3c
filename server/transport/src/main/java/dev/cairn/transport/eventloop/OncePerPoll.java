package dev.cairn.transport.eventloop;

import io.grpc.netty.shaded.io.netty.util.concurrent.EventExecutor;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;

/**
 * An action that the event loops of a group postpone until they have read all sockets of the current poll, and then run
 * once. An event loop runs its tasks after its sockets, so submitting a task is enough. Other threads run a second
 * action instead, at once. Thread-safe, if the actions are.
 */
final class OncePerPoll implements Runnable {
    private final List<OfLoop> loops = new ArrayList<>();
    private final Runnable action;
    private final Runnable elsewhere;

    OncePerPoll(Iterable<EventExecutor> group, Runnable action, Runnable elsewhere) {
        this.action = action;
        this.elsewhere = elsewhere;
        group.forEach(loop -> loops.add(new OfLoop(loop)));
    }

    @Override
    public void run() {
        for (OfLoop loop : loops) {
            if (loop.executor.inEventLoop()) {
                loop.schedule();
                return;
            }
        }
        elsewhere.run();
    }

    /** The pending request of one event loop. Confined to that loop. */
    private final class OfLoop implements Runnable {
        private final EventExecutor executor;
        private boolean submitted;

        OfLoop(EventExecutor executor) {
            this.executor = executor;
        }

        void schedule() {
            if (submitted) {
                return;
            }
            try {
                executor.execute(this);
                submitted = true;
            } catch (RejectedExecutionException e) {
                // The loop is shutting down and runs no further task.
                elsewhere.run();
            }
        }

        @Override
        public void run() {
            submitted = false;
            action.run();
        }
    }
}
