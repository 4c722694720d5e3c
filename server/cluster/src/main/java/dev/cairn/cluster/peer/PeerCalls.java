package dev.cairn.cluster.peer;

import dev.cairn.loops.NanoClock;
import dev.cairn.peers.PeerClient;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** What a request to the leader needs from outside: the network and time. Thread-safe; never blocks. */
public interface PeerCalls {
    /** The call fails at the limit. Cancelling the result ends it. */
    CompletableFuture<PeerClient.Reply> post(
            String url, String path, Map<String, String> headers, byte[] body, Duration limit);

    /** Runs a task after a delay, unless the member has stopped by then. */
    void schedule(Duration delay, Runnable task);

    NanoClock clock();

    /**
     * @param timer not the JDK's, whose one thread an embedding application may block
     * @param executor runs the scheduled tasks
     */
    static PeerCalls over(PeerClient client, ScheduledExecutorService timer, Executor executor) {
        return new PeerCalls() {
            @Override
            public CompletableFuture<PeerClient.Reply> post(
                    String url, String path, Map<String, String> headers, byte[] body, Duration limit) {
                return client.exchange("POST", url, path, headers, body, limit);
            }

            @Override
            public void schedule(Duration delay, Runnable task) {
                try {
                    var _ = timer.schedule(() -> execute(task), delay.toNanos(), TimeUnit.NANOSECONDS);
                } catch (RejectedExecutionException e) {
                    // The event loops have ended, and with them the connection of the client.
                }
            }

            private void execute(Runnable task) {
                try {
                    executor.execute(task);
                } catch (RejectedExecutionException e) {
                    // A request that is dropped here would never be answered.
                    task.run();
                }
            }

            @Override
            public NanoClock clock() {
                return NanoClock.SYSTEM;
            }
        };
    }
}
