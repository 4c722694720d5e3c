package dev.cairn.member.loop;

import dev.cairn.loops.Mailbox;
import dev.cairn.loops.QueueView;
import dev.cairn.raft.RaftNode;
import dev.cairn.raft.message.ConfChange;
import dev.cairn.raft.message.Message;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The input of the Raft loop from other threads. Any thread adds; the Raft loop takes.
 *
 * <p>Messages from other members are bounded, and dropped when the queue is full; their senders repeat them, as Raft
 * allows. Responses from the log and apply loops must not be lost. Their number is small: each belongs to one request
 * of the core, and the core bounds the requests in flight.
 */
public final class RaftInbox {
    /** A batch has become durable, or has been applied. */
    sealed interface Report permits Durable, Applied, Installed {}

    record Durable(Message append) implements Report {}

    record Applied(Message batch, List<ConfChange> confChanges) implements Report {}

    /** The store now holds the content of the snapshot. */
    record Installed(Message append) implements Report {}

    /** Members to report to the core. Each set holds a member at most once. */
    private final Set<Long> unreachable = ConcurrentHashMap.newKeySet();

    private final Set<Long> gone = ConcurrentHashMap.newKeySet();
    private final Set<Long> snapshotsLost = ConcurrentHashMap.newKeySet();
    private final Set<Long> snapshotsDelivered = ConcurrentHashMap.newKeySet();
    private final AtomicInteger ticksToSkip = new AtomicInteger();
    private final Runnable wake;
    private final Function<Message, @Nullable Message> filter;
    private final Mailbox<Message> messages;
    private final Mailbox<Report> answers;
    private volatile boolean held;

    /**
     * @param wake wakes the thread of the Raft loop
     * @param onAnswer used instead of {@code wake} after answers of the log and apply loops, which hold no lock
     * @param filter returns what the Raft loop gets in place of a message of another member, or null to drop it
     */
    public RaftInbox(LoopLimits limits, Runnable wake, Runnable onAnswer, Function<Message, @Nullable Message> filter) {
        this.filter = filter;
        this.wake = wake;
        messages = new Mailbox<>(limits.messagesMax(), limits.queueBytesMax(), MessageSize::bytesOf, wake);
        answers = new Mailbox<>(Integer.MAX_VALUE, Long.MAX_VALUE, answer -> 1, onAnswer);
    }

    /** Asks the Raft loop to pass this many ticks to the core at once, if it knows no leader then. */
    public void skipTicks(int ticks) {
        ticksToSkip.set(ticks);
        wake.run();
    }

    /** Returns and clears the number of ticks to skip. Raft loop only. */
    int takeSkippedTicks() {
        return ticksToSkip.get() == 0 ? 0 : ticksToSkip.getAndSet(0);
    }

    /** Adds a message from another member. Returns false if it was dropped. */
    public boolean deliver(Message message) {
        return messages.offer(message);
    }

    /** Keeps the messages of other members, at least those that are delivered from now on, until {@link #release}. */
    public void hold() {
        held = true;
    }

    public boolean isHeld() {
        return held;
    }

    public void release() {
        held = false;
        wake.run();
    }

    /** Reports that the content of this storage message is durable. */
    public void durable(Message append) {
        answers.put(new Durable(append));
    }

    /** Reports that the committed entries of the message are applied. */
    public void applied(Message batch, List<ConfChange> confChanges) {
        answers.put(new Applied(batch, confChanges));
    }

    /** Reports that the store now holds the snapshot of the message. */
    public void installed(Message append) {
        answers.put(new Installed(append));
    }

    /** Reports that the last message to the member could not be delivered. */
    public void unreachable(long memberId) {
        unreachable.add(memberId);
        wake.run();
    }

    /** Reports that the member's process seems to have ended. */
    public void gone(long memberId) {
        gone.add(memberId);
        wake.run();
    }

    /** Reports that a snapshot for the member could not be delivered. */
    public void snapshotLost(long memberId) {
        snapshotsLost.add(memberId);
        wake.run();
    }

    /** Reports that the member has received a snapshot. */
    public void snapshotDelivered(long memberId) {
        snapshotsDelivered.add(memberId);
        wake.run();
    }

    /** Passes the reports about other members to the core. Raft loop only. */
    int reportTo(RaftNode raft) {
        return drain(snapshotsLost, raft, (core, member) -> core.reportSnapshot(member, false))
                + drain(snapshotsDelivered, raft, (core, member) -> core.reportSnapshot(member, true))
                + drain(unreachable, raft, RaftNode::reportUnreachable)
                + drain(gone, raft, RaftNode::reportStopped);
    }

    private static int drain(Set<Long> members, RaftNode raft, ObjLongConsumer<RaftNode> report) {
        int work = 0;
        for (Long member : members) {
            if (members.remove(member)) {
                report.accept(raft, member);
                work++;
            }
        }
        return work;
    }

    @Nullable
    Message nextMessage() {
        // In this order: a message that is delivered after a hold has begun must not pass an earlier check.
        while (!messages.isEmpty() && !held) {
            Message next = messages.poll();
            Message passed = next == null ? null : filter.apply(next);
            if (passed != null) {
                return passed;
            }
        }
        return null;
    }

    @Nullable
    Report nextAnswer() {
        return answers.poll();
    }

    /** The fill level of the queue of messages. */
    public QueueView queue() {
        return messages;
    }
}
