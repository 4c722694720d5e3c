package dev.cairn.member.membership;

import com.google.protobuf.ByteString;
import dev.cairn.config.ConfigException;
import dev.cairn.config.EtcdUrl;
import dev.cairn.member.request.Completion;
import dev.cairn.member.request.ReadGate;
import dev.cairn.proto.EtcdError;
import dev.cairn.raft.PeerProgress;
import dev.cairn.raft.RaftStatus;
import dev.cairn.raft.message.ConfChangeType;
import java.time.Clock;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Adds, removes, updates and promotes members. It makes the checks that etcd makes before it proposes a change, in the
 * same order. Checks that depend only on the log (duplicate IDs and URLs, the number of learners) are made when the
 * change is applied. The number of learners is also checked before, because etcd would judge the entry by its own
 * limit. Thread-safe; never blocks.
 */
public final class Reconfiguration {
    private static final Logger LOG = LoggerFactory.getLogger(Reconfiguration.class);

    /** The share of the leader's log that a learner must have before it may be promoted. */
    private static final double READY_SHARE = 0.9;

    /** An added member, and all members after the change. */
    public record Added(Member member, Cluster.View members) {}

    /** Receives the results of promotions, for the metrics. */
    public interface PromotionListener {
        /** @param error why the promotion failed; null when it succeeded */
        void promoted(@Nullable EtcdError error);
    }

    private final Cluster cluster;
    private final RaftGroup raft;
    private final ReadGate reads;
    private final int learnersMax;
    private final boolean strict;
    private final QuorumGuard guard;
    private final Clock clock;
    private final PromotionListener promotions;

    /**
     * @param strict whether changes that endanger the quorum are refused
     * @param clock its seconds become part of a new member's ID
     */
    public Reconfiguration(
            Cluster cluster,
            RaftGroup raft,
            ReadGate reads,
            int learnersMax,
            boolean strict,
            PeerActivity peers,
            Clock clock,
            PromotionListener promotions) {
        this.cluster = cluster;
        this.raft = raft;
        this.reads = reads;
        this.learnersMax = learnersMax;
        this.strict = strict;
        this.guard = new QuorumGuard(cluster.localId(), peers);
        this.clock = clock;
        this.promotions = promotions;
    }

    /**
     * Adds a member with these peer URLs. Fails with MEMBER_BAD_URLS, with an error of the strict check, or as
     * {@link RaftGroup#change} does.
     */
    public void add(List<String> peerUrls, boolean learner, Completion<Added> completion) {
        List<String> urls = parse(peerUrls);
        if (urls == null) {
            completion.fail(EtcdError.MEMBER_BAD_URLS);
            return;
        }
        EtcdError refusal = strict ? guard.refuseAdd(cluster.view(), learner, System.nanoTime()) : null;
        if (refusal != null) {
            refuse("add", String.join(",", urls), refusal, completion);
            return;
        }
        long id = MemberIdentity.memberId(urls, Long.toString(clock.instant().getEpochSecond()));
        Member member = new Member(id, urls, learner, "", List.of());
        if (!exceedsLearners(member)) {
            propose(member, completion);
            return;
        }
        // This member may not have applied a promotion or a removal yet that another one has acknowledged.
        reads.await(completion.after(index -> {
            if (exceedsLearners(member)) {
                refuse("add", String.join(",", urls), EtcdError.TOO_MANY_LEARNERS, completion);
            } else {
                propose(member, completion);
            }
        }));
    }

    private boolean exceedsLearners(Member member) {
        var change = new MemberFormat.Change(member, false);
        return cluster.view().check(change, learnersMax) == Cluster.Refusal.TOO_MANY_LEARNERS;
    }

    private void propose(Member member, Completion<Added> completion) {
        raft.change(
                member.learner() ? ConfChangeType.ADD_LEARNER_NODE : ConfChangeType.ADD_NODE,
                member.id(),
                MemberFormat.encode(member),
                completion.after(members -> completion.complete(new Added(member, members))));
    }

    public void remove(long id, Completion<Cluster.View> completion) {
        EtcdError refusal = strict ? guard.refuseRemove(cluster.view(), id, System.nanoTime()) : null;
        if (refusal != null) {
            refuse("remove", MemberIdentity.hex(id), refusal, completion);
            return;
        }
        if (refuseZero(id, completion)) {
            return;
        }
        boolean isOtherVoter =
                id != cluster.localId() && cluster.view().voters().stream().anyMatch(voter -> voter.id() == id);
        raft.change(
                ConfChangeType.REMOVE_NODE,
                id,
                ByteString.EMPTY,
                isOtherVoter ? completion.after(members -> makeDurable(members, completion)) : completion);
    }

