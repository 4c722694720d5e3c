package dev.cairn.remote;

import dev.cairn.clientcore.port.CallStream;
import dev.cairn.proto.etcdserverpb.WatchRequest;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import io.grpc.Status;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * One watch on a {@link RemoteWatchStream}, with the responses that its reader has not asked for yet. The methods of
 * {@link CallStream} are for any thread; the state is confined to {@code etcd-io}.
 */
final class RemoteWatcher implements CallStream<WatchRequest> {
    private static final int BACKLOG_BYTES_MAX = 1 << 20;

    final WatchRequest creation;
    private final Network network;
    private final CallStream.Listener<WatchResponse> listener;
    private final Deque<WatchResponse> backlog = new ArrayDeque<>(1);
    private long backlogBytes;
    private boolean demanded = true;

    /** The watcher's stream. It is null before the watcher has joined a stream, and after it has left. */
    private @Nullable RemoteWatchStream stream;

    /** The status that the listener gets after the backlog, once the watcher has ended. */
    private @Nullable Status ending;

    RemoteWatcher(Network network, WatchRequest creation, CallStream.Listener<WatchResponse> listener) {
        this.network = network;
        this.creation = creation;
        this.listener = listener;
    }

    void join(RemoteWatchStream joined) {
        stream = joined;
    }

    /** Returns whether the reader waits for a response. */
    boolean isWaiting() {
        return demanded;
    }

    /** The fragments of one response get more room, because a watch that resumes needs all of a revision again. */
    boolean isFull() {
        return !backlog.isEmpty()
                && backlogBytes
                        > (backlog.getLast().getFragment() ? MemberConnection.RESPONSE_BYTES_MAX : BACKLOG_BYTES_MAX);
    }

    void accept(WatchResponse response) {
        backlog.add(response);
        backlogBytes += response.getSerializedSize();
        deliver();
    }

    /** The watcher has left its stream. */
    void end(Status status) {
        stream = null;
        ending = status;
        deliver();
    }

    private void deliver() {
        if (demanded && !backlog.isEmpty()) {
            demanded = false;
            WatchResponse response = backlog.remove();
            backlogBytes -= response.getSerializedSize();
            listener.onReply(new RemoteCall.Decoded<>(response));
        }
        if (ending != null && backlog.isEmpty()) {
            listener.onClose(ending);
            ending = null;
        }
    }

    @Override
    public void offer(WatchRequest progress) {
        network.execute(() -> {
            if (stream != null) {
                stream.requestProgress(progress);
            }
        });
    }

    @Override
    public void next() {
        network.execute(() -> {
            demanded = true;
            deliver();
            if (stream != null) {
                stream.readIfAwaited();
            }
        });
    }

    @Override
    public void cancel() {
        network.execute(() -> {
            backlog.clear();
            deliver();
            if (stream != null) {
                stream.remove(this, Status.CANCELLED);
            }
        });
    }
}
