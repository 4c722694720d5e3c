package dev.cairn.clientcore;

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
 * renewal by a remote member counts only when a later linearizable read shows that no newer term has begun. A leader
 * that is elected after that read gives every lease its full TTL.
 */
final class Renewal extends Operation<OptionalLong> {
    private final Caller caller;
    private final long lease;

    Renewal(Caller caller, long lease) {
        this.caller = caller;
        this.lease = lease;
    }

    @Override
    void begin() {
        Call<?, ?, LeaseKeepAliveResponse> call = caller.repeatable(
                LeaseGrpc.getLeaseKeepAliveMethod(),
                LeaseKeepAliveRequest.newBuilder().setID(lease).build());
        run(call, response -> acknowledged(response, call.sentNanos()), this::fail);
    }

    private void acknowledged(LeaseKeepAliveResponse response, long sentNanos) {
        if (response.getTTL() <= 0) {
            succeed(OptionalLong.empty());
        } else if (caller.connection().endpoints.isRemote()) {
            confirm(response.getHeader().getRaftTerm(), sentNanos);
        } else {
            succeed(OptionalLong.of(sentNanos));
        }
    }

    private void confirm(long term, long sentNanos) {
        run(
                caller.login().confirmations.nextRead(caller),
                read -> {
                    // A proxy may answer without a term.
                    if (term == 0 || read.getHeader().getRaftTerm() <= term) {
                        succeed(OptionalLong.of(sentNanos));
                    } else {
                        begin();
                    }
                },
                this::fail);
    }

    /** Lets the renewals of one user share their linearizable reads. Confined to the client thread. */
    static final class Confirmations {
        private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

        /** The read that has not begun yet. No earlier read proves anything about the latest renewal. */
        private @Nullable SharedRead next;

        private long earliestNanos;

        Operation<MemberListResponse> nextRead(Caller caller) {
            if (next == null) {
                next = new SharedRead(caller);
            }
            SharedRead shared = next;
            return new Operation<>() {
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
            private final Set<Operation<MemberListResponse>> waiting = new LinkedHashSet<>();
            private final Caller caller;
            private @Nullable Operation<MemberListResponse> read;

            SharedRead(Caller caller) {
                this.caller = caller;
                caller.connection().thread.newTimer(this::begin).setAt(earliestNanos);
            }

            private void begin() {
                next = null;
                earliestNanos = caller.connection().thread.now() + PAUSE_NANOS;
                if (!waiting.isEmpty()) {
                    read = caller.catchUp();
                    read.start(
                            response -> List.copyOf(waiting).forEach(each -> each.succeed(response)),
                            failure -> List.copyOf(waiting).forEach(each -> each.fail(failure)));
                }
            }

            void leave(Operation<MemberListResponse> waiter) {
                waiting.remove(waiter);
                if (waiting.isEmpty() && read != null) {
                    read.cancel();
                }
            }
        }
    }
}