    /**
     * A commit index is written only with the next entry. If the last voter crashed before that, it would start with
     * the removed one in its configuration, and wait for that vote for ever. So it logs an update that changes nothing.
     */
    private void makeDurable(Cluster.View members, Completion<Cluster.View> completion) {
        List<Member> voters = members.voters();
        if (voters.size() == 1 && voters.getFirst().id() == cluster.localId()) {
            Member self = new Member(cluster.localId(), voters.getFirst().peerUrls(), false, "", List.of());
            raft.change(ConfChangeType.UPDATE_NODE, self.id(), MemberFormat.encode(self), completion);
        } else {
            completion.complete(members);
        }
    }

    /** Changes the peer URLs of a member. Invalid URLs are refused before they are written to the log. */
    public void update(long id, List<String> peerUrls, Completion<Cluster.View> completion) {
        if (parse(peerUrls) == null) {
            completion.fail(cluster.view().member(id) == null ? EtcdError.MEMBER_NOT_FOUND : EtcdError.MEMBER_BAD_URLS);
            return;
        }
        if (refuseZero(id, completion)) {
            return;
        }
        // Unsorted and not normalised, as in etcd.
        Member member = new Member(id, peerUrls, false, "", List.of());
        raft.change(ConfChangeType.UPDATE_NODE, id, MemberFormat.encode(member), completion);
    }

    /** Refuses the ID 0. In the log it marks a refused change, which the core would treat as applied. */
    private static boolean refuseZero(long id, Completion<Cluster.View> completion) {
        if (id == 0) {
            completion.fail(EtcdError.MEMBER_NOT_FOUND);
        }
        return id == 0;
    }

    /**
     * Promotes a learner that has nearly all of the leader's log. Only the leader knows that, so other members fail
     * with NO_LEADER.
     */
    public void promote(long id, Completion<Cluster.View> completion) {
        Completion<Cluster.View> counted = Completion.of(
                members -> {
                    promotions.promoted(null);
                    completion.complete(members);
                },
                error -> {
                    promotions.promoted(error);
                    completion.fail(error);
                });
        raft.status(counted.after(status -> {
            EtcdError refusal = refusePromote(status, id);
            if (refusal == null && strict) {
                refusal = guard.refusePromote(cluster.view());
            }
            if (refusal != null) {
                refuse("promote", MemberIdentity.hex(id), refusal, counted);
                return;
            }
            Member member = new Member(id, List.of(), false, "", List.of());
            ByteString context = MemberFormat.encodeChange(new MemberFormat.Change(member, true));
            raft.change(ConfChangeType.ADD_NODE, id, context, counted);
        }));
    }

    private static @Nullable EtcdError refusePromote(RaftStatus status, long id) {
        PeerProgress leader = status.progress().get(status.id());
        if (leader == null) {
            return EtcdError.NO_LEADER;
        }
        PeerProgress learner = status.progress().get(id);
        if (learner == null) {
            return EtcdError.MEMBER_NOT_FOUND;
        }
        return (double) learner.match() / leader.match() < READY_SHARE ? EtcdError.LEARNER_NOT_READY : null;
    }

    private void refuse(String what, String whom, EtcdError error, Completion<?> completion) {
        LOG.atWarn()
                .setMessage(refusalLine(what, error))
                .addKeyValue("local-member-id", MemberIdentity.hex(cluster.localId()))
                .addKeyValue("requested-member-" + what, whom)
                .addKeyValue("error", error.message())
                .log();
        completion.fail(error);
    }

    /** etcd's sentence for a refusal, where it has one. */
    private static String refusalLine(String what, EtcdError error) {
        String start = "rejecting member " + what + " request";
        return switch (error) {
            case UNHEALTHY ->
                start + "; local member has not been connected to " + (what.equals("add") ? "majority" : "all")
                        + " peers, reconfigure breaks active quorum";
            case MEMBER_NOT_ENOUGH_STARTED -> start + "; not enough healthy members";
            case LEARNER_NOT_READY -> "rejecting promote learner: learner is not ready";
            default -> start;
        };
    }

    /** Whether the peer URLs are syntactically valid. */
    public static boolean isUsable(List<String> peerUrls) {
        return parse(peerUrls) != null;
    }

    /** The URLs in sorted order; null when there are none, or when one is not a valid peer URL. */
    private static @Nullable List<String> parse(List<String> given) {
        List<EtcdUrl> urls = new ArrayList<>(given.size());
        try {
            for (String url : given) {
                urls.add(EtcdUrl.parse(url));
            }
        } catch (ConfigException e) {
            return null;
        }
        Collections.sort(urls);
        return urls.isEmpty() ? null : urls.stream().map(EtcdUrl::text).toList();
    }
}
