package dev.cairn.server;

import dev.cairn.backup.writer.Timelines;
import dev.cairn.cluster.peer.PeerHashClient;
import dev.cairn.cluster.peer.SnapshotExchange;
import dev.cairn.lease.Lessor;
import dev.cairn.loops.NanoClock;
import dev.cairn.member.MemberEnvironment;
import dev.cairn.member.MemberLimits;
import dev.cairn.member.RecoveredState;
import dev.cairn.member.Replication;
import dev.cairn.member.apply.ApplyLoop;
import dev.cairn.member.corruption.PeerHashes;
import dev.cairn.member.guard.DirectoryGuard;
import dev.cairn.member.guard.MessageFilter;
import dev.cairn.member.lease.LeaderLessor;
import dev.cairn.member.lease.LeaseRenewals;
import dev.cairn.member.loop.RaftInbox;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.request.Revocation;
import dev.cairn.member.version.VersionMonitor;
import dev.cairn.storage.install.IncomingSnapshots;
import dev.cairn.storage.snapshot.OutgoingSnapshots;
import dev.cairn.supervisor.replacement.Replacements;
import dev.cairn.threads.ThreadOwner;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The environment of a core that runs on real threads. Thread-safe.
 *
 * @param copyRefusal returns why the store must not be copied to a repaired member now, or null
 */
record ServerEnvironment(ServerResources resources, Supplier<@Nullable String> copyRefusal)
        implements MemberEnvironment, Replacements.Host {
    @Override
    public void wakeRaft() {
        resources.threads.wakeRaft.run();
    }

    @Override
    public void runRaft() {
        resources.threads.loops.runRaft();
    }

    @Override
    public void wakeLog() {
        resources.threads.loops.wakeLog();
    }

    @Override
    public void wakeLogReader() {
        resources.threads.scrub.wake();
    }

    @Override
    public void wakeApply() {
        resources.threads.loops.wakeApply();
    }

    @Override
    public void wakeWatch() {
        resources.threads.watch.wake();
    }

    @Override
    public void wakeHouse() {
        resources.threads.house.wake();
    }

    @Override
    public MemberLimits limits() {
        return MemberLimits.of(resources.config);
    }

    @Override
    public NanoClock clock() {
        return NanoClock.SYSTEM;
    }

    @Override
    public long randomBelow(long bound) {
        return resources.host.randomBelow().applyAsLong(bound);
    }

    @Override
    public long skippedNanos() {
        return resources.host.skippedNanos().getAsLong();
    }

    @Override
    public void leaderChanged() {
        resources.host.onLeader().run();
    }

    @Override
    public ThreadOwner threads() {
        return resources.threads.owner;
    }

    @Override
    public long wallClockMillis() {
        return System.currentTimeMillis();
    }

    @Override
    public Executor readExecutor() {
        return resources.host.loops().hereOrAny();
    }

    @Override
    public Executor storeWork() {
        return resources.pools.storeWork;
    }

    @Override
    public IncomingSnapshots receivedStores() {
        return resources.files.incoming;
    }

    @Override
    public Peers connect(Cluster cluster, RaftInbox inbox, MessageFilter filter) {
        RecoveredState state = resources.state();
        var outgoing = new OutgoingSnapshots(state.identity(), state.store(), storeWork(), inbox::snapshotLost);
        return resources.peers.connect(
                cluster,
                inbox,
                new SnapshotExchange(outgoing, receivedStores(), resources.config.skipsV2Check()),
                new DirectoryGuard(
                        resources.config,
                        resources.files.directoryIds,
                        state.store().currentRevision() > 1,
                        cluster::view,
                        inbox,
                        this::wakeHouse,
                        Runnable::run),
                filter);
    }

    @Override
    public LeaderLessor leaderLessor(Replication replication, Lessor lessor, LeaseRenewals renewals) {
        return resources.peers.leases(replication, lessor, renewals);
    }

    @Override
    public VersionMonitor.MemberVersions versions() {
        return resources.peers.versions(resources.state().identity().memberId());
    }

    @Override
    public ApplyLoop.EntryListener onApplied(ApplyLoop.EntryListener core) {
        Timelines followed = resources.files.timelines;
        if (followed == null) {
            return core;
        }
        return (index, term) -> {
            // First, so that a read that waits for this entry finds its term.
            followed.applied(index, term);
            core.applied(index, term);
        };
    }

    @Override
    public void leaseExpired(Revocation ended) {
        resources.files.audit.leaseExpired(ended);
    }

    @Override
    public void leaseEnded(String user, Revocation ended) {
        resources.files.audit.leaseEnded(user, ended);
    }

    @Override
    public PeerHashes hashes(Cluster cluster, Duration timeout, Predicate<Member> asked) {
        return new PeerHashClient(cluster, resources.peers.client(), timeout, asked);
    }

    @Override
    public @Nullable String replacementRefusal() {
        return resources.files.audit.isBlocked() ? "the peer cannot write its audit" : copyRefusal.get();
    }

    @Override
    public String directoryIds() {
        return resources.peers.directories().introduction();
    }

    @Override
    public void leadsTo(String url, String process, Consumer<Boolean> reply) {
        resources.peers.repairs().leadsTo(url, process, reply);
    }

    @Override
    public void audit(String call, String subject, String outcome) {
        resources.files.audit.administered(call, subject, outcome);
    }

    @Override
    public void removed() {
        resources.removed.complete(null);
    }
}
