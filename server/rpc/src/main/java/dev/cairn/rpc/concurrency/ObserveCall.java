package dev.cairn.rpc.concurrency;

import com.google.protobuf.ByteString;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RangeResponse;
import dev.cairn.proto.etcdserverpb.ResponseHeader;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import dev.cairn.proto.mvccpb.Event;
import dev.cairn.proto.mvccpb.KeyValue;
import dev.cairn.proto.v3electionpb.LeaderResponse;
import io.grpc.Status;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * {@code Observe}: sends the leader's key and each value that it proclaims, then those of the next leader, until the
 * client cancels.
 * <pre>
 * looking    reads the oldest key of the name      none -> awaiting;  found: sends it -> following
 * awaiting   watches all keys of the name          put: sends it -> following
 * following  watches the leader's key              put: sends it;  deleted -> looking
 * </pre>
 *
 * <p>If compaction overtakes a new watch, the call starts again with looking. If the caller may not read the keys at
 * the start, the stream ends without an error, as in etcd. If it loses its access later, the stream ends with the
 * reason. The transport holds and counts the events of one watch response for a slow client. The next response is
 * requested after they have been sent. A value that finds no memory is dropped, and watched for again when there is.
 *
 * <p>Confined to the event loop of the call.
 */
final class ObserveCall {
    /** The client's stream. */
    interface Output {
        boolean isReady();

        /** Returns false if there is no memory for the response. The task then runs when there is. */
        boolean trySend(LeaderResponse response, Runnable repeat);

        /** There is nothing to send with the memory that was awaited. */
        void releaseMemory();

        /** Ends the stream: with an error, or normally if the status is OK. */
        void end(Status status);
    }

    private static final Set<String> LOST_ACCESS = Set.of(
            EtcdError.PERMISSION_DENIED.message(),
            EtcdError.INVALID_AUTH_TOKEN.message(),
            EtcdError.USER_EMPTY.message(),
            EtcdError.LOGIN_ENDED_TEXT);

    private final MemberCalls calls;
    private final ByteString name;
    private final Output output;

    /** The next step after everything has been sent; null while a response is awaited. */
    private @Nullable Runnable next;

    private MemberCalls.@Nullable Watch watch;
    private boolean permitted;
    private boolean ended;

    ObserveCall(MemberCalls calls, ByteString name, Output output) {
        this.calls = calls;
        this.name = name;
        this.output = output;
    }

    void start() {
        readLeader();
    }

    /** The client's stream accepts responses again. */
    void onReady() {
        drain();
    }

    /** The client has cancelled the call or is disconnected. */
    void cancel() {
        ended = true;
        next = null;
        endWatch();
    }

    private void readLeader() {
        calls.call(
                KVGrpc.getRangeMethod(),
                ContenderKeys.first(name),
                InnerCallListener.of(this::onLeaderRead, this::end));
    }

    private void onLeaderRead(RangeResponse response) {
        if (ended) {
            return;
        }
        permitted = true;
        ResponseHeader header = response.getHeader();
        if (response.getKvsCount() == 0) {
            output.releaseMemory();
            RangeRequest all = ContenderKeys.contenders(name).build();
            WatchCreateRequest.Builder request =
                    WatchCreateRequest.newBuilder().setKey(all.getKey()).setRangeEnd(all.getRangeEnd());
            watch(request.setStartRevision(header.getRevision()).build(), this::onCandidateEvents);
        } else {
            sendAndWatch(header, response.getKvs(0));
        }
    }

    /**
     * Deletions are ignored: they belong to candidates that left before there was a leader. The first put elects the
     * leader.
     */
    private void onCandidateEvents(WatchResponse response) {
        for (Event event : response.getEventsList()) {
            if (event.getType() == Event.EventType.PUT) {
                endWatch();
                KeyValue leader = event.getKv();
                sendAndWatch(
                        response.getHeader().toBuilder()
                                .setRevision(leader.getModRevision())
                                .build(),
                        leader);
                return;
            }
        }
        wantNext();
    }

    private void sendAndWatch(ResponseHeader header, KeyValue leader) {
        ByteString key = leader.getKey();
        if (trySend(header, leader, this::readLeader)) {
            whenSent(() -> follow(key, header.getRevision() + 1));
        }
    }

    private void follow(ByteString key, long revision) {
        watch(
                WatchCreateRequest.newBuilder()
                        .setKey(key)
                        .setStartRevision(revision)
                        .build(),
                this::onLeaderEvents);
    }

    private void onLeaderEvents(WatchResponse response) {
        for (Event event : response.getEventsList()) {
            if (event.getType() == Event.EventType.DELETE) {
                endWatch();
                whenSent(this::readLeader);
                return;
            }
            ByteString key = event.getKv().getKey();
            long revision = event.getKv().getModRevision();
            if (!trySend(response.getHeader(), event.getKv(), () -> follow(key, revision))) {
                endWatch();
                return;
            }
        }
        whenSent(this::wantNext);
    }

    private void watch(WatchCreateRequest request, Consumer<WatchResponse> onEvents) {
        watch = calls.watch(request, new MemberCalls.WatchListener() {
            @Override
            public void onResponse(WatchResponse response) {
                if (ended) {
                    return;
                }
                if (response.getCompactRevision() != 0) {
                    endWatch();
                    readLeader();
                } else if (response.getCanceled()) {
                    end(ErrorTranslation.ofWatch(response));
                } else {
                    onEvents.accept(response);
                }
            }

            @Override
            public void onClosed(Status status) {
                end(status);
            }
        });
        wantNext();
    }

    private void wantNext() {
        if (watch != null) {
            watch.next();
        }
    }

    private boolean trySend(ResponseHeader header, KeyValue leader, Runnable repeat) {
        return output.trySend(
                LeaderResponse.newBuilder().setHeader(header).setKv(leader).build(), () -> {
                    if (!ended) {
                        repeat.run();
                    }
                });
    }

    private void whenSent(Runnable task) {
        next = task;
        drain();
    }

    private void drain() {
        Runnable task = next;
        if (task != null && output.isReady()) {
            next = null;
            task.run();
        }
    }

    private void end(Status reason) {
        if (!ended) {
            cancel();
            // etcd reports only that the member stops, and otherwise ends the stream normally. It never lacks room.
            boolean reported = EtcdError.STOPPED.message().equals(reason.getDescription())
                    || reason.getCode() == Status.Code.RESOURCE_EXHAUSTED
                    || (permitted && LOST_ACCESS.contains(String.valueOf(reason.getDescription())));
            output.end(reported ? reason : Status.OK);
        }
    }

    private void endWatch() {
        if (watch != null) {
            watch.cancel();
            watch = null;
        }
    }
}
