package dev.cairn.http2;

import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;

/**
 * The streams of a connection that have data to send and window for it. The classes of {@link Priority} take turns, and
 * so do the streams within each class. So the response to a renewal waits for a few frames, however many lists are in
 * progress. Confined to the connection's event loop.
 */
final class SendQueue {
    /** A class of streams, with the number of full frames that it may send in its turn. */
    enum Priority {
        /** All that the stream has to send fits into one frame. */
        SHORT(7),
        /** A list that is slowed down takes longer, but a watch that is slowed down falls ever further behind. */
        EVENTS(7),
        BULK(1);

        private final int turnBytes;

        Priority(int frames) {
            this.turnBytes = frames * Http2.MIN_FRAME_BYTES_MAX;
        }
    }

    /** A stream with data to send. */
    interface Sender {
        /** Writes at most one frame, and returns the length of its data. */
        int writeSome();

        boolean isClosed();
    }

    private static final Priority[] PRIORITIES = Priority.values();

    private final List<Queue<Sender>> queues = List.of(new ArrayDeque<>(1), new ArrayDeque<>(1), new ArrayDeque<>(1));
    private int size;
    private int current;
    private int turnBytesLeft;

    /** The number of streams, including some that have ended. */
    int size() {
        return size;
    }

    boolean isEmpty() {
        return size == 0;
    }

    void add(Sender stream, Priority priority) {
        queues.get(priority.ordinal()).add(stream);
        size++;
    }

    /** Lets the next stream write one frame, and returns the length of its data. The queue must not be empty. */
    int writeNext() {
        while (turnBytesLeft <= 0 || queues.get(current).isEmpty()) {
            current = (current + 1) % PRIORITIES.length;
            turnBytesLeft = PRIORITIES[current].turnBytes;
        }
        size--;
        int written = queues.get(current).remove().writeSome();
        turnBytesLeft -= written;
        return written;
    }

    void removeEnded() {
        size = 0;
        for (Queue<Sender> queue : queues) {
            queue.removeIf(Sender::isClosed);
            size += queue.size();
        }
    }
}
