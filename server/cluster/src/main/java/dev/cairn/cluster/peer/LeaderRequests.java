package dev.cairn.cluster.peer;

import dev.cairn.member.api.MemberStatus;
import dev.cairn.peers.PeerClient;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/**
 * Sends requests to the leader, and gives each up as soon as this member knows another leader. A leader that is frozen
 * or cut off neither answers nor closes the connection. Thread-safe; never blocks.
 */
final class LeaderRequests {
    private static final long RETRY_MILLIS = 50;

    /** The check is short, so it runs on the JDK's timer thread and cannot be rejected. */
    private static final Executor SOON =
            CompletableFuture.delayedExecutor(RETRY_MILLIS, TimeUnit.MILLISECONDS, Runnable::run);

    private final MemberStatus status;
    private final PeerClient client;
    private final Executor later;

    /** @param executor runs what is due {@link #later} */
    LeaderRequests(MemberStatus status, PeerClient client, Executor executor) {
        this.status = status;
        this.client = client;
        this.later = CompletableFuture.delayedExecutor(RETRY_MILLIS, TimeUnit.MILLISECONDS, executor);
    }

    /** Runs a task after the pause between two attempts. */
    void later(Runnable task) {
        later.execute(task);
    }

    /** The future fails without a response by the deadline, and when {@code leader} has been replaced. */
    CompletableFuture<PeerClient.Reply> post(
            long leader, String url, String path, Map<String, String> headers, byte[] body, long deadlineNanos) {
        Duration left = Duration.ofNanos(Math.max(1, deadlineNanos - System.nanoTime()));
        CompletableFuture<PeerClient.Reply> reply = client.exchange("POST", url, path, headers, body, left);
        cancelWhenReplaced(leader, reply);
        return reply;
    }

    private void cancelWhenReplaced(long leader, CompletableFuture<?> reply) {
        long current = status.leader();
        if (current != 0 && current != leader) {
            reply.cancel(false);
        } else if (!reply.isDone()) {
            SOON.execute(() -> cancelWhenReplaced(leader, reply));
        }
    }
}
