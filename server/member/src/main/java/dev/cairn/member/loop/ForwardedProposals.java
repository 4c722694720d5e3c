package dev.cairn.member.loop;

import dev.cairn.raft.message.Message;
import java.util.ArrayDeque;
import java.util.function.Predicate;

/**
 * Proposals of other members that the Raft core has not accepted yet. Their senders never repeat them, so each one that
 * is dropped makes a client wait for its timeout. They wait here while leadership moves or the log is behind.
 *
 * <p>Bounded by bytes, and by the timeout of a request. Confined to the Raft loop.
 */
final class ForwardedProposals {
    private record Waiting(Message message, long deadlineNanos) {}

    private final long bytesMax;
    private final long timeoutNanos;
    private final ArrayDeque<Waiting> fresh = new ArrayDeque<>();
    private final ArrayDeque<Waiting> refused = new ArrayDeque<>();
    private long bytes;

    ForwardedProposals(HeapShare heap, long timeoutNanos) {
        this.bytesMax = heap.queueBytesMax() / 4;
        this.timeoutNanos = timeoutNanos;
    }

    /** Drops the message if the limit is reached. */
    void add(Message proposal, long nowNanos) {
        if (bytes < bytesMax) {
            fresh.add(new Waiting(proposal, nowNanos + timeoutNanos));
            bytes += HeapShare.bytesOf(proposal);
        }
    }

    /** Offers the proposals to the core, and returns how many it has accepted. Others wait for {@link #retry}. */
    int offerTo(Predicate<Message> core) {
        int accepted = 0;
        for (Waiting next = fresh.poll(); next != null; next = fresh.poll()) {
            if (core.test(next.message())) {
                bytes -= HeapShare.bytesOf(next.message());
                accepted++;
            } else {
                refused.add(next);
            }
        }
        return accepted;
    }

    /** Lets refused proposals be offered again, and drops those for which no client waits any more. */
    void retry(long nowNanos) {
        while (!refused.isEmpty()) {
            fresh.addFirst(refused.removeLast());
        }
        while (!fresh.isEmpty() && fresh.getFirst().deadlineNanos() - nowNanos <= 0) {
            bytes -= HeapShare.bytesOf(fresh.remove().message());
        }
    }
}
