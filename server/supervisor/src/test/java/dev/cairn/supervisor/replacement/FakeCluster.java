package dev.cairn.supervisor.replacement;

import com.google.protobuf.ByteString;
import dev.cairn.config.CommandLine;
import dev.cairn.config.Outcome;
import dev.cairn.config.ServerConfig;
import dev.cairn.loops.NanoClock;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberFormat;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.membership.PeerActivity;
import dev.cairn.member.membership.RaftGroup;
import dev.cairn.member.request.Completion;
import dev.cairn.member.request.MemberStatus;
import dev.cairn.member.request.Proposer;
import dev.cairn.member.request.ReadGate;
import dev.cairn.mvcc.MemoryTables;
import dev.cairn.mvcc.range.StoreResponse;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.AlarmResponse;
import dev.cairn.proto.etcdserverpb.AlarmType;
import dev.cairn.raft.RaftStatus;
import dev.cairn.raft.message.ConfChangeType;
import dev.cairn.supervisor.protocol.Refusal;
import dev.cairn.telemetry.metrics.Metrics;
import dev.cairn.telemetry.metrics.RepairMetrics;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The real membership behind a log whose entries the test applies. Members have the IDs 1, 2, ...; 1 serves. */
public final class FakeCluster implements RaftGroup, PeerActivity, MemberStatus, Replacements.Host {
    public static final long ID = 77;

    public final MemoryTables tables = new MemoryTables();
    public final Cluster cluster = new Cluster(new MemberIdentity(ID, 1), tables);
    public final Set<Long> connected = new HashSet<>();
    final Deque<Runnable> proposed = new ArrayDeque<>();
    final List<String> audited = new ArrayList<>();

    @Nullable
    String obstacle;

    @Nullable
    public Refusal difference;

    public String directoryIds = "";
    boolean allowed = true;
    public boolean dials = true;
    private final Map<Long, List<AlarmType>> alarms = new HashMap<>();
    final RepairMetrics metrics = new Metrics().repair;
    long nanos;
    public int learnersMax = 1;
    public boolean quorum = true;
    boolean learner;
    public long nowMillis = 1_000_000_000;

    public FakeCluster(int voters) {
        for (long id = 1; id <= voters; id++) {
            cluster.add(new Member(id, urls(id), false, "m" + id, List.of()));
            connected.add(id);
        }
    }

    public static List<String> urls(long member) {
        return List.of("http://127.0.0.1:" + member);
    }

    public static ServerConfig config(String... flags) {
        return ((Outcome.Start) CommandLine.read(List.of(flags), Map.of())).config();
    }

    public Replacements newPeer() {
        return new Replacements(
                parts(cluster, this::read, "--max-learners=" + learnersMax, "--allow-replacements=" + allowed));
    }

    Replacements.Parts parts(Cluster member, ReadGate reads, String... flags) {
        Proposer disarms = (request, completion) -> proposed.add(() -> {
            alarmsOf(request.getAlarm().getMemberID()).remove(request.getAlarm().getAlarm());
            completion.complete(StoreResponse.of(AlarmResponse.getDefaultInstance()));
        });
        return new Replacements.Parts(
                config(flags),
                member,
                this,
                this,
                reads,
                this,
                id -> List.copyOf(alarmsOf(id)),
                disarms,
                id -> difference,
                this,
                metrics);
    }

    @Override
    public NanoClock clock() {
        return () -> nanos;
    }

    @Override
    public long wallClockMillis() {
        return nowMillis;
    }

    @Override
    public @Nullable String replacementRefusal() {
        return obstacle;
    }

    @Override
    public String directoryIds() {
        return directoryIds;
    }

    @Override
    public void leadsTo(String url, String process, Consumer<Boolean> reply) {
        reply.accept(dials);
    }

    @Override
    public void audit(String call, String subject, String outcome) {
        audited.add(call + " " + subject + " " + outcome);
    }

    void read(Completion<Long> completion) {
        if (quorum) {
            completion.complete(1L);
        } else {
            completion.fail(EtcdError.TIMEOUT);
        }
    }

    List<AlarmType> alarmsOf(long member) {
        return alarms.computeIfAbsent(member, id -> new ArrayList<>());
    }

    public void applyAll() {
        while (!proposed.isEmpty()) {
            proposed.remove().run();
        }
    }

    @Override
    public void change(ConfChangeType type, long memberId, ByteString context, Completion<Cluster.View> completion) {
        proposed.add(() -> {
            Cluster.Refusal refusal;
            if (type == ConfChangeType.REMOVE_NODE) {
                refusal = cluster.view().checkRemove(memberId);
                if (refusal == null) {
                    cluster.remove(memberId, context);
                } else {
                    cluster.removalRefused(memberId, context);
                }
            } else {
                MemberFormat.Change change = decode(context);
                refusal = cluster.view().check(change, learnersMax);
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
    public boolean isLeader() {
        return leader() == cluster.localId();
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
        return learner;
    }
}
