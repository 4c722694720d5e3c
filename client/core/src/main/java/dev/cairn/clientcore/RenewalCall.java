package dev.cairn.clientcore;

import dev.cairn.client.EtcdException;
import dev.cairn.proto.etcdserverpb.LeaseGrpc;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveResponse;
import dev.cairn.proto.etcdserverpb.MemberListResponse;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One renewal of a lease. The result is the time from which the lease lives for its TTL, or empty if it has ended.
 *
 * <p>A leader of etcd that is cut off goes on acknowledging renewals, while its successor lets the lease expire. So a
 * renewal by a remote member counts only together with a linearizable read that shows no newer term. A leader that is
 * elected after that read gives every lease its full TTL, so the TTL counts from the earlier of the two requests.
 *
 * <p>The read does not wait for the renewal's response. On a busy connection, two round trips can take most of a TTL.
 */
final class RenewalCall extends AsyncOperation<OptionalLong> {
    private final ClientOperations caller;
    private final long lease;
    private @Nullable AsyncOperation<Answer> read;
    private @Nullable Answer acknowledgement;
    private @Nullable Answer confirmation;

    /** The failure of the read. It waits for the renewal's response, which may still tell that the lease has ended. */
    private @Nullable EtcdException readFailure;

    /** The term in a response, and the time at which its request was sent. */
    private record Answer(long term, long sentNanos) {}

    RenewalCall(ClientOperations caller, long lease) {
        this.caller = caller;
        this.lease = lease;
    }

    @Override
    void begin() {
        acknowledgement = null;
        confirmation = null;
        if (caller.connection().endpoints.isRemote()) {
            read = caller.login().confirmations.nextRead(caller);
            read.start(this::confirmed, this::readFailed);
        }
        Call<?, ?, LeaseKeepAliveResponse> call = caller.repeatable(
                LeaseGrpc.getLeaseKeepAliveMethod(),
                LeaseKeepAliveRequest.newBuilder().setID(lease).build());
        run(call, response -> acknowledged(response, call.sentNanos()), this::fail);
    }

    private void acknowledged(LeaseKeepAliveResponse response, long sentNanos) {
        if (response.getTTL() <= 0) {
            succeed(OptionalLong.empty());
        } else if (read == null) {
            succeed(OptionalLong.of(sentNanos));
        } else {
            acknowledgement = new Answer(response.getHeader().getRaftTerm(), sentNanos);
            conclude();
        }
    }

    private void confirmed(Answer answer) {
        confirmation = answer;
        conclude();
    }

    private void readFailed(EtcdException failure) {
        readFailure = failure;
        conclude();
    }

    private void conclude() {
        if (acknowledgement != null && readFailure != null) {
            fail(readFailure);
        }
        if (acknowledgement == null || confirmation == null) {
            return;
        }
        // A proxy may answer without a term.
        if (acknowledgement.term() == 0 || confirmation.term() <= acknowledgement.term()) {
            succeed(OptionalLong.of(Math.min(acknowledgement.sentNanos(), confirmation.sentNanos())));
        } else {
            begin();
        }
    }

    @Override
    void cleanUp() {
        if (read != null) {
            read.cancel();
        }
    }

    /** Lets the renewals of one user share their linearizable reads. Confined to the client thread. */
    static final class Confirmations {
        private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

        /** The read that has not begun yet. A renewal that joined an earlier read would count from that read. */
        private @Nullable SharedRead next;

        private long earliestNanos;

        private AsyncOperation<Answer> nextRead(ClientOperations caller) {
            if (next == null) {
                next = new SharedRead(caller);
            }
            SharedRead shared = next;
            return new AsyncOperation<>() {
                @Override
                void begin() {
                    shared.waiting.add(this);
                }

                @Override
                void cleanUp() {
                    shared.leave(this);
                }
            };
        }

        /**
         * One read for several renewals. Reads overlap, because a read that went to a dead leader must not delay the
         * next.
         */
        private final class SharedRead {
            private final Set<AsyncOperation<Answer>> waiting = new LinkedHashSet<>();
            private final ClientOperations caller;
            private @Nullable AsyncOperation<Answer> read;

            SharedRead(ClientOperations caller) {
                this.caller = caller;
                caller.connection().thread.newTimer(this::begin).setAt(earliestNanos);
            }

            private void begin() {
                next = null;
                earliestNanos = caller.connection().thread.now() + PAUSE_NANOS;
                if (!waiting.isEmpty()) {
                    Call<?, ?, MemberListResponse> call = caller.catchUp();
                    read = call.map(response -> new Answer(response.getHeader().getRaftTerm(), call.sentNanos()));
                    read.start(
                            answer -> List.copyOf(waiting).forEach(each -> each.succeed(answer)),
                            failure -> List.copyOf(waiting).forEach(each -> each.fail(failure)));
                }
            }

            void leave(AsyncOperation<Answer> waiter) {
                waiting.remove(waiter);
                if (waiting.isEmpty() && read != null) {
                    read.cancel();
                }
            }
        }
    }
}
