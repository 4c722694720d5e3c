package dev.cairn.rpc;

import com.google.common.util.concurrent.MoreExecutors;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cairn.auth.Operation;
import dev.cairn.failpoint.FailPoints;
import dev.cairn.lease.Renewal;
import dev.cairn.member.access.Access;
import dev.cairn.member.access.CallerIdentity;
import dev.cairn.member.api.Completion;
import dev.cairn.member.api.LeaderLessor;
import dev.cairn.member.api.LeaseRenewals;
import dev.cairn.member.api.ResponseHeaders;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveResponse;
import dev.cairn.rpc.EarlyRenewals.Early;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * One keep-alive stream: one response per request, in order. While a renewal has to wait, up to
 * {@value #READ_AHEAD_MAX} further ones are read. On the leader their leases are extended at once, so that they do not
 * expire in the queue. A follower forwards the next ones as {@link EarlyRenewals}. Each renewal needs the
 * current permissions of the user, but only the first needs a token that has not expired. Thread-safe.
 */
final class KeepAliveCall implements StreamObserver<LeaseKeepAliveRequest> {
    private static final int READ_AHEAD_MAX = 1024;

    /** A fail point may delay a renewal for seconds. It must not block the event loop, which serves other clients. */
    private static final Executor RENEWING = FailPoints.areAny() ? ForkJoinPool.commonPool() : Runnable::run;

    private final LeaseRenewals renewals;
    private final LeaderLessor leader;
    private final EarlyRenewals earlyRenewals;
    private final ResponseHeaders headers;
    private final Access access;
    private final CallerIdentity caller;
    private final ServerCallStreamObserver<LeaseKeepAliveResponse> call;

    /** A refusal ends the call, and the client's end of stream may arrive after it. */
    private volatile boolean refused;

    /** The requests without an answer, plus one until the client has ended its stream. The call ends at 0. */
    private final AtomicInteger open = new AtomicInteger(1);

    private final Object lock = new Object();

    /** The requests without an answer. The first one is in progress. */
    @GuardedBy("lock")
    private final Queue<Turn> turns = new ArrayDeque<>();

    @GuardedBy("lock")
    private boolean paused;

    /** Begins the next turn on the thread of an answer, but keeps a run of immediate answers from nesting. */
    private final Executor successors = MoreExecutors.newSequentialExecutor(Runnable::run);

    KeepAliveCall(
            LeaderLessor leader,
            EarlyRenewals earlyRenewals,
            LeaseRenewals renewals,
            ResponseHeaders headers,
            Access access,
            ServerCallStreamObserver<LeaseKeepAliveResponse> call) {
        this.leader = leader;
        this.earlyRenewals = earlyRenewals;
        this.renewals = renewals;
        this.headers = headers;
        this.access = access;
        this.caller = Caller.current().credentials().lasting();
        this.call = call;
        call.disableAutoRequest();
        call.request(1);
        // Nothing to release, but without a handler late responses would throw.
        call.setOnCancelHandler(() -> {});
    }

    @Override
    public void onNext(LeaseKeepAliveRequest request) {
        open.incrementAndGet();
        access.check(
                Operation.LEASE_KEEP_ALIVE,
                request,
                caller,
                Completion.of(who -> admit(request.getID()), error -> enqueue(new Turn(request.getID(), error))));
    }

    private void admit(long lease) {
        if (!enqueue(new Turn(lease, null))) {
            renewals.extend(lease);
        }
        boolean readsOn;
        synchronized (lock) {
            paused = turns.size() > READ_AHEAD_MAX;
            readsOn = !paused;
        }
        if (readsOn && !refused) {
            call.request(1);
        }
    }

    /** Returns whether the turn has begun at once. */
    private boolean enqueue(Turn turn) {
        boolean first;
        synchronized (lock) {
            first = turns.isEmpty();
            turns.add(turn);
        }
        if (first) {
            begin(turn);
        }
        return first;
    }

    private void beginNextTurn() {
        Turn next;
        boolean resumes;
        synchronized (lock) {
            turns.remove();
            next = turns.peek();
            resumes = paused;
            paused = false;
        }
        if (resumes) {
            call.request(1);
        }
        if (next != null) {
            begin(next);
        }
    }

    private void begin(Turn turn) {
        Early early = turn.early;
        if (turn.refusal != null) {
            refuse(turn.refusal);
        } else if (early != null && early.isFresh()) {
            forwardNextTurns();
            early.await(answering(turn.lease));
        } else {
            RENEWING.execute(() -> renew(turn.lease));
        }
    }

    /** Forwards the renewals that follow the one in progress, unless they have been forwarded recently. */
    private void forwardNextTurns() {
        List<Early> created = new ArrayList<>();
        synchronized (lock) {
            for (Turn turn :
                    turns.stream().skip(1).limit(EarlyRenewals.IN_FLIGHT_MAX).toList()) {
                Early early = turn.early;
                if (turn.refusal == null && (early == null || !early.isFresh())) {
                    early = earlyRenewals.tryCreate(turn.lease);
                    if (early == null) {
                        break;
                    }
                    turn.early = early;
                    created.add(early);
                }
            }
        }
        created.forEach(Early::send);
    }

    @Override
    public void onError(Throwable cause) {
        // The call is over; there is nothing to release.
    }

    @Override
    public void onCompleted() {
        endIfDone();
    }

    private void endIfDone() {
        if (open.decrementAndGet() == 0 && !refused && !call.isCancelled()) {
            call.onCompleted();
        }
    }

    private void renew(long lease) {
        renewals.renew(lease, Completion.of(renewal -> handle(lease, renewal), this::refuse));
    }

    private void handle(long lease, Renewal renewal) {
        if (renewal.state() == Renewal.State.NOT_PRIMARY) {
            leader.renew(lease, answering(lease));
            forwardNextTurns();
        } else {
            answer(lease, renewal.ttlSeconds());
        }
    }

    private Completion<Long> answering(long lease) {
        return Completion.of(ttlSeconds -> answer(lease, ttlSeconds), this::refuse);
    }

    private void refuse(EtcdError error) {
        refused = true;
        Calls.refuse(call, error);
    }

    private void answer(long lease, long ttlSeconds) {
        if (call.isCancelled()) {
            return;
        }
        call.onNext(LeaseKeepAliveResponse.newBuilder()
                .setHeader(headers.current())
                .setID(lease)
                .setTTL(ttlSeconds)
                .build());
        endIfDone();
        successors.execute(this::beginNextTurn);
    }

    /** A request that waits for the responses to the earlier ones. */
    private static final class Turn {
        final long lease;

        /** Why the caller may not renew the lease, if it may not. */
        final @Nullable EtcdError refusal;

        /** Written under the lock, and no longer once the turn is the first. */
        @Nullable
        Early early;

        Turn(long lease, @Nullable EtcdError refusal) {
            this.lease = lease;
            this.refusal = refusal;
        }
    }
}
