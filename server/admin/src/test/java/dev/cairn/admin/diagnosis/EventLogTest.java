package dev.cairn.admin.diagnosis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.member.membership.Member;
import dev.cairn.proto.cairnpb.ClusterEvent;
import dev.cairn.proto.cairnpb.MemberOverview;
import dev.cairn.proto.etcdserverpb.AlarmMember;
import dev.cairn.proto.etcdserverpb.AlarmType;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class EventLogTest {
    private final EventLog log = new EventLog("a");
    private final List<Member> members = new ArrayList<>(List.of(member(1, "a", false), member(2, "b", false)));
    private boolean current = true;
    private long leader = 1;
    private long term = 5;
    private List<AlarmMember> alarms = List.of();
    private Set<Long> connected = Set.of(2L);
    private Set<Long> repairing = Set.of();

    private static Member member(long id, String name, boolean learner) {
        return new Member(id, List.of("http://127.0.0." + id + ":2380"), learner, name, List.of());
    }

    /** Returns the texts of the new events. */
    private List<String> observe() {
        int known = log.events().size();
        log.observe(
                new EventLog.State(current, leader, term, List.copyOf(members), alarms, connected, "", repairing), 0);
        return log.events().stream().skip(known).map(ClusterEvent::getText).toList();
    }

    @Test
    void shouldRecordNothingThatAMemberLearnsWhileItCatchesUp() {
        current = false;
        assertThat(observe()).isEmpty();
        members.add(member(3, "c", false));
        leader = 3;
        current = true;
        assertThat(observe()).containsExactly("a started");
        assertThat(observe()).isEmpty();
    }

    @Test
    void shouldTellTheStoryOfAFailureAndItsRepair() {
        leader = 2;
        observe();
        connected = Set.of();
        leader = 0;
        assertThat(observe()).containsExactly("Lost contact with b", "b is no longer the leader");
        leader = 1;
        connected = Set.of(2L);
        alarms = List.of(AlarmMember.newBuilder()
                .setMemberID(2)
                .setAlarm(AlarmType.CORRUPT)
                .build());
        assertThat(observe())
                .containsExactly("CORRUPT of b was raised", "Regained contact with b", "a leads in term 5");
        members.set(1, member(3, "b", true));
        repairing = Set.of(3L);
        alarms = List.of();
        assertThat(observe())
                .containsExactly("b was removed", "b was added as a learner by a repair", "CORRUPT of b was disarmed");
        members.set(1, member(3, "b", false));
        repairing = Set.of();
        assertThat(observe()).containsExactly("b is repaired and votes again");
    }

    @Test
    void shouldRecordAnElectionThatTheSameLeaderWins() {
        observe();
        term = 7;
        assertThat(observe()).containsExactly("a leads in term 7");
        assertThat(observe()).isEmpty();
    }

    @Test
    void shouldKeepOnlyTheNewestEvents() {
        for (int i = 0; i < 2 * EventLog.EVENTS_MAX; i++) {
            leader = 1 + i % 2;
            observe();
        }
        assertThat(log.events())
                .hasSize(EventLog.EVENTS_MAX)
                .allMatch(event -> event.getText().contains("leads"));
    }

    private static MemberOverview witness(String name, long... times) {
        MemberOverview.Builder row = MemberOverview.newBuilder();
        for (long millis : times) {
            row.getReportBuilder()
                    .addEventsBuilder()
                    .setText("x")
                    .setTimeMillis(millis)
                    .addWitnesses(name);
        }
        return row.build();
    }

    @Test
    void shouldMergeWhatSeveralMembersSawButNotWhatHappenedTwice() {
        assertThat(EventLog.merge(List.of(witness("a", 0, 2000), witness("b", 100, 2100, 60_000))))
                .extracting(event -> event.getTimeMillis() + String.join("", event.getWitnessesList()))
                .containsExactly("60000b", "2000ab", "0ab");
    }
}
