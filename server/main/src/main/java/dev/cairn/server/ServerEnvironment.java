package dev.cairn.server;

import dev.cairn.admin.audit.AuditLog;
import dev.cairn.backup.schedule.Timelines;
import dev.cairn.cluster.peer.PeerHashClient;
import dev.cairn.cluster.peer.PeerLinks;
import dev.cairn.cluster.peer.SnapshotExchange;
import dev.cairn.config.ServerConfig;
import dev.cairn.member.MemberEnvironment;
import dev.cairn.member.MemberLimits;
import dev.cairn.member.RecoveredState;
import dev.cairn.member.api.Revocation;
import dev.cairn.member.apply.ApplyLoop;
import dev.cairn.member.corruption.PeerHashes;
import dev.cairn.member.identity.DirectoryGuard;
import dev.cairn.member.identity.DirectoryIdFile;
import dev.cairn.member.loop.RaftInbox;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.thread.NanoClock;
import dev.cairn.member.version.VersionMonitor;
import dev.cairn.storage.install.IncomingSnapshots;
import dev.cairn.storage.snapshot.OutgoingSnapshots;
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
 * @param timelines null without scheduled backups
 * @param copyRefusal returns why the store must not be copied to a repaired member now, or null
 */
record ServerEnvironment(
        ServerConfig config,
        MemberHost host,
        RecoveredState state,
        DirectoryIdFile idFile,
        PeerLinks peers,
        MemberThreads member,
        Executor storeWork,
        IncomingSnapshots receivedStores,
        AuditLog auditLog,
        @Nullable Timelines timelines,
        Supplier<@Nullable String> copyRefusal,
        Runnable onRemoved)
        implements MemberEnvironment {
    @Override
    public void wakeRaft() {
        member.wakeRaft.run();
    }

    @Override
    public void runRaft() {
        member.loops.runRaft();
    }

    @Override
    public void wakeLog() {
        member.loops.wakeLog();
    }

    @Override
    public void wakeLogReader() {
        member.scrub.wake();
    }

    @Override
    public void wakeApply() {
        member.loops.wakeApply();
    }

    @Override
    public void wakeWatch() {
        member.watch.wake();
    }

    @Override
    public void wakeHouse() {
        member.house.wake();
    }

    @Override
    public MemberLimits limits() {
        return MemberLimits.of(config);
    }

    @Override
    public NanoClock clock() {
        return NanoClock.SYSTEM;
    }

    @Override
    public long randomBelow(long bound) {
        return host.randomBelow().applyAsLong(bound);
    }

    @Override
    public long skippedNanos() {
        return host.skippedNanos().getAsLong();
    }

    @Override
    public void leaderChanged() {
        host.onLeader().run();
    }

    @Override
    public ThreadOwner threads() {
        return host.loops().threads();
    }

    @Override
    public long wallClockMillis() {
        return System.currentTimeMillis();
    }

    @Override
    public Executor readExecutor() {
        return host.loops().hereOrAny();
    }

    @Override
    public Peers connect(Cluster cluster, RaftInbox inbox) {
        var outgoing = new OutgoingSnapshots(state.identity(), state.store(), storeWork, inbox::snapshotLost);
        return peers.connect(
                cluster,
                inbox,
                new SnapshotExchange(outgoing, receivedStores),
                state.store().quotas(),
                new DirectoryGuard(config, idFile, cluster::view, inbox, this::wakeHouse, Runnable::run));
    }

    @Override
    public VersionMonitor.MemberVersions versions() {
        return peers.versions(state.identity().memberId());
    }

    @Override
    public ApplyLoop.EntryListener onApplied(ApplyLoop.EntryListener core) {
        Timelines followed = timelines;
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
        auditLog.leaseExpired(ended);
    }

    @Override
    public void leaseEnded(String user, Revocation ended) {
        auditLog.leaseEnded(user, ended);
    }

    @Override
    public PeerHashes hashes(Cluster cluster, Duration timeout, Predicate<Member> asked) {
        return new PeerHashClient(cluster, peers.client(), timeout, asked);
    }

    @Override
    public @Nullable String replacementRefusal() {
        return auditLog.isBlocked() ? "the peer cannot write its audit" : copyRefusal.get();
    }

    @Override
    public String directoryIds() {
        return peers.directories().introduction();
    }

    @Override
    public void leadsTo(String url, String process, Consumer<Boolean> reply) {
        peers.repairs().leadsTo(url, process, reply);
    }

    @Override
    public void audit(String call, String subject, String outcome) {
        auditLog.administered(call, subject, outcome);
    }

    @Override
    public void removed() {
        onRemoved.run();
    }
}
