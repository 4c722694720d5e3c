package dev.cairn.rpc.concurrency;

import com.google.protobuf.ByteString;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.RangeResponse;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import dev.cairn.proto.mvccpb.Event;
import dev.cairn.proto.mvccpb.KeyValue;
import io.grpc.Status;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Waits until all keys of a name that were created up to a given revision are gone. It watches only the newest of them,
 * and reads again when that one is gone, because older keys may still exist. So each release wakes one waiting call,
 * and a wake-up costs one range and at most one watch, however many calls wait.
 *
 * <p>Confined to the event loop of the call.
 */
final class PredecessorWait {
    private final MemberCalls calls;
    private final ByteString name;
    private final long lastCreateRevision;
    private final Runnable gone;
    private final Consumer<Status> failed;
    private MemberCalls.@Nullable Watch watch;
    private boolean found;
    private boolean cancelled;

    /** @param lastCreateRevision waits for keys that were created at or before this revision */
    PredecessorWait(
            MemberCalls calls, ByteString name, long lastCreateRevision, Runnable gone, Consumer<Status> failed) {
        this.calls = calls;
        this.name = name;
        this.lastCreateRevision = lastCreateRevision;
        this.gone = gone;
        this.failed = failed;
    }

    void findPredecessor() {
        calls.call(
                KVGrpc.getRangeMethod(),
                ContenderKeys.lastUpTo(name, lastCreateRevision),
                new InnerCallListener<RangeResponse>() {
                    @Override
                    public void complete(RangeResponse response) {
                        if (!cancelled) {
                            onRange(response);
                        }
                    }

                    @Override
                    public void fail(Status status) {
                        if (!cancelled) {
                            failed.accept(status);
                        }
                    }
                });
    }

    /** Whether there was any key to wait for. */
    boolean found() {
        return found;
    }

    void cancel() {
        cancelled = true;
        endWatch();
    }

    private void onRange(RangeResponse response) {
        if (response.getKvsCount() == 0) {
            gone.run();
            return;
        }
        found = true;
        KeyValue predecessor = response.getKvs(0);
        WatchCreateRequest request = WatchCreateRequest.newBuilder()
                .setKey(predecessor.getKey())
                .setStartRevision(response.getHeader().getRevision())
                .build();
        MemberCalls.Watch opened = calls.watch(request, new MemberCalls.WatchListener() {
            @Override
            public void onResponse(WatchResponse events) {
                if (!cancelled) {
                    onEvents(events);
                }
            }

            @Override
            public void onClosed(Status status) {
                if (!cancelled) {
                    failed.accept(status);
                }
            }
        });
        watch = opened;
        opened.next();
    }

    private void onEvents(WatchResponse response) {
        boolean deleted =
                response.getEventsList().stream().anyMatch(event -> event.getType() == Event.EventType.DELETE);
        // Compaction may overtake a new watch. The predecessor is then read again.
        if (deleted || response.getCompactRevision() != 0) {
            endWatch();
            findPredecessor();
        } else if (response.getCanceled()) {
            endWatch();
            failed.accept(ErrorTranslation.ofWatch(response));
        } else if (watch != null) {
            watch.next();
        }
    }

    private void endWatch() {
        if (watch != null) {
            watch.cancel();
            watch = null;
        }
    }
}
