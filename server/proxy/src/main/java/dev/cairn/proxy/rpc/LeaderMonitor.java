package dev.cairn.proxy.rpc;

import com.google.protobuf.ByteString;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.channel.EventLoop;
import java.util.ArrayList;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Detects whether the members have a leader, by keeping a stream open that is only served while there is one. The end
 * of one stream says little, because its member may just restart. The leader is lost if no member serves the next in
 * time. Thread-safe. Tasks waiting for the loss of the leader are bounded by
 * the client streams.
 */
final class LeaderMonitor implements UpstreamWatch.Listener {
    private static final ByteString KEY = ByteString.copyFromUtf8("__lostleader");

    /** A revision that never occurs, so that the watch has no events. */
    private static final long REVISION = Long.MAX_VALUE - 2;

    private static final long RETRY_MILLIS = 100;

    /** A member with the default election timeout keeps its own streams for as long without a leader. */
    private static final long PATIENCE_MILLIS = 3000;

    private final Channel channel;
    private final EventLoop loop;
    private final Set<Runnable> waiting = ConcurrentHashMap.newKeySet();
    private volatile boolean lost;
    private volatile @Nullable UpstreamWatch watch;
    private volatile boolean closed;

    /** Confined to the loop, which also makes all changes of {@link #lost}. */
    private long responses;

    LeaderMonitor(Channel channel, EventLoop loop) {
        this.channel = channel;
        this.loop = loop;
    }

    void open() {
        UpstreamWatch opened = new UpstreamWatch(
                channel,
                new ProxiedCaller("", true, null, null),
                WatchCreateRequest.newBuilder()
                        .setKey(KEY)
                        .setStartRevision(REVISION)
                        .build(),
                this);
        watch = opened;
        opened.start();
    }

    /** Runs the task when the leader is lost: on any thread, possibly immediately. */
    void whenLost(Runnable task) {
        waiting.add(task);
        if (lost && waiting.remove(task)) {
            task.run();
        }
    }

    void forget(Runnable task) {
        waiting.remove(task);
    }

    /** Any response, including a cancellation of the watch, shows that the stream is served. */
    @Override
    public void onResponse(UpstreamWatch from, WatchResponse response) {
        loop.execute(() -> {
            responses++;
            lost = false;
        });
    }

    @Override
    public void onEnd(UpstreamWatch from, Status status) {
        if (!closed) {
            loop.execute(() -> {
                long before = responses;
                loop.schedule(() -> loseUnlessServedSince(before), PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
                loop.schedule(this::open, RETRY_MILLIS, TimeUnit.MILLISECONDS);
            });
        }
    }

    private void loseUnlessServedSince(long responsesBefore) {
        if (responses == responsesBefore) {
            lost = true;
            for (Runnable task : new ArrayList<>(waiting)) {
                if (waiting.remove(task)) {
                    task.run();
                }
            }
        }
    }

    void close() {
        closed = true;
        UpstreamWatch current = watch;
        if (current != null) {
            current.cancel();
        }
    }
}
