package dev.cairn.clientcore.lease;

import dev.cairn.client.AsyncLeases;
import dev.cairn.client.Leases.TimeToLive;
import dev.cairn.clientcore.engine.Calls;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Returns the futures of the {@link LeaseCalls}. Immutable. */
public final class NonBlockingLeases implements AsyncLeases {
    private final LeaseCalls calls;

    public NonBlockingLeases(Calls engine) {
        calls = new LeaseCalls(engine);
    }

    @Override
    public CompletableFuture<Long> grant(Duration ttl) {
        return calls.grant(ttl).async();
    }

    @Override
    public CompletableFuture<Void> grantWithId(long id, Duration ttl) {
        return calls.grantWithId(id, ttl).async();
    }

    @Override
    public CompletableFuture<Boolean> renew(long id) {
        return calls.renew(id).async();
    }

    @Override
    public CompletableFuture<Void> revoke(long id) {
        return calls.revoke(id).async();
    }

    @Override
    public CompletableFuture<Optional<TimeToLive>> timeToLive(long id) {
        return calls.timeToLive(id).async();
    }

    @Override
    public CompletableFuture<List<String>> keys(long id) {
        return calls.keys(id).async();
    }

    @Override
    public CompletableFuture<List<Long>> list() {
        return calls.list().async();
    }
}
