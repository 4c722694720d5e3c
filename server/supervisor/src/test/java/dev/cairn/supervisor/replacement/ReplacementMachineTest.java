package dev.cairn.supervisor.replacement;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.membership.Replaced;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.AlarmType;
import dev.cairn.supervisor.protocol.Refusal;
import dev.cairn.supervisor.protocol.ReplaceRequest;
import dev.cairn.supervisor.protocol.ReplaceRequest.Mode;
import dev.cairn.supervisor.protocol.ReplaceResponse;
import dev.cairn.supervisor.replacement.ReplacementMachine.Adding;
import dev.cairn.supervisor.replacement.ReplacementMachine.Answered;
import dev.cairn.supervisor.replacement.ReplacementMachine.Applied;
import dev.cairn.supervisor.replacement.ReplacementMachine.Confirmed;
import dev.cairn.supervisor.replacement.ReplacementMachine.Confirming;
import dev.cairn.supervisor.replacement.ReplacementMachine.Dialled;
import dev.cairn.supervisor.replacement.ReplacementMachine.Dialling;
import dev.cairn.supervisor.replacement.ReplacementMachine.Disarming;
import dev.cairn.supervisor.replacement.ReplacementMachine.Event;
import dev.cairn.supervisor.replacement.ReplacementMachine.Failed;
import dev.cairn.supervisor.replacement.ReplacementMachine.Removing;
import dev.cairn.supervisor.replacement.ReplacementMachine.State;
import dev.cairn.testing.Transitions;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Walks every pair of state and event, for a request of member 3 in each mode. Each step checks the invariants. */
class ReplacementMachineTest implements ReplacementMachine.Checks {
    private static final Member OLD = new Member(3, FakeCluster.urls(3), false, "m3", List.of());

    /** The memberships before, during and after a repair, and after an operator's removal. */
    private static List<Event> events() {
        FakeCluster fake = new FakeCluster(3);
        List<Cluster.View> views = new ArrayList<>(List.of(fake.cluster.view()));
        fake.cluster.remove(3, new Replaced(OLD, 0, true, false).encode());
        views.add(fake.cluster.view());
        fake.cluster.add(new Member(9, OLD.peerUrls(), true, "", List.of()));
        views.add(fake.cluster.view());
        fake.cluster.updateAttributes(9, "m3", List.of());
        views.add(fake.cluster.view());
        fake.cluster.remove(9, ByteString.EMPTY);
        views.add(fake.cluster.view());

        List<Event> events = new ArrayList<>();
        for (Cluster.View view : views) {
            events.add(new Confirmed(view, List.of()));
            events.add(new Confirmed(view, List.of(AlarmType.NOSPACE)));
        }
        events.addAll(List.of(new Dialled(true), new Dialled(false), new Applied(), new Failed(EtcdError.TIMEOUT)));
        return events;
    }

    @ParameterizedTest
    @CsvSource({"CHECK, Answered Dialling", "COMPARE, Answered", "REPLACE, Adding Answered Disarming Removing"})
    void shouldFollowItsTable(Mode mode, String afterConfirmed) {
        ReplaceRequest request = new ReplaceRequest(
                new MemberIdentity(FakeCluster.ID, 3), "m3", OLD.peerUrls(), false, false, false, mode, "token");
        ReplacementMachine machine = new ReplacementMachine(new MemberIdentity(FakeCluster.ID, 1), request, this);
        List<State> states = List.of(
                new Confirming(),
                new Dialling(OLD.peerUrls(), ReplaceResponse.UNKNOWN),
                new Removing(OLD),
                new Disarming(AlarmType.CORRUPT),
                new Adding(OLD),
                new Answered(ReplaceResponse.UNKNOWN, false));

        assertThat(Transitions.table(State.class, states, Event.class, events(), machine::step))
                .isEqualTo("Confirming Confirmed: " + afterConfirmed + "\n" + """
                        Confirming Failed: Answered
                        Dialling Dialled: Answered
                        Removing Applied: Confirming
                        Removing Failed: Answered
                        Disarming Applied: Confirming
                        Disarming Failed: Answered
                        Adding Applied: Confirming
                        Adding Failed: Answered
                        """);
    }

    @Override
    public boolean mayAddMembers() {
        return true;
    }

    @Override
    public boolean isSender(Member member) {
        return true;
    }

    @Override
    public @Nullable Refusal refusal(Cluster.View view, Member old) {
        return null;
    }

    @Override
    public List<Member> sources(Cluster.View view, Member old) {
        return List.of();
    }

    @Override
    public String directoryIds() {
        return "";
    }
}
