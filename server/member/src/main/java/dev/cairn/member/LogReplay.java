package dev.cairn.member;

import dev.cairn.auth.AuthStore;
import dev.cairn.auth.GrantRule;
import dev.cairn.lease.ExpirySink;
import dev.cairn.lease.Lessor;
import dev.cairn.lease.LessorOptions;
import dev.cairn.loops.NanoClock;
import dev.cairn.member.access.TokenProvider;
import dev.cairn.member.access.TokenProviders;
import dev.cairn.member.apply.Alarms;
import dev.cairn.member.apply.Applier;
import dev.cairn.member.apply.ApplyLoop;
import dev.cairn.member.apply.ApplyMeter;
import dev.cairn.member.apply.AuthApplier;
import dev.cairn.member.apply.BackendQuota;
import dev.cairn.member.apply.ClusterChanges;
import dev.cairn.member.membership.ChangeListener;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.mvcc.store.StoreWrites;
import dev.cairn.proto.EtcdError;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.Message;
import dev.cairn.raft.message.MessageType;
import dev.cairn.telemetry.metrics.Metrics;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Applies entries to the store of a member that does not run, with the checks of permissions, quotas and alarms that a
 * running member makes. No lease expires. Stateless; the caller's thread is the apply loop.
 */
public final class LogReplay {
    private LogReplay() {}

    /**
     * Applies those of the entries that follow the store's applied index, whether they are committed or not.
     *
     * @param dropsV2Keys see {@link Applier}
     */
    public static void apply(StoreWrites store, List<Entry> entries, boolean dropsV2Keys) throws IOException {
        ApplyLoop loop = new ApplyLoop(
                applier(store, dropsV2Keys),
                new AtomicLong(store.appliedState().index()),
                entry -> {},
                (index, term) -> {},
                (batch, changes) -> {},
                snapshot -> {},
                () -> {});
        loop.submit(Message.builder(MessageType.STORAGE_APPLY).entries(entries).build());
        loop.doWork(NanoClock.SYSTEM.nanos());
    }

    private static Applier applier(StoreWrites store, boolean dropsV2Keys) {
        // The settings of the member are unknown. They count only for entries that do not name their own.
        Lessor lessor =
                new Lessor(store, LessorOptions.forElection(10, 100), ExpirySink.NONE, NanoClock.SYSTEM.nanos());
        lessor.restore();
        store.setLeases(lessor);
        TokenProvider tokens = TokenProviders.none();
        AuthStore users = new AuthStore(store, tokens.users());
        users.restore();
        Cluster cluster = new Cluster(new MemberIdentity(0, 0), store);
        return new Applier(
                store,
                lessor,
                new ClusterChanges(cluster, Integer.MAX_VALUE, new Unheard(), () -> {}),
                new Alarms(store),
                new BackendQuota(-1, () -> 0),
                new AuthApplier(
                        users,
                        AccessControl.authorizer(lessor, store::attachAll),
                        tokens,
                        store::currentRevision,
                        (request, entry) -> GrantRule.ETCD),
                request -> null,
                caller -> {},
                (user, revocation) -> {},
                new ApplyMeter(new Metrics().server, Duration.ofMinutes(1)),
                0,
                dropsV2Keys,
                NanoClock.SYSTEM);
    }

    private static final class Unheard implements ChangeListener {
        @Override
        public void applied(long changeId, Cluster.View members, @Nullable EtcdError refusal) {}

        @Override
        public void removedSelf() {}
    }
}
