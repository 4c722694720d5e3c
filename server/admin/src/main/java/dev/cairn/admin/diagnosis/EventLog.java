package dev.cairn.admin.diagnosis;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cairn.member.membership.Member;
import dev.cairn.proto.cairnpb.ClusterEvent;
import dev.cairn.proto.cairnpb.ClusterEvent.Kind;
import dev.cairn.proto.cairnpb.MemberOverview;
import dev.cairn.proto.etcdserverpb.AlarmMember;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The last {@link #EVENTS_MAX} events that one member has seen. Events are derived by comparing the member's state with
 * the previous observation, so the server's loops need not report them. A change that is undone between two
 * observations is missed. One thread observes; any thread reads.
 */
public final class EventLog {
    static final int EVENTS_MAX = 200;

    /** Equal events of different members within this time are merged. It allows for the difference of their clocks. */
    private static final long SAME_EVENT_MILLIS = 10_000;

    /**
     * The state of a member at one observation.
     *
     * @param current false while the member catches up after its start, and so applies changes that happened long ago
     * @param connected the other members that this one has a connection with
     * @param stalledLoop empty if all loops make progress
     * @param repairing the members that a repair has added and not promoted yet
     */
    record State(
            boolean current,
            long leader,
            long term,
            List<Member> members,
            List<AlarmMember> alarms,
            Set<Long> connected,
            String stalledLoop,
            Set<Long> repairing) {
        @Nullable
        Member member(long id) {
            return members.stream().filter(each -> each.id() == id).findAny().orElse(null);
        }

        /**
         * Whether there was an election. The term counts too, because a leader may be re-elected between two
         * observations.
         */
        boolean hasOtherLeadershipThan(State earlier) {
            return leader != 0 && (leader != earlier.leader || term != earlier.term);
        }

        String name(long id) {
            Member member = member(id);
            return Texts.name(id, member == null ? "" : member.name());
        }
    }

    private final String self;

    /** The oldest event is first. */
    @GuardedBy("events")
    private final Deque<ClusterEvent> events = new ArrayDeque<>();

    // Confined to the thread that observes.
    private final Set<Long> lost = new HashSet<>();
    private State before = new State(false, 0, 0, List.of(), List.of(), Set.of(), "", Set.of());
    private long nowMillis;

    EventLog(String self) {
        this.self = self;
    }

    void observe(State now, long wallMillis) {
        nowMillis = wallMillis;
        if (now.equals(before)) {
            return;
        }
        if (before.current()) {
            membership(now);
            alarms(now);
        }
        contacts(now);
        if (!now.stalledLoop().equals(before.stalledLoop())) {
            add(
                    Kind.MEMBER,
                    now.stalledLoop().isEmpty()
                            ? self + " makes progress again"
                            : self + " is stuck in " + now.stalledLoop());
        }
        if (now.current() && !before.current()) {
            add(Kind.MEMBER, self + " started");
        }
        // Record no election until the member has caught up. It may not know the leader's name yet, and does not know
        // when the election took place.
        if (before.current() && now.leader() == 0 && before.leader() != 0) {
            add(Kind.ELECTION, before.name(before.leader()) + " is no longer the leader");
        } else if (before.current() && now.hasOtherLeadershipThan(before)) {
            add(Kind.ELECTION, now.name(now.leader()) + " leads in term " + now.term());
        }
        before = now;
    }

    private void membership(State now) {
        for (Member member : before.members()) {
            if (now.member(member.id()) == null) {
                add(Kind.MEMBERSHIP, before.name(member.id()) + " was removed");
            }
        }
        for (Member member : now.members()) {
            Member earlier = before.member(member.id());
            String name = now.name(member.id());
            if (earlier == null && now.repairing().contains(member.id())) {
                add(Kind.REPAIR, name + " was added as a learner by a repair");
            } else if (earlier == null) {
                add(Kind.MEMBERSHIP, name + " was added as a " + (member.learner() ? "learner" : "voter"));
            } else if (before.repairing().contains(member.id()) && !member.learner()) {
                add(Kind.REPAIR, name + " is repaired and votes again");
            } else if (earlier.learner() && !member.learner()) {
                add(Kind.MEMBERSHIP, name + " was promoted");
            } else if (!earlier.peerUrls().equals(member.peerUrls())) {
                add(Kind.MEMBERSHIP, name + " has new peer URLs");
            }
        }
    }

    private void alarms(State now) {
        for (AlarmMember alarm : now.alarms()) {
            if (!before.alarms().contains(alarm)) {
                add(Kind.ALARM, alarm.getAlarm() + " of " + now.name(alarm.getMemberID()) + " was raised");
            }
        }
        for (AlarmMember alarm : before.alarms()) {
            if (!now.alarms().contains(alarm)) {
                add(Kind.ALARM, alarm.getAlarm() + " of " + before.name(alarm.getMemberID()) + " was disarmed");
            }
        }
    }

    private void contacts(State now) {
        lost.removeIf(id -> now.member(id) == null);
        for (Member member : now.members()) {
            boolean connected = now.connected().contains(member.id());
            if (!connected && before.connected().contains(member.id())) {
                lost.add(member.id());
                add(Kind.MEMBER, "Lost contact with " + now.name(member.id()));
            } else if (connected && lost.remove(member.id())) {
                add(Kind.MEMBER, "Regained contact with " + now.name(member.id()));
            }
        }
    }

    private void add(Kind kind, String text) {
        ClusterEvent event = ClusterEvent.newBuilder()
                .setTimeMillis(nowMillis)
                .setKind(kind)
                .setText(text)
                .addWitnesses(self)
                .build();
        synchronized (events) {
            if (events.size() == EVENTS_MAX) {
                events.removeFirst();
            }
            events.addLast(event);
        }
    }

    List<ClusterEvent> events() {
        synchronized (events) {
            return List.copyOf(events);
        }
    }

    /** The newest events of all members, newest first. An event that several members have seen appears once. */
    public static List<ClusterEvent> merge(List<MemberOverview> members) {
        List<ClusterEvent> seen = members.stream()
                .flatMap(member -> member.getReport().getEventsList().stream())
                .sorted(Comparator.comparingLong(ClusterEvent::getTimeMillis))
                .toList();
        Deque<ClusterEvent.Builder> merged = new ArrayDeque<>();
        Map<String, ClusterEvent.Builder> lastByText = new HashMap<>();
        for (ClusterEvent event : seen) {
            ClusterEvent.Builder same = lastByText.get(event.getText());
            if (same != null
                    && event.getTimeMillis() - same.getTimeMillis() <= SAME_EVENT_MILLIS
                    && Collections.disjoint(same.getWitnessesList(), event.getWitnessesList())) {
                same.addAllWitnesses(event.getWitnessesList());
            } else {
                merged.addFirst(event.toBuilder());
                lastByText.put(event.getText(), merged.getFirst());
            }
        }
        return merged.stream()
                .limit(EVENTS_MAX)
                .map(ClusterEvent.Builder::build)
                .toList();
    }
}
