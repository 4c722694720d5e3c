package dev.cairn.simulation;

import dev.cairn.member.lease.KeepAliveStreams;
import dev.cairn.member.request.Completion;
import dev.cairn.proto.EtcdError;
import java.util.ArrayDeque;
import java.util.Queue;

/**
 * One keep-alive stream to a process, which all holders there share, as the leases of a Go client do. So the renewal of
 * one lease can delay those of others.
 */
final class SimKeepAlive implements KeepAliveStreams.Client {
    /**
     * A confirmation, the end of a checkpoint or of an expiry, the confirmation of an unknown lease, and the way to the
     * leader. All may happen twice, for a result that has waited.
     */
    private static final int RENEWAL_STEPS = 8;

    private record Unread(long lease, Completion<Long> completion, Runnable onDropped) {}

    private final SimProcess process;
    private final Queue<Unread> unread = new ArrayDeque<>();
    private final Queue<Completion<Long>> unanswered = new ArrayDeque<>();
    private final KeepAliveStreams.KeepAliveStream stream;
    private boolean requested;
    private boolean ended;

    SimKeepAlive(SimProcess process) {
        this.process = process;
        stream = process.core.leases().streams().open(this);
    }

    /** @param onDropped runs if the stream ends before the member has read the renewal */
    void send(long lease, Completion<Long> completion, Runnable onDropped) {
        unread.add(new Unread(lease, completion, onDropped));
        process.execute(this::deliver);
    }

    private void deliver() {
        if (requested && !unread.isEmpty()) {
            requested = false;
            Unread next = unread.remove();
            unanswered.add(process.requests.open("a renewal", RENEWAL_STEPS, next.completion()));
            stream.receive(next.lease()).complete(true);
        }
    }

    @Override
    public void request() {
        requested = true;
        process.execute(this::deliver);
    }

    @Override
    public void respond(long lease, long ttlSeconds) {
        unanswered.remove().complete(ttlSeconds);
    }

    @Override
    public void fail(EtcdError error) {
        ended = true;
        unanswered.forEach(completion -> completion.fail(error));
        for (Unread dropped = unread.poll(); dropped != null; dropped = unread.poll()) {
            dropped.onDropped().run();
            dropped.completion().fail(error);
        }
    }

    @Override
    public void complete() {
        throw new AssertionError("leases: a stream ends before its client has ended it");
    }

    @Override
    public boolean hasLeft() {
        return ended;
    }
}
