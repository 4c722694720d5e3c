package dev.cairn.clientcore.lease;

import dev.cairn.client.Leases;
import dev.cairn.clientcore.engine.Calls;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Waits for the {@link LeaseCalls}. Immutable. */
public final class BlockingLeases implements Leases {
    private final LeaseCalls calls;

    public BlockingLeases(Calls engine) {
        calls = new LeaseCalls(engine);
    }

    @Override
    public long grant(Duration ttl) {
        return calls.grant(ttl).await();
    }

    @Override
    public void grantWithId(long id, Duration ttl) {
        calls.grantWithId(id, ttl).await();
    }

    @Override
    public boolean renew(long id) {
        return calls.renew(id).await();
    }

    @Override
    public void revoke(long id) {
        calls.revoke(id).await();
    }

    @Override
    public Optional<TimeToLive> timeToLive(long id) {
        return calls.timeToLive(id).await();
    }

    @Override
    public List<String> keys(long id) {
        return calls.keys(id).await();
    }

    @Override
    public List<Long> list() {
        return calls.list().await();
    }

    @Override
    public KeepAlive keepAlive(long id) {
        return calls.keepAlive(id);
    }
}
