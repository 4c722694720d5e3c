package dev.cairn.clientcore;

import dev.cairn.proto.etcdserverpb.LeaseGrpc;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveResponse;
import java.util.OptionalLong;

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
                caller.catchUp(),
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
}
