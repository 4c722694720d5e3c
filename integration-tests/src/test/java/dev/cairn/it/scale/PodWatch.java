package dev.cairn.it.scale;

import static dev.cairn.it.kit.KvRequests.watchOf;

import com.google.protobuf.ByteString;
import dev.cairn.it.kit.StubClient;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import dev.cairn.proto.etcdserverpb.WatchGrpc;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import io.grpc.stub.StreamObserver;
import java.util.Collection;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** One watch of all pods that requires a leader, as the API server's does. It never resumes. Thread-safe. */
final class PodWatch implements StreamObserver<WatchResponse> {
    private final CompletableFuture<Void> created = new CompletableFuture<>();
    private final Set<Long> revisions = ConcurrentHashMap.newKeySet();
    private volatile @Nullable String end;

    /** Returns when the watcher exists. */
    static PodWatch open(StubClient client) {
        PodWatch watch = new PodWatch();

        ByteString prefix = ByteString.copyFromUtf8(KubernetesObjects.PODS);
        WatchCreateRequest.Builder pods = WatchCreateRequest.newBuilder()
                .setKey(prefix)
                .setRangeEnd(KeyRange.ofPrefix(prefix).end())
                .setPrevKv(true);
        WatchGrpc.newStub(client.withHeader("hasleader", "true").channel())
                .watch(watch)
                .onNext(watchOf(pods));
        watch.created.orTimeout(1, TimeUnit.MINUTES).join();
        return watch;
    }

    /** Why the watch has ended; null while it goes on. */
    @Nullable
    String end() {
        return end;
    }

    boolean hasReceived(Collection<Long> expected) {
        return revisions.containsAll(expected);
    }

    @Override
    public void onNext(WatchResponse response) {
        if (response.getCanceled()) {
            end = response.toString();
        }
        created.complete(null);
        response.getEventsList().forEach(event -> revisions.add(event.getKv().getModRevision()));
    }

    @Override
    public void onError(Throwable cause) {
        end = cause.toString();
    }

    @Override
    public void onCompleted() {
        end = "the stream has ended";
    }
}
