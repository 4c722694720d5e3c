package dev.cairn.raft;

import com.google.protobuf.ByteString;
import dev.cairn.raft.message.IdSet;
import dev.cairn.raft.message.Message;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Reads that a leader has received and not yet granted (section 6.4 of the Raft dissertation).
 *
 * <p>Confined to the leader role. They are discarded when the leadership ends, and the callers have to retry. A read
 * first waits until the leader has committed an entry of its own term, because only then does the leader know how far
 * the log is committed. With {@link ReadOnlyOption#SAFE}, it then waits until a quorum has responded to a heartbeat
 * that was sent after the read arrived. A heartbeat carries the context of the newest read, and its responses also
 * confirm all older reads.
 *
 * <p>Each of the two queues is bounded. A read that exceeds the bound is dropped; for the caller, this looks like a
 * lost message.
 */
final class PendingReads {
    private static final int READS_MAX = 10_000;

    /** A read, and the commit index when the leader started to process it. */
    record Read(Message request, long index) {
        ByteString context() {
            return request.entries().get(0).data();
        }
    }

    private final List<Message> beforeFirstCommit = new ArrayList<>();
    private final LinkedHashMap<ByteString, Unconfirmed> unconfirmed = new LinkedHashMap<>();
    private @Nullable ByteString newest;

    private static final class Unconfirmed {
        private final Read read;
        private IdSet confirmedBy = IdSet.EMPTY;

        Unconfirmed(Read read) {
            this.read = read;
        }
    }

    /** Queues a read until the leader has committed an entry in its term. Returns false if the queue is full. */
    boolean addBeforeFirstCommit(Message request) {
        return beforeFirstCommit.size() < READS_MAX && beforeFirstCommit.add(request);
    }

    /** Removes and returns the reads that waited for the first commit. */
    List<Message> takeBeforeFirstCommit() {
        List<Message> taken = List.copyOf(beforeFirstCommit);
        beforeFirstCommit.clear();
        return taken;
    }

    /** Queues a read until a quorum has confirmed the leader. Returns false if the queue is full. */
    boolean add(Read read) {
        if (unconfirmed.containsKey(read.context())) {
            return true;
        }
        if (unconfirmed.size() >= READS_MAX) {
            return false;
        }
        unconfirmed.put(read.context(), new Unconfirmed(read));
        newest = read.context();
        return true;
    }

    /** The context for the next heartbeat: that of the newest read, or empty if there is none. */
    ByteString newestContext() {
        ByteString context = newest;
        return context == null ? ByteString.EMPTY : context;
    }

    /** Records that a member has responded to a heartbeat with this context. Returns all members that have. */
    IdSet confirm(long member, ByteString context) {
        Unconfirmed waiting = unconfirmed.get(context);
        if (waiting == null) {
            return IdSet.EMPTY;
        }
        waiting.confirmedBy = waiting.confirmedBy.with(member);
        return waiting.confirmedBy;
    }

    /** Removes and returns the read with this context and all older ones, in order of arrival. */
    List<Read> takeUpTo(ByteString context) {
        List<Read> taken = new ArrayList<>();
        if (!unconfirmed.containsKey(context)) {
            return taken;
        }
        Iterator<Map.Entry<ByteString, Unconfirmed>> oldestFirst =
                unconfirmed.entrySet().iterator();
        while (oldestFirst.hasNext()) {
            Map.Entry<ByteString, Unconfirmed> next = oldestFirst.next();
            oldestFirst.remove();
            taken.add(next.getValue().read);
            if (next.getKey().equals(context)) {
                break;
            }
        }
        if (unconfirmed.isEmpty()) {
            newest = null;
        }
        return taken;
    }
}
