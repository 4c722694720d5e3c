package dev.cairn.member.apply;

import dev.cairn.auth.AuthStore;
import dev.cairn.auth.GrantRule;
import dev.cairn.auth.RequestAuthorizer;
import dev.cairn.auth.UserTokens;
import dev.cairn.lease.Lessor;
import dev.cairn.loops.NanoClock;
import dev.cairn.member.access.TokenProviders;
import dev.cairn.member.request.Completion;
import dev.cairn.member.request.NoLeaseKeys;
import dev.cairn.mvcc.range.StoreResponse;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.telemetry.metrics.Metrics;
import java.time.Duration;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/** Creates an {@link Applier} for tests without users and without a quota. */
public final class PlainApplier {
    private PlainApplier() {}

    public static Applier of(
            MvccStore store,
            Lessor lessor,
            ClusterChanges cluster,
            LongFunction<@Nullable Completion<StoreResponse>> proposers) {
        AuthApplier auth = new AuthApplier(
                new AuthStore(store, UserTokens.STATELESS),
                new RequestAuthorizer(new NoLeaseKeys()),
                TokenProviders.none(),
                store::currentRevision,
                (request, entry) -> GrantRule.ETCD);
        return new Applier(
                store,
                lessor,
                cluster,
                new Alarms(store),
                new BackendQuota(-1, () -> 0),
                auth,
                proposers,
                caller -> {},
                (user, revocation) -> {},
                new ApplyMeter(new Metrics().server, Duration.ofSeconds(1)),
                32 << 10,
                false,
                NanoClock.SYSTEM);
    }
}
