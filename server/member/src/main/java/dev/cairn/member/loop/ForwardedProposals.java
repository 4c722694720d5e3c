package dev.cairn.member.loop;

import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.Message;
import java.util.ArrayDeque;
import java.util.List;
import java.util.function.Consumer;

/**
 * Proposals of other members that the Raft core has not accepted yet. Their senders never repeat them, so each one that
 * is dropped makes a client wait for its timeout. They wait here while leadership moves or the log is behind.
 *
 * <p>Bounded by bytes, and by the timeout of a request. Small requests have as much room again beyond the limit, so
 * that a flood of large values does not cost the leases and locks that travel with them. Confined to the Raft loop.
 */
final class ForwardedProposals {
    private record Waiting(Message message, boolean beyondLimit, long deadlineNanos) {}

    private final long bytesMax;
    private final int largeBytes;
    private final long timeoutNanos;
    private final ArrayDeque<Waiting> waiting = new ArrayDeque<>();
    private long bytes;
    private long bytesBeyond;

    ForwardedProposals(LoopLimits limits, long timeoutNanos) {
        this.bytesMax = limits.forwardedBytesMax();
        this.largeBytes = limits.largeBytes();
        this.timeoutNanos = timeoutNanos;
    }

    /** Drops the requests for which there is no room. */
    void add(Message proposal, long nowNanos) {
        if (bytes < bytesMax) {
            waiting.add(new Waiting(proposal, false, nowNanos + timeoutNanos));
            bytes += MessageSize.bytesOf(proposal);
            return;
        }
        List<Entry> small = proposal.entries().stream()
                .filter(entry -> entry.payloadBytes() < largeBytes)
                .toList();
        if (!small.isEmpty() && bytesBeyond < bytesMax) {
            Message kept = proposal.toBuilder().entries(small).build();
            waiting.add(new Waiting(kept, true, nowNanos + timeoutNanos));
            bytesBeyond += MessageSize.bytesOf(kept);
        }
    }

    long bytes() {
        return bytes + bytesBeyond;
    }

    boolean isEmpty() {
        return waiting.isEmpty();
    }

    /** Gives the core all proposals that have not timed out, and returns their number. */
    int drainTo(Consumer<Message> core, long nowNanos) {
        expire(nowNanos);
        int count = waiting.size();
        while (!waiting.isEmpty()) {
            core.accept(take());
        }
        return count;
    }

    /** Drops the proposals for which no client waits any more. */
    void expire(long nowNanos) {
        while (!waiting.isEmpty() && waiting.getFirst().deadlineNanos() - nowNanos <= 0) {
            take();
        }
    }

    private Message take() {
        Waiting oldest = waiting.remove();
        long size = MessageSize.bytesOf(oldest.message());
        if (oldest.beyondLimit()) {
            bytesBeyond -= size;
        } else {
            bytes -= size;
        }
        return oldest.message();
    }
}
