package dev.cairn.proxy.rpc;

import com.google.protobuf.UnknownFieldSet;
import dev.cairn.proto.etcdserverpb.ResponseHeader;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest.FilterType;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import dev.cairn.proto.mvccpb.Event;
import java.util.ArrayList;
import java.util.List;

/**
 * One watcher of a client: which events of its range it receives, and up to which revision it has received them.
 * Guarded by the lock of its {@link SharedWatches}.
 */
final class ProxiedWatcher {
    private final ClientWatches stream;
    private final WatchCreateRequest request;
    private final ProxiedCaller caller;
    private final long id;
    private final boolean withoutPuts;
    private final boolean withoutDeletes;

    /** Events before this revision are not requested or have already been received. */
    private long next;

    private ResponseHeader header;
    private boolean createdSent;
    private boolean ended;

    /**
     * @param next the first revision to deliver
     * @param header of the response that confirmed the read permission
     */
    ProxiedWatcher(
            ClientWatches stream,
            WatchCreateRequest request,
            ProxiedCaller caller,
            long id,
            long next,
            ResponseHeader header) {
        this.stream = stream;
        this.request = request.toBuilder()
                .clearFilters()
                .setUnknownFields(UnknownFieldSet.getDefaultInstance())
                .build();
        this.caller = caller;
        this.id = id;
        this.next = next;
        this.header = header;
        this.withoutPuts = request.getFiltersList().contains(FilterType.NOPUT);
        this.withoutDeletes = request.getFiltersList().contains(FilterType.NODELETE);
    }

    ClientWatches stream() {
        return stream;
    }

    ProxiedCaller caller() {
        return caller;
    }

    long id() {
        return id;
    }

    /** The client's request without its filters and unknown fields, of which it may have millions. */
    WatchCreateRequest request() {
        return request;
    }

    /**
     * Whether the watcher has no start revision and has not started yet, so that it may start at any current revision.
     */
    boolean beginsNow() {
        return request.getStartRevision() == 0 && !createdSent;
    }

    /** Whether the client has been told that the watcher was created. */
    boolean isCreated() {
        return createdSent;
    }

    long next() {
        return next;
    }

    /** Drops all events before a revision. */
    void skipTo(long revision) {
        next = Math.max(next, revision);
    }

    boolean isEnded() {
        return ended;
    }

    void end() {
        ended = true;
    }

    /** The last header that was sent to the client, or would have been. */
    ResponseHeader header() {
        return header;
    }

    /** Notifies the client, once, that the watcher was created. */
    void sendCreated(ResponseHeader at) {
        if (!createdSent) {
            createdSent = true;
            header = at;
            stream.force(response(at).setCreated(true).build());
        }
    }

    /** Notifies the client that the members have cancelled the watch. */
    void sendCanceled(WatchResponse from) {
        header = from.getHeader();
        stream.force(response(header)
                .setCreated(!createdSent && from.getCreated())
                .setCanceled(true)
                .setCompactRevision(from.getCompactRevision())
                .setCancelReason(from.getCancelReason())
                .build());
        createdSent = true;
        ended = true;
        stream.gone(this);
    }

    /**
     * Notifies the client that there are no further events up to this revision. Skipped if the client is slow, or if
     * this watcher is ahead of the broadcast: it may have resumed at a later revision than the broadcast has reached,
     * or been moved there from another broadcast.
     */
    void sendProgress(ResponseHeader at) {
        boolean isNews = at.getRevision() >= Math.max(next - 1, request.getStartRevision());
        if (isNews && request.getProgressNotify() && stream.offer(response(at).build())) {
            header = at;
            skipTo(at.getRevision() + 1);
        }
    }

    /**
     * Delivers events.
     *
     * @param bare the same events without previous values
     * @return false if the client is too slow; then none of the events were delivered
     */
    boolean send(ResponseHeader at, List<Event> events, List<Event> bare) {
        List<Event> mine = select(request.getPrevKv() ? events : bare);
        if (!mine.isEmpty()) {
            if (!stream.offer(response(at).addAllEvents(mine).build())) {
                return false;
            }
            header = at;
        }
        next = Math.max(next, events.getLast().getKv().getModRevision() + 1);
        return true;
    }

    private List<Event> select(List<Event> events) {
        if (!withoutPuts && !withoutDeletes && events.getFirst().getKv().getModRevision() >= next) {
            return events;
        }
        List<Event> wanted = new ArrayList<>(events.size());
        for (Event event : events) {
            boolean filtered = event.getType() == Event.EventType.PUT ? withoutPuts : withoutDeletes;
            if (!filtered && event.getKv().getModRevision() >= next) {
                wanted.add(event);
            }
        }
        return wanted;
    }

    private WatchResponse.Builder response(ResponseHeader at) {
        return WatchResponse.newBuilder().setHeader(at).setWatchId(id);
    }
}
