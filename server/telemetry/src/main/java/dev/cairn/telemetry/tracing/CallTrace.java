package dev.cairn.telemetry.tracing;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cairn.proto.etcdserverpb.LeaseGrantResponse;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.cairn.proto.etcdserverpb.WatchRequest;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import io.grpc.Context;
import io.grpc.Status;
import io.opentelemetry.api.common.AttributeKey;
import io.opentelemetry.api.common.Attributes;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.Tracer;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The trace of one sampled call: the spans inside the call's own span. etcd creates the inner span after it has checked
 * the request. Here the span is created when the call ends, with the time at which the request arrived, because only
 * then it is known whether the request was accepted.
 *
 * <p>Thread-safe. Only spans are called while this object's monitor is held.
 */
public final class CallTrace {
    /** The trace of the call that the current thread is processing. */
    static final Context.Key<CallTrace> CURRENT = Context.key("dev.cairn.trace");

    /** The maximum number of traced watchers per stream. Further watchers have no spans. */
    private static final int WATCHERS_MAX = 1000;

    private static final String SENT = "Send raft proposal";
    private static final String RECEIVED = "Receive raft result";
    private static final AttributeKey<String> EXCEPTION_TYPE = AttributeKey.stringKey("exception.type");
    private static final AttributeKey<String> EXCEPTION_MESSAGE = AttributeKey.stringKey("exception.message");

    private final Tracer tracer;
    private final Span call;
    private final Tracing.WatchNotices notices;
    private final boolean inParts;
    private final Instant begun = Instant.now();
    private final long begunNanos = System.nanoTime();

    @GuardedBy("this")
    private @Nullable Object request;

    @GuardedBy("this")
    private Instant requestedAt = Instant.EPOCH;

    @GuardedBy("this")
    private long grantedLease;

    @GuardedBy("this")
    private boolean wasProposed;

    @GuardedBy("this")
    private boolean ended;

    @GuardedBy("this")
    private final List<Mark> marks = new ArrayList<>();

    /**
     * The spans of watchers that are not created yet, in the order of their requests, and of running watchers by ID.
     */
    @GuardedBy("this")
    private final Deque<Span> creating = new ArrayDeque<>();

    @GuardedBy("this")
    private final Map<Long, Span> watching = new HashMap<>();

    @GuardedBy("this")
    private @Nullable Span renewing;

    /** An event in the trace. */
    public record Mark(Instant at, String name, Attributes attributes) {}

    /** @param inParts whether a range is answered in several messages */
    CallTrace(Tracer tracer, Span call, Tracing.WatchNotices notices, boolean inParts) {
        this.notices = notices;
        this.tracer = tracer;
        this.call = call;
        this.inParts = inParts;
    }

    /** The trace of the call that the current thread is processing; null when there is none. */
    public static @Nullable CallTrace current() {
        return CURRENT.get();
    }

    /** A step of the wall clock during the call does not change the length of its spans. */
    private Instant now() {
        return begun.plusNanos(System.nanoTime() - begunNanos);
    }

    /** A request has arrived. */
    synchronized void requested(Object message) {
        Instant now = now();
        if (message instanceof WatchRequest watch) {
            if (watch.hasCreateRequest() && creating.size() + watching.size() < WATCHERS_MAX) {
                creating.add(start("watch", Operations.watch(watch.getCreateRequest()), now));
            }
        } else if (message instanceof LeaseKeepAliveRequest renewal) {
            renewing = start("lease_renew", Attributes.of(Operations.ID, renewal.getID()), now);
        } else {
            request = message;
            requestedAt = now;
        }
    }

    /** A response is being sent. */
    synchronized void responded(@Nullable Object message) {
        WatchResponse notice = message == null ? null : notices.decode(message);
        if (notice != null) {
            onWatchNotice(notice);
        } else if (message instanceof LeaseGrantResponse granted) {
            grantedLease = granted.getID();
        }
        endRenewal();
    }

    @GuardedBy("this")
    private void onWatchNotice(WatchResponse response) {
        if (response.getCreated()) {
            Span span = creating.poll();
            // As in etcd, a watcher that could not be created has no span.
            if (span != null && !response.getCanceled()) {
                watching.put(response.getWatchId(), span);
            }
        } else if (response.getCanceled()) {
            Span span = watching.remove(response.getWatchId());
            if (span != null) {
                span.end();
            }
        }
    }

    @GuardedBy("this")
    private void endRenewal() {
        Span span = renewing;
        if (span != null) {
            renewing = null;
            span.end();
        }
    }

    /**
     * The request is being proposed.
     *
     * @param lease the lease to be granted
     */
    public synchronized Mark proposed(long lease) {
        wasProposed = true;
        grantedLease = lease;
        Mark mark = new Mark(now(), SENT, Attributes.empty());
        marks.add(mark);
        return mark;
    }

    /** The request was refused before it reached the log. */
    public synchronized void notProposed(Mark sent, String type, String message) {
        marks.remove(sent);
        notApplied(type, message);
    }

    /** The request was applied. */
    public synchronized void applied() {
        marks.add(new Mark(now(), RECEIVED, Attributes.empty()));
    }

    /** The request has failed, or its outcome is unknown. */
    public synchronized void notApplied(String type, String message) {
        marks.add(new Mark(now(), "exception", Attributes.of(EXCEPTION_TYPE, type, EXCEPTION_MESSAGE, message)));
    }

    /** The call has ended, but its own span has not. Idempotent. */
    synchronized void end(Status status) {
        if (ended) {
            return;
        }
        ended = true;
        endRenewal();
        watching.values().forEach(Span::end);
        watching.clear();
        creating.clear();
        Operations.Operation operation = request == null ? null : Operations.of(request, inParts, grantedLease);
        // The proposal of a cancelled call keeps this trace until it is applied or times out.
        request = null;
        // Requests that are invalid or refused because of load do not reach etcd's inner span.
        boolean inner = operation != null
                && (wasProposed || (operation.reads() && status.getCode() != Status.Code.INVALID_ARGUMENT));
        if (operation == null || !inner) {
            marks.forEach(mark -> call.addEvent(mark.name(), mark.attributes(), mark.at()));
            return;
        }
        Span span = start(operation.name(), operation.attributes(), requestedAt);
        marks.forEach(mark -> span.addEvent(mark.name(), mark.attributes(), mark.at()));
        span.end();
    }

    private Span start(String name, Attributes attributes, Instant at) {
        return tracer.spanBuilder(name)
                .setParent(io.opentelemetry.context.Context.root().with(call))
                .setStartTimestamp(at)
                .setAllAttributes(attributes)
                .startSpan();
    }
}
