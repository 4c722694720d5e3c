package dev.cairn.rpc.concurrency;

import com.google.protobuf.ByteString;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.RangeResponse;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.proto.etcdserverpb.TxnResponse;
import io.grpc.Status;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A call that queues for a name with its own key. It is answered when that key is the oldest one of the name.
 * <pre>
 * OPENING   a lease is granted                                             -> ENTERING
 * ENTERING  the key is put, or already exists                              -> WAITING, OVER
 * WAITING   for older keys; then checks that its own key still exists      -> OVER
 * OVER      answered, failed or cancelled
 * </pre>
 *
 * <p>A call that fails or is cancelled deletes its key. Calls with the same lease share one key, so if one of them
 * deletes it, the other fails because its session has expired. A key that existed before the call and was the oldest
 * one is kept: another call may have reported that it holds the lock or the leadership. A waiting call fails when its
 * caller loses the permission for its key. It cannot delete the key then, which stays until its lease ends.
 *
 * <p>Confined to the event loop of the call. Its memory is bounded by the requests, and it exists as long as its call.
 *
 * @param <R> the response
 */
abstract class Contender<R> {
    private enum State {
        OPENING,
        ENTERING,
        WAITING,
        OVER,
    }

    final MemberCalls calls;
    final ByteString name;
    private final Session session;
    private final InnerCallListener<R> reply;
    private State state = State.OPENING;
    private @Nullable PredecessorWait predecessors;
    private Runnable stopFollowing = () -> {};
    private boolean created;

    /** The lease, once it is granted. */
    long lease;

    /** The key of this call, once the lease is granted. */
    ByteString key = ByteString.EMPTY;

    /**
     * The revision at which the key was created, once it exists. It is the position in the queue and the fencing token.
     */
    long revision;

    Contender(MemberCalls calls, ByteString name, long requestedLease, InnerCallListener<R> reply) {
        this.calls = calls;
        this.name = name;
        this.session = new Session(calls, requestedLease);
        this.reply = reply;
    }

    /** The transaction that puts the key, or finds it. */
    abstract TxnRequest entering();

    /** The transaction has succeeded. Continues with {@link #await}, {@link #answer} or {@link #giveUp}. */
    abstract void entered(TxnResponse response);

    /** Deletes the key, then runs the task, even if the deletion has failed. */
    abstract void leave(Runnable then);

    /** The response after the wait. */
    abstract R won(RangeResponse ownKey);

    /** The error if the key has disappeared during the wait. */
    abstract EtcdError lost();

    final void start() {
        session.open(
                opened -> {
                    if (state == State.OPENING) {
                        enter(opened);
                    }
                },
                this::fail);
    }

    /** The client has cancelled the call or is disconnected. */
    final void cancel() {
        State before = state;
        over();
        if (before == State.WAITING && ownsPlace()) {
            leave(() -> {});
        }
    }

    /** Waits for all keys that are older than {@link #revision}. */
    final void await() {
        state = State.WAITING;
        session.keepAlive(lease);
        stopFollowing = calls.followPermission(key, this::giveUp);
        predecessors = new PredecessorWait(calls, name, revision - 1, this::verify, this::giveUp);
        predecessors.findPredecessor();
    }

    final void answer(R answer) {
        over();
        reply.complete(answer);
    }

    /** Fails after deleting the key. */
    final void giveUp(Status reason) {
        boolean leaving = ownsPlace();
        over();
        if (leaving) {
            leave(() -> reply.fail(ErrorTranslation.ofInner(reason)));
        } else {
            reply.fail(ErrorTranslation.ofInner(reason));
        }
    }

    /** Fails and keeps the key. */
    final void fail(Status reason) {
        if (state != State.OVER) {
            over();
            reply.fail(ErrorTranslation.ofInner(reason));
        }
    }

    /** A reply to an inner call that is ignored once this call is over. */
    final <V> InnerCallListener<V> ifActive(Consumer<V> completed, Consumer<Status> failed) {
        return new InnerCallListener<>() {
            @Override
            public void complete(V response) {
                if (state != State.OVER) {
                    completed.accept(response);
                }
            }

            @Override
            public void fail(Status status) {
                if (state != State.OVER) {
                    failed.accept(status);
                }
            }
        };
    }

    private void enter(long opened) {
        state = State.ENTERING;
        lease = opened;
        key = ContenderKeys.contender(name, opened);
        calls.call(KVGrpc.getTxnMethod(), entering(), InnerCallListener.of(this::placed, this::fail));
    }

    private void placed(TxnResponse response) {
        created = response.getSucceeded();
        revision = created
                ? response.getHeader().getRevision()
                : response.getResponses(0).getResponseRange().getKvs(0).getCreateRevision();
        if (state != State.OVER) {
            entered(response);
        } else if (session.isGranted()) {
            // The call was cancelled in the meantime. The key is deleted only if this call was granted its own lease;
            // otherwise the client's next attempt may already use the key.
            leave(() -> {});
        }
    }

    private void verify() {
        calls.call(KVGrpc.getRangeMethod(), ContenderKeys.only(key), ifActive(this::verified, this::giveUp));
    }

    private void verified(RangeResponse response) {
        boolean outlived = response.getKvsCount() == 1 && response.getKvs(0).getCreateRevision() == revision;
        if (outlived) {
            answer(won(response));
        } else {
            fail(lost().status());
        }
    }

    private boolean ownsPlace() {
        return created || (predecessors != null && predecessors.found());
    }

    private void over() {
        state = State.OVER;
        session.close();
        stopFollowing.run();
        if (predecessors != null) {
            predecessors.cancel();
        }
    }
}
