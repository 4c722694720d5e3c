package dev.cairn.clientcore.lease;

import dev.cairn.client.EtcdException;
import dev.cairn.clientcore.engine.AsyncOperation;
import dev.cairn.clientcore.engine.Call;
import dev.cairn.clientcore.engine.ClientContext;
import dev.cairn.clientcore.engine.TermConfirmations.Answer;
import dev.cairn.clientcore.kv.EtcdCalls;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveResponse;
import dev.cairn.proto.etcdserverpb.MemberListResponse;
import java.util.OptionalLong;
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
    private final ClientContext caller;
    private final long lease;
    private @Nullable AsyncOperation<Answer> read;
    private @Nullable Answer acknowledgement;
    private @Nullable Answer confirmation;

    /** The failure of the read. It waits for the renewal's response, which may still tell that the lease has ended. */
    private @Nullable EtcdException readFailure;

    RenewalCall(ClientContext caller, long lease) {
        this.caller = caller;
        this.lease = lease;
    }

    @Override
    protected void begin() {
        acknowledgement = null;
        confirmation = null;
        if (caller.connection().endpoints.isRemote()) {
            read = caller.login().confirmations.nextRead(caller.connection().thread, this::newRead);
            read.start(this::confirmed, this::readFailed);
        }
        Call<?, ?, LeaseKeepAliveResponse> call = EtcdCalls.keepAlive(caller, lease);
        run(call, response -> acknowledged(response, call.sentNanos()), this::fail);
    }

    private AsyncOperation<Answer> newRead() {
        Call<?, ?, MemberListResponse> call = EtcdCalls.catchUp(caller);
        return call.map(response -> new Answer(response.getHeader().getRaftTerm(), call.sentNanos()));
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
    protected void cleanUp() {
        if (read != null) {
            read.cancel();
        }
    }
}
