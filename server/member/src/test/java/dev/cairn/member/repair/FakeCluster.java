package dev.cairn.member.repair;

import com.google.protobuf.ByteString;
import dev.cairn.member.api.Completion;
import dev.cairn.member.api.EtcdError;
import dev.cairn.member.api.MemberStatus;
import dev.cairn.member.apply.Alarms;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberFormat;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.membership.PeerActivity;
import dev.cairn.member.membership.RaftGroup;
import dev.cairn.mvcc.MemoryTables;
import dev.cairn.raft.RaftStatus;
import dev.cairn.raft.message.ConfChangeType;
import dev.cairn.telemetry.metrics.Metrics;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** The real membership behind a log whose entries the test applies. Members have the IDs 1, 2, ...; 1 serves. */
final class FakeCluster implements RaftGroup, PeerActivity, MemberStatus {
    static final long ID = 77;

    final MemoryTables tables = new MemoryTables();
    final Cluster cluster = new Cluster(new MemberIdentity(ID, 1), tables);
    final Set<Long> connected = new HashSet<>();
    final Deque<Runnable> proposed = new ArrayDeque<>();
    int learnersMax = 1;
    boolean quorum = true;
    long nowMillis = 1_000_000_000;

    FakeCluster(int voters) {
        for (long id = 1; id <= voters; id++) {
            cluster.add(new Member(id, urls(id), false, "m" + id, List.of()));
            connected.add(id);
        }
    }

    static List<String> urls(long member) {
        return List.of("http://127.0.0.1:" + member);
    }

    Replacements newPeer() {
        return new Replacements(
                new Replacements.Parts(cluster, this, this, this::read, new Alarms(tables), (request, completion) -> {
                    throw new AssertionError(request);
                }),
                new RepairRules(cluster.identity(), this, learnersMax, () -> 0, () -> nowMillis),
                new Metrics().repair);
    }

    void read(Completion<Long> completion) {
        if (quorum) {
            completion.complete(1L);
        } else {
            completion.fail(EtcdError.TIMEOUT);
        }
    }

    void applyAll() {
        while (!proposed.isEmpty()) {
            proposed.remove().run();
        }
    }

    @Override
    public void change(ConfChangeType type, long memberId, ByteString context, Completion<Cluster.View> completion) {
        proposed.add(() -> {
            Cluster.Refusal refusal;
            if (type == ConfChangeType.REMOVE_NODE) {
                refusal = cluster.checkRemove(memberId);
                if (refusal == null) {
                    cluster.remove(memberId, context);
                } else {
                    cluster.removalRefused(memberId, context);
                }
            } else {
                MemberFormat.Change change = decode(context);
                refusal = cluster.check(change, learnersMax);
                if (refusal == null && change.promote()) {
                    cluster.promote(memberId);
                } else if (refusal == null) {
                    cluster.add(change.member());
                }
            }
            if (refusal == null) {
                completion.complete(cluster.view());
            } else {
                completion.fail(refusal.error());
            }
        });
    }

    private static MemberFormat.Change decode(ByteString context) {
        try {
            return MemberFormat.decodeChange(context);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void status(Completion<RaftStatus> completion) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void transferLeadership(long toMember, Completion<Long> completion) {
        throw new UnsupportedOperationException();
    }

    @Override
    public boolean isActive(long memberId) {
        return connected.contains(memberId);
    }

    @Override
    public boolean isActiveSince(long memberId, long nanos) {
        return isActive(memberId);
    }

    @Override
    public long leader() {
        return 1;
    }

    @Override
    public long term() {
        return 1;
    }

    @Override
    public long committedIndex() {
        return 1;
    }

    @Override
    public long appliedIndex() {
        return 1;
    }

    @Override
    public boolean isLearner() {
        return false;
    }
}
