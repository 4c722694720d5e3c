package dev.cairn.watch;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** A transport and an executor controlled step by step by the test. Confined to the test's thread. */
final class ManualOutput implements WatchOutput {
    private final ArrayDeque<Runnable> tasks = new ArrayDeque<>();
    private final List<WatchResponse> received = new ArrayList<>();
    private final List<Integer> sizes = new ArrayList<>();

    /** How many more responses the transport takes before it is not ready. */
    private int window = Integer.MAX_VALUE;

    private Predicate<KeyRange> permitted = range -> true;
    private boolean unreadyOnce;
    private boolean reportedUnready;
    private @Nullable Failure failure;

    @Override
    public boolean isReady() {
        boolean ready = window > 0 && !unreadyOnce;
        unreadyOnce = false;
        reportedUnready |= !ready;
        return ready;
    }

    @Override
    public boolean permits(KeyRange range) {
        return permitted.test(range);
    }

    void permitOnly(Predicate<KeyRange> ranges) {
        permitted = ranges;
    }

    @Override
    public void send(EncodedResponse response) {
        if (window == 0 || failure != null) {
            throw new AssertionError("sent although the transport was not ready or had failed");
        }
        window--;
        ByteString bytes = response.toByteString();
        if (bytes.size() != response.size()) {
            throw new AssertionError("size is " + response.size() + ", wrote " + bytes.size());
        }
        sizes.add(bytes.size());
        try {
            WatchResponse decoded = WatchResponse.parseFrom(bytes);
            if (decoded.getEventsCount() != response.events()) {
                throw new AssertionError("counted " + response.events() + " events in " + decoded);
            }
            // No unknown fields, and the same field order as protobuf's own encoding.
            if (!decoded.toByteString().equals(bytes)) {
                throw new AssertionError("not the canonical encoding of " + decoded);
            }
            received.add(decoded);
        } catch (InvalidProtocolBufferException e) {
            throw new AssertionError(e);
        }
    }

    @Override
    public void execute(Runnable task) {
        tasks.addLast(task);
    }

    @Override
    public void fail(Failure failure) {
        if (this.failure != null) {
            throw new AssertionError("failed twice");
        }
        this.failure = failure;
    }

    @Nullable
    Failure failure() {
        return failure;
    }

    /** Sets the window; returns whether the test must call {@link WatchStream#onReady}. */
    boolean setWindow(int responses) {
        window = responses;
        boolean report = reportedUnready && responses > 0;
        if (report) {
            reportedUnready = false;
        }
        return report;
    }

    /** Makes the next check fail, as if another connection held the port's memory for a moment. */
    void beUnreadyOnce() {
        unreadyOnce = true;
    }

    boolean runTask() {
        Runnable task = tasks.pollFirst();
        if (task == null) {
            return false;
        }
        task.run();
        return true;
    }

    int waitingTasks() {
        return tasks.size();
    }

    List<Integer> sizes() {
        return sizes;
    }

    /** Returns and clears the received responses. */
    List<WatchResponse> take() {
        List<WatchResponse> taken = List.copyOf(received);
        received.clear();
        return taken;
    }
}
