package dev.cairn.clientcore.lease;

import dev.cairn.client.EtcdException;
import dev.cairn.client.EtcdException.Reason;
import dev.cairn.client.Leases;
import dev.cairn.clientcore.engine.AsyncOperation;
import dev.cairn.clientcore.engine.BackgroundActivity;
import dev.cairn.clientcore.engine.Call;
import dev.cairn.clientcore.engine.ClientContext;
import dev.cairn.clientcore.engine.ClientThread;
import dev.cairn.clientcore.engine.ClientTime;
import dev.cairn.clientcore.kv.EtcdCalls;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveResponse;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Renews a lease that the client does not own, so it never revokes it. The methods of {@link Leases.KeepAlive} are for
 * any thread; the state is confined to the client thread.
 */
final class KeepAliveLoop extends BackgroundActivity implements Leases.KeepAlive {
    private static final int RENEWALS_PER_TTL = 3;

    private final ClientContext caller;
    private final long id;
    private final ClientThread.Timer pause;
    private @Nullable AsyncOperation<?> renewal;

    /**
     * The time between renewals, after which an unanswered renewal is also sent again. The first response gives the TTL
     * from which it follows.
     */
    private Duration interval = Duration.ofSeconds(1);

    KeepAliveLoop(ClientContext caller, long id) {
        super(caller.connection());
        this.caller = caller;
        this.id = id;
        this.pause = connection.thread.newTimer(this::start);
    }

    @Override
    public void start() {
        Call<?, ?, LeaseKeepAliveResponse> call = EtcdCalls.keepAlive(caller.withTimeout(interval), id);
        renewal = call;
        call.start(response -> renewed(response.getTTL(), call.sentNanos()), this::failed);
    }

    private void renewed(long ttlSeconds, long sentNanos) {
        if (ttlSeconds > 0) {
            interval = Duration.ofSeconds(ttlSeconds).dividedBy(RENEWALS_PER_TTL);
            pause.setAt(sentNanos + ClientTime.nanosOf(interval));
        } else {
            failed(new EtcdException(Reason.LEASE_LOST, "the lease has expired or was revoked"));
        }
    }

    private void failed(EtcdException failure) {
        String lease = "the lease " + Long.toHexString(id);
        if (failure.reason() == Reason.LEASE_LOST || isFinal(caller, failure)) {
            abortWith(lease + " is no longer renewed", failure);
        } else {
            retryLater(pause, lease + " cannot be renewed now", failure);
        }
    }

    @Override
    public void abort() {
        pause.cancel();
        if (renewal != null) {
            renewal.cancel();
        }
        announceEnd();
        connection.forget(this);
    }

    @Override
    public void close() {
        connection.thread.execute(this::abort);
    }
}
