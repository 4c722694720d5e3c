package dev.cairn.simulation;

import com.google.protobuf.ByteString;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberFormat;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.request.Completion;
import dev.cairn.raft.message.ConfChangeType;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/** An operator who adds, promotes and removes members while clients write. */
final class Reconfigurations {
    /** With fewer voters, the removal of a member may depend on that member, which ends when it has applied it. */
    private static final int VOTERS_MIN = 3;

    private static final int MEMBERS_MAX = 6;
    private static final int MACHINES_MAX = 10;

    private final Simulation simulation;
    private final SimScheduler scheduler;
    private final SplittableRandom random;
    private final long pause;
    private final List<Member> added = new ArrayList<>();
    private boolean stopped;
    private boolean risked;
    private int made;

    /** @param pause the minimum time between two series of changes */
    Reconfigurations(Simulation simulation, SimScheduler scheduler, long pause) {
        this.pause = pause;
        this.simulation = simulation;
        this.scheduler = scheduler;
        this.random = scheduler.random();
    }

    void start() {
        scheduler.after(pause + random.nextLong(pause), "operator", () -> {
            if (!stopped) {
                act();
                if (random.nextInt(4) == 0) {
                    // A second operator, who does not wait for the first.
                    scheduler.after(random.nextLong(20_000_000), "operator", this::act);
                }
                start();
            }
        });
    }

    void stop() {
        stopped = true;
    }

    /** The number of acknowledged changes. */
    int made() {
        return made;
    }

    /** Whether a removal may have left too few voters to elect a leader. */
    boolean hasRiskedQuorum() {
        return risked;
    }

    private void act() {
        SimProcess process = simulation.anyProcess();
        if (process == null || stopped) {
            return;
        }
        List<Member> members = process.cluster.view().members();
        long voters = members.stream().filter(member -> !member.learner()).count();
        Member any = members.isEmpty() ? null : members.get(random.nextInt(members.size()));
        if (any == null) {
            return;
        }
        boolean small = simulation.options().members() < VOTERS_MIN;
        if (any.learner() && random.nextInt(3) == 0) {
            // It may have been promoted meanwhile.
            risked |= small;
            change(process, ConfChangeType.REMOVE_NODE, any.id(), ByteString.EMPTY);
        } else if (any.learner()) {
            change(
                    process,
                    ConfChangeType.ADD_NODE,
                    any.id(),
                    MemberFormat.encodeChange(new MemberFormat.Change(any, true)));
        } else if (voters > (small ? 1 : VOTERS_MIN) && random.nextInt(3) != 0) {
            risked |= small;
            change(process, ConfChangeType.REMOVE_NODE, any.id(), ByteString.EMPTY);
        } else if (members.size() < MEMBERS_MAX && simulation.members().size() < MACHINES_MAX) {
            add(process, random.nextBoolean());
        }
    }

    private void add(SimProcess process, boolean learner) {
        List<String> urls = List.of("http://n" + added.size() + ":2380");
        Member member =
                new Member(MemberIdentity.memberId(urls, Long.toString(added.size())), urls, learner, "", List.of());
        added.add(member);
        change(
                process,
                learner ? ConfChangeType.ADD_LEARNER_NODE : ConfChangeType.ADD_NODE,
                member.id(),
                MemberFormat.encode(member));
    }

    private void change(SimProcess process, ConfChangeType type, long member, ByteString context) {
        scheduler.note("operator: " + type + " " + Long.toHexString(member));
        process.control.change(
                type,
                member,
                context,
                Completion.of(
                        members -> {
                            made++;
                            scheduler.note(
                                    "operator: done, " + members.members().size() + " members");
                            startWhoIsNew(members);
                            if (random.nextBoolean()) {
                                // A script, which replaces a member or adds several without a pause.
                                scheduler.after(random.nextLong(5_000_000), "operator", this::act);
                            }
                        },
                        error -> {
                            scheduler.note("operator: " + error);
                            if (process.isAlive()) {
                                // The change may have been made despite the error.
                                scheduler.after(pause, "operator", () -> startWhoIsNew(process.cluster.view()));
                            }
                        }));
    }

    /** Starts machines for members that have none. */
    void startWhoIsNew(Cluster.View members) {
        for (Member member : members.members()) {
            if (added.contains(asAdded(member)) && !simulation.hasMachine(member.id())) {
                simulation.newMember(member).start();
            }
        }
    }

    private @Nullable Member asAdded(Member member) {
        return added.stream()
                .filter(each -> each.id() == member.id())
                .findFirst()
                .orElse(null);
    }
}
