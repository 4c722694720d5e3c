package dev.cairn.it.soak;

import static dev.cairn.testing.history.Messages.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import dev.cairn.proto.etcdserverpb.WatchGrpc;
import dev.cairn.proto.etcdserverpb.WatchRequest;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import dev.cairn.proto.mvccpb.Event;
import io.grpc.ManagedChannel;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The watchers of one stream, which resume on a new stream when it ends. They never request progress, which would make
 * a member look for events again. Thread-safe: the state is guarded by the monitor.
 */
final class SoakWatchers {
    /** Each request without content makes the member look for events, as the traffic of a busy stream does. */
    private static final int EMPTY_REQUESTS = 4;

    private static final class Watcher {
        final String prefix;
        final List<KeyVersions.Version> received = new ArrayList<>();
        long next = 2;

        Watcher(String prefix) {
            this.prefix = prefix;
        }
    }

    private final String name;
    private final ManagedChannel channel;
    private final Observations seen;
    private final Consumer<List<Event>> listener;
    private final List<Watcher> watchers;
    private @Nullable Call call;
    private boolean slow;

    /** @param listener receives the events of each response */
    SoakWatchers(
            String name,
            ManagedChannel channel,
            List<String> prefixes,
            Observations seen,
            Consumer<List<Event>> listener) {
        this.name = name;
        this.channel = channel;
        this.seen = seen;
        this.listener = listener;
        this.watchers = prefixes.stream().map(Watcher::new).toList();
    }

    /** While it is slow, the client takes one response for each call of {@link #tick}. */
    synchronized void slow(boolean value) {
        slow = value;
    }

    /** Called periodically. */
    synchronized void tick() {
        if (call == null) {
            channel.resetConnectBackoff();
            call = new Call();
        } else if (call.owed) {
            call.owed = false;
            call.requests.request(1);
        }
    }

    /** Checks that each watcher has exactly the events after one revision and up to another. */
    synchronized void checkComplete(KeyVersions history, long after, long upTo) {
        for (Watcher watcher : watchers) {
            List<KeyVersions.Version> received = watcher.received.stream()
                    .filter(version -> version.revision() <= upTo)
                    .sorted(Comparator.comparingLong(KeyVersions.Version::revision)
                            .thenComparing(KeyVersions.Version::key))
                    .toList();
            List<KeyVersions.Version> expected = history.changes(watcher.prefix, after, upTo);
            assertThat(received.size())
                    .as("events of %s for %s", name, watcher.prefix)
                    .isEqualTo(expected.size());
            assertThat(received).as("events of %s for %s", name, watcher.prefix).isEqualTo(expected);
        }
    }

    /** All events up to the revision are checked. It may be compacted from now on. */
    synchronized void forget(long upTo) {
        for (Watcher watcher : watchers) {
            watcher.received.removeIf(version -> version.revision() <= upTo);
            watcher.next = Math.max(watcher.next, upTo + 1);
        }
    }

    private synchronized void receive(Call from, WatchResponse response) {
        assertThat(response.getCanceled())
                .as("%s is canceled: %s", name, response.getCancelReason())
                .isFalse();
        if (response.getEventsCount() > 0) {
            Watcher watcher = watchers.get((int) response.getWatchId() - 1);
            long least = watcher.next;
            for (Event event : response.getEventsList()) {
                KeyVersions.Version version = KeyVersions.Version.of(event);
                assertThat(version.revision())
                        .as("the order of events of %s", name)
                        .isGreaterThanOrEqualTo(least);
                least = version.revision();
                watcher.received.add(version);
            }
            watcher.next = least + 1;
            listener.accept(response.getEventsList());
            for (int i = 0; i < EMPTY_REQUESTS && watchers.size() > 1 && from.requests.isReady(); i++) {
                from.requests.onNext(WatchRequest.getDefaultInstance());
            }
        }
        from.owed = slow;
        if (!slow) {
            from.requests.request(1);
        }
    }

    private synchronized void ended() {
        call = null;
    }

    private final class Call implements ClientResponseObserver<WatchRequest, WatchResponse> {
        private final ClientCallStreamObserver<WatchRequest> requests;

        /** The next response is not requested yet. */
        private boolean owed;

        Call() {
            requests = (ClientCallStreamObserver<WatchRequest>)
                    WatchGrpc.newStub(channel).watch(this);
            for (int i = 0; i < watchers.size(); i++) {
                Watcher watcher = watchers.get(i);
                requests.onNext(WatchRequest.newBuilder()
                        .setCreateRequest(WatchCreateRequest.newBuilder()
                                .setWatchId(i + 1L)
                                .setKey(bytes(watcher.prefix))
                                .setRangeEnd(bytes(KeyVersions.endOf(watcher.prefix)))
                                .setPrevKv(watcher.prefix.equals(Workloads.HOT))
                                .setStartRevision(watcher.next))
                        .build());
            }
        }

        @Override
        public void beforeStart(ClientCallStreamObserver<WatchRequest> stream) {
            stream.disableAutoRequestWithInitial(1);
        }

        @Override
        public void onNext(WatchResponse response) {
            try {
                receive(this, response);
            } catch (RuntimeException | AssertionError e) {
                seen.found(e);
            }
        }

        @Override
        public void onError(Throwable cause) {
            ended();
        }

        @Override
        public void onCompleted() {
            ended();
        }
    }
}
