package dev.cairn.member.guard;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.member.guard.GuardMachine.Accepted;
import dev.cairn.member.guard.GuardMachine.Event;
import dev.cairn.member.guard.GuardMachine.Knowledge;
import dev.cairn.member.guard.GuardMachine.Met;
import dev.cairn.member.guard.GuardMachine.New;
import dev.cairn.member.guard.GuardMachine.OnTrial;
import dev.cairn.member.guard.GuardMachine.Published;
import dev.cairn.member.guard.GuardMachine.Refused;
import dev.cairn.member.guard.GuardMachine.Restarted;
import dev.cairn.member.guard.GuardMachine.State;
import dev.cairn.member.guard.GuardMachine.Tick;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.mvcc.MemoryTables;
import dev.cairn.testing.Transitions;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Walks every pair of state and event for member 1 of three. Each step checks the invariants. */
class GuardMachineTest {
    private static DirectoryIds ids(String text) {
        return Objects.requireNonNull(DirectoryIds.parse(text));
    }

    private static String table(boolean forced) {
        Cluster cluster = new Cluster(new MemberIdentity(7, 1), new MemoryTables());
        for (long id = 1; id <= 3; id++) {
            cluster.add(new Member(id, List.of("http://127.0.0.1:" + id), false, "m" + id, List.of()));
        }
        Cluster.View view = cluster.view();
        DirectoryIds own = ids("1=a,2=b,3=c,0=a");
        List<State> states = new ArrayList<>();
        for (Knowledge known : List.of(
                new Knowledge(own, Set.of(), Set.of()),
                new Knowledge(own, Set.of(3L), Set.of()),
                new Knowledge(own, Set.of(), Set.of(3L)))) {
            states.addAll(List.of(new New(known), new OnTrial(known, null), new OnTrial(known, 0L)));
            states.addAll(List.of(new Restarted(known), new Accepted(known), new Refused(known, false)));
        }
        List<Event> events = new ArrayList<>();
        for (String theirs : List.of("2=b,1=a,4=d", "2=b,1=f", "2=f,1=a", "2=e,0=e", "1=f")) {
            events.add(new Met(ids(theirs), view));
        }
        events.addAll(List.of(new Published(view), new Tick(0, view)));
        GuardMachine machine = new GuardMachine(forced);
        return Transitions.table(
                State.class,
                states,
                Event.class,
                events,
                (state, event) -> machine.step(state, event).next());
    }

    @Test
    void shouldFollowItsTable() {
        assertThat(table(false)).isEqualTo("""
                New Met: New Refused
                New Published: OnTrial
                New Tick: New
                OnTrial Met: OnTrial Refused
                OnTrial Published: OnTrial
                OnTrial Tick: Accepted OnTrial
                Restarted Met: Refused Restarted
                Restarted Published: Accepted
                Restarted Tick: Restarted
                Accepted Met: Accepted Refused
                Accepted Published: Accepted
                Accepted Tick: Accepted
                Refused Met: Refused
                Refused Published: Refused
                Refused Tick: Refused
                """);
    }

    @Test
    void shouldNeverRefuseAMemberThatIsForcedToBeACluster() {
        assertThat(table(true).lines().filter(row -> row.contains("Refused")))
                .allMatch(row -> row.startsWith("Refused"));
    }
}
