package dev.cairn.schedules;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.cairn.proto.etcdserverpb.WatchCancelRequest;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import dev.cairn.proto.etcdserverpb.WatchProgressRequest;
import dev.cairn.proto.etcdserverpb.WatchRequest;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import dev.cairn.proto.mvccpb.Event;
import dev.cairn.watch.EncodedResponse;
import dev.cairn.watch.WatchHub;
import dev.cairn.watch.WatchOutput;
import dev.cairn.watch.WatchStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Executor;

/**
 * One watch stream and what it has received. Requests may be made on any thread; the state is confined to the stream's
 * loop, and is checked when that is idle.
 */
final class WatchClient implements WatchOutput {
    private static final class Watcher {
        final String key;
        final List<Long> revisions = new ArrayList<>();
        long from;
        boolean ended;

        Watcher(String key, long from) {
            this.key = key;
            this.from = from;
        }
    }

    /** The keys that each revision writes, from revision 2 on. */
    private final List<String> history;

    private final Executor loop;
    private final int window;
    private final WatchStream stream;
    private final Map<Long, Watcher> watchers = new TreeMap<>();
    private int room;
    private boolean reopening;
    private boolean closed;
    private Failure failure;
    private int progressResponses;

    /** @param window how many responses the transport takes before it is not ready for a moment */
    WatchClient(WatchHub hub, Executor loop, int window, List<String> history) {
        this.loop = loop;
        this.window = window;
        this.room = window;
        this.history = history;
        this.stream = hub.open(this);
    }

    /** @param from 0 for the current revision */
    void watch(long id, String key, long from) {
        loop.execute(() -> {
            watchers.put(id, new Watcher(key, from));
            stream.onRequest(WatchRequest.newBuilder()
                    .setCreateRequest(WatchCreateRequest.newBuilder()
                            .setWatchId(id)
                            .setKey(Writes.bytes(key))
                            .setStartRevision(from)
                            .setProgressNotify(true))
                    .build());
        });
    }

    void cancel(long id) {
        request(WatchRequest.newBuilder()
                .setCancelRequest(WatchCancelRequest.newBuilder().setWatchId(id)));
    }

    void requestProgress() {
        request(WatchRequest.newBuilder().setProgressRequest(WatchProgressRequest.getDefaultInstance()));
    }

    private void request(WatchRequest.Builder request) {
        loop.execute(() -> stream.onRequest(request.build()));
    }

    void close() {
        loop.execute(() -> {
            closed = true;
            stream.close();
        });
    }

    int progressResponses() {
        return progressResponses;
    }

    boolean hasEnded() {
        return closed || failure == Failure.STOPPED;
    }

    /** Checks that each watcher that has not ended has all events up to the revision. */
    void checkComplete(long revision) {
        if (!closed) {
            watchers.keySet().forEach(id -> checkComplete(id, revision));
        }
    }

    private void checkComplete(long id, long revision) {
        Watcher watcher = watchers.get(id);
        if (watcher.ended) {
            return;
        }
        List<Long> expected = new ArrayList<>();
        for (long each = Math.max(2, watcher.from); each <= revision; each++) {
            if (history.get((int) each - 2).contains(watcher.key)) {
                expected.add(each);
            }
        }
        assertThat(watcher.revisions)
                .as("events of watcher %d up to %d", id, revision)
                .isEqualTo(expected);
    }

    @Override
    public boolean isReady() {
        if (room == 0 && !reopening) {
            reopening = true;
            loop.execute(() -> {
                reopening = false;
                room = window;
                stream.onReady();
            });
        }
        return room > 0;
    }

    @Override
    public void send(EncodedResponse encoded) {
        room--;
        try {
            receive(WatchResponse.parseFrom(encoded.toByteString()));
        } catch (InvalidProtocolBufferException e) {
            throw new AssertionError(e);
        }
    }

    private void receive(WatchResponse response) {
        long revision = response.getHeader().getRevision();
        Watcher watcher = watchers.get(response.getWatchId());
        if (watcher == null) {
            progressResponses++;
            checkComplete(revision);
        } else if (response.getCreated()) {
            watcher.from = watcher.from == 0 ? revision + 1 : watcher.from;
        } else if (response.getCanceled()) {
            watcher.ended = true;
        } else {
            assertThat(watcher.ended).as("a response after the end").isFalse();
            for (Event event : response.getEventsList()) {
                revision = event.getKv().getModRevision();
                watcher.revisions.add(revision);
            }
            checkComplete(response.getWatchId(), revision);
        }
    }

    @Override
    public void execute(Runnable task) {
        loop.execute(task);
    }

    @Override
    public void fail(Failure reason) {
        failure = reason;
    }
}
