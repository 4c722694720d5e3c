package dev.cairn.supervisor;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.member.guard.DirectoryIds;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.stop.Runbook;
import dev.cairn.member.stop.StopReason;
import dev.cairn.supervisor.SupervisorAction.GiveUp;
import dev.cairn.supervisor.SupervisorEvent.Approved;
import dev.cairn.supervisor.SupervisorEvent.Checked;
import dev.cairn.supervisor.SupervisorEvent.Directory;
import dev.cairn.supervisor.SupervisorEvent.Failed;
import dev.cairn.supervisor.SupervisorEvent.FilesMoved;
import dev.cairn.supervisor.SupervisorEvent.Identified;
import dev.cairn.supervisor.SupervisorEvent.ListChecked;
import dev.cairn.supervisor.SupervisorEvent.Loaded;
import dev.cairn.supervisor.SupervisorEvent.Published;
import dev.cairn.supervisor.SupervisorEvent.Refused;
import dev.cairn.supervisor.SupervisorEvent.Rejected;
import dev.cairn.supervisor.SupervisorEvent.Replaced;
import dev.cairn.supervisor.SupervisorEvent.RoundEnded;
import dev.cairn.supervisor.SupervisorEvent.Started;
import dev.cairn.supervisor.SupervisorEvent.Tick;
import dev.cairn.supervisor.SupervisorEvent.VolumeChanged;
import dev.cairn.supervisor.SupervisorMachine.Settings;
import dev.cairn.supervisor.SupervisorMachine.Transition;
import dev.cairn.supervisor.SupervisorState.Asking;
import dev.cairn.supervisor.SupervisorState.Checking;
import dev.cairn.supervisor.SupervisorState.Closed;
import dev.cairn.supervisor.SupervisorState.Copy;
import dev.cairn.supervisor.SupervisorState.Damaged;
import dev.cairn.supervisor.SupervisorState.Ended;
import dev.cairn.supervisor.SupervisorState.Removed;
import dev.cairn.supervisor.SupervisorState.Request;
import dev.cairn.supervisor.SupervisorState.Retired;
import dev.cairn.supervisor.SupervisorState.Seeking;
import dev.cairn.supervisor.SupervisorState.Serving;
import dev.cairn.supervisor.SupervisorState.SettingAside;
import dev.cairn.supervisor.SupervisorState.Starting;
import dev.cairn.supervisor.SupervisorState.Stopped;
import dev.cairn.supervisor.SupervisorState.Unpublished;
import dev.cairn.supervisor.join.CopyCheck;
import dev.cairn.supervisor.join.PresenceRound;
import dev.cairn.supervisor.join.PresenceRound.Verdict;
import dev.cairn.supervisor.protocol.Obstacle;
import dev.cairn.supervisor.protocol.Refusal;
import dev.cairn.supervisor.protocol.RepairReason;
import dev.cairn.supervisor.protocol.RepairReason.Cause;
import dev.cairn.supervisor.protocol.RepairRecord;
import dev.cairn.supervisor.protocol.RepairRecord.Step;
import dev.cairn.supervisor.replacement.FakeCluster;
import dev.cairn.testing.Transitions;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Walks every pair of state and event, with each combination of flags. Each step checks the invariants. */
class SupervisorMachineTest {
    private static final long LATE = TimeUnit.MINUTES.toNanos(5);
    private static final String IDS = "3=c,1=a";
    private static final MemberIdentity SELF = new MemberIdentity(FakeCluster.ID, 3);
    private static final List<Member> MEMBERS =
            new FakeCluster(3).cluster.view().members();
    private static final CopyCheck CHECK =
            new CopyCheck(Objects.requireNonNull(DirectoryIds.parse(IDS)), List.of(), List.of());
    private static final List<StopReason> REASONS = List.of(
            new StopReason.Checksum("a checksum"),
            new StopReason.Incomplete("no log"),
            new StopReason.NoData(MEMBERS),
            new StopReason.RefusedDirectory(true),
            new StopReason.RefusedDirectory(false),
            new StopReason.LostLog(),
            new StopReason.Diverged(true),
            new StopReason.Diverged(false),
            new StopReason.Forked(),
            new StopReason.Superseded(),
            new StopReason.RemovedId(),
            new StopReason.Other(Runbook.FULL_DISK));

    private static RepairRecord record(Step step, Cause cause) {
        return new RepairRecord(step, cause.reason(), SELF, MEMBERS);
    }

    private static List<SupervisorState> states() {
        List<SupervisorState> states = new ArrayList<>(
                List.of(new Closed(null), new Starting(null), new Unpublished(0, null), new Serving(0)));
        states.addAll(List.of(new Unpublished(0, "a checksum"), new Damaged(0, "a checksum")));
        for (Cause cause : Cause.values()) {
            Request request = new Request(record(Step.ASKING, cause), cause.isNewDirectory() ? "" : IDS, 0);
            states.add(new Asking(request, null, 0, null, false));
            states.add(new Asking(new Request(request.record(), request.directoryIds(), 2), null, 0, 0L, true));
            states.add(new Removed(request));
        }
        states.addAll(List.of(new Seeking(false, true, "", 0, null), new Seeking(true, false, IDS, 0, 0L)));
        states.addAll(List.of(new Checking(0, null), new Checking(-2 * LATE, null)));
        states.addAll(List.of(new Retired(), new Copy(), new SettingAside(), new Ended(null)));
        return states;
    }

    /** Whether a member without {@code --auto-repair} can be in this state. */
    private static boolean isPlain(SupervisorState state) {
        boolean knowsDamage = state instanceof Damaged || (state instanceof Unpublished run && run.damage() != null);
        return !knowsDamage && !(state instanceof Stopped) && !(state instanceof Seeking);
    }

    private static List<Directory> directories() {
        List<Directory> all = new ArrayList<>();
        for (RepairRecord record :
                List.of(RepairRecord.NONE, record(Step.NONE, Cause.DAMAGED), record(Step.ASKING, Cause.DAMAGED))) {
            all.add(new Directory(record, IDS, false, true, MEMBERS, null));
            all.add(new Directory(record, "", false, true, MEMBERS, null));
            all.add(new Directory(record, "", true, false, List.of(), null));
            all.add(new Directory(record, IDS, false, true, MEMBERS, Obstacle.DIRECTORY_IS_LINK.with("wal")));
        }
        return all;
    }

    private static List<SupervisorEvent> events() {
        List<SupervisorEvent> events = new ArrayList<>();
        for (Step step : Step.values()) {
            events.addAll(List.of(new Loaded(step, null), new Loaded(step, CHECK)));
        }
        events.addAll(List.of(new Checked(null), new ListChecked(true), new ListChecked(false)));
        events.addAll(List.of(new Started(), new Published(), new Tick(null), new Tick("a checksum")));
        for (Directory directory : directories()) {
            REASONS.forEach(reason -> events.add(new Failed(reason, null, directory)));
            events.add(new Approved(directory));
        }
        for (Obstacle obstacle : Obstacle.values()) {
            events.add(new Refused(new Refusal(obstacle, ""), false));
            events.add(new Refused(new Refusal(obstacle, ""), true));
            events.add(new Checked(new Refusal(obstacle, "")));
        }
        events.add(new Identified(new MemberIdentity(FakeCluster.ID, 9), MEMBERS));
        List.of("", "1=a,3=c", "1=a,3=f").forEach(ids -> events.add(new Replaced(SELF, MEMBERS, ids)));
        Arrays.stream(Verdict.values()).forEach(verdict -> events.add(roundEnded(verdict, Obstacle.LISTS_DIFFER)));
        events.addAll(List.of(new Rejected(Refusal.NONE), new VolumeChanged(), new FilesMoved()));
        return events;
    }

    private static RoundEnded roundEnded(Verdict verdict, Obstacle obstacle) {
        return new RoundEnded(new PresenceRound.Outcome(verdict, SELF, MEMBERS, new Refusal(obstacle, ""), false));
    }

    private static Transition stepJoining(SupervisorState state, SupervisorEvent event) {
        return new SupervisorMachine(new Settings(true, true, false, true, true)).step(state, event, LATE);
    }

    private static Transition step(boolean repairsEmpty, SupervisorState state, SupervisorEvent event) {
        return new SupervisorMachine(new Settings(true, repairsEmpty, false, true, false)).step(state, event, LATE);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldFollowItsTable(boolean repairsEmpty) {
        assertThat(Transitions.table(
                        SupervisorState.class,
                        states(),
                        SupervisorEvent.class,
                        events(),
                        (state, event) -> step(repairsEmpty, state, event).next()))
                .isEqualTo("""
                        Closed Loaded: SettingAside Starting
                        Starting Started: Unpublished
                        Starting Failed: Asking Ended
                        Unpublished Published: Damaged Serving
                        Unpublished Failed: Asking Ended
                        Serving Tick: Damaged Serving
                        Serving Failed: Asking Ended
                        Damaged Tick: Damaged
                        Damaged Failed: Asking Ended
                        Damaged Approved: Asking Damaged
                        Damaged Refused: Damaged
                        Damaged Identified: Damaged
                        Damaged Replaced: Damaged
                        Damaged Rejected: Damaged
                        Asking Refused: Asking Closed Removed
                        Asking Identified: Asking Closed
                        Asking Replaced: SettingAside
                        Asking Rejected: Ended
                        Asking VolumeChanged: Closed
                        Removed Refused: Removed
                        Removed Identified: Removed
                        Removed Replaced: SettingAside
                        Removed Rejected: Ended
                        Removed VolumeChanged: Closed
                        Seeking Refused: Seeking
                        Seeking Identified: Asking
                        Seeking Replaced: Closed SettingAside
                        Seeking RoundEnded: Closed Ended Seeking SettingAside
                        Seeking Rejected: Seeking
                        Seeking VolumeChanged: Closed
                        Checking Checked: Checking Copy Ended Starting
                        Checking VolumeChanged: Closed
                        Retired ListChecked: Closed Retired
                        SettingAside FilesMoved: Closed
                        """);
    }

    @Test
    void shouldFollowTheRowsOfAutoJoin() {
        String table = Transitions.table(
                SupervisorState.class,
                states(),
                SupervisorEvent.class,
                events(),
                (state, event) -> stepJoining(state, event).next());

        assertThat(table.lines()
                        .filter(row ->
                                row.matches(".*(Loaded|Failed:.*(Seeking|Retired)|(Asking|Removed) Rejected).*")))
                .containsExactlyInAnyOrder(
                        "Closed Loaded: Checking SettingAside Starting",
                        "Starting Failed: Asking Ended Seeking",
                        "Unpublished Failed: Asking Ended Seeking",
                        "Serving Failed: Asking Ended Retired",
                        "Damaged Failed: Asking Ended Retired",
                        "Asking Rejected: Closed",
                        "Removed Rejected: Closed");
    }

    @Test
    void shouldExitOnlyIfItsListMayBeOutOfDate() {
        Seeking disagreeing = new Seeking(false, true, "", 0, 0L);
        RoundEnded differ = roundEnded(Verdict.WAIT, Obstacle.LISTS_DIFFER);
        assertThat(stepJoining(disagreeing, differ).next()).isInstanceOf(Ended.class);

        SupervisorState interrupted = stepJoining(disagreeing, roundEnded(Verdict.WAIT, Obstacle.PEER_IS_SILENT))
                .next();
        assertThat(stepJoining(interrupted, differ).next()).isEqualTo(new Seeking(false, true, "", 0, LATE));

        Seeking alone = new Seeking(false, true, "", LATE - TimeUnit.MINUTES.toNanos(11), null);
        assertThat(stepJoining(alone, roundEnded(Verdict.WAIT, Obstacle.PEER_IS_SILENT))
                        .next())
                .isInstanceOf(Ended.class);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldNeverStopForARepairWithoutTheFlag(boolean forced) {
        SupervisorMachine machine = new SupervisorMachine(new Settings(false, true, forced, true, false));
        String table = Transitions.table(
                SupervisorState.class,
                states(),
                SupervisorEvent.class,
                events(),
                (state, event) ->
                        isPlain(state) ? machine.step(state, event, LATE).next() : new Ended(null));

        assertThat(table.lines().map(row -> row.split(":")[1]))
                .noneMatch(next -> next.contains("Asking") || next.contains("Damaged"));
        assertThat(table).contains(forced ? "Closed Loaded: Ended Starting" : "Closed Loaded: SettingAside Starting");
    }

    @Test
    void shouldStopForADirectoryThatHasNeverServedOnlyIfItIsToldTo() {
        Directory fresh = new Directory(RepairRecord.NONE, "", false, false, MEMBERS, null);
        for (StopReason reason : List.of(
                new StopReason.NoData(MEMBERS),
                new StopReason.RefusedDirectory(true),
                new StopReason.LostLog(),
                new StopReason.RemovedId())) {
            Failed failed = new Failed(reason, null, fresh);
            assertThat(step(true, new Unpublished(0, null), failed).next()).isInstanceOf(Asking.class);
            assertThat(step(false, new Unpublished(0, null), failed).actions())
                    .containsExactly(new GiveUp(Obstacle.VOLUME_MAY_BE_MISSING.with()));
        }
    }

    /** The supervisor examines the files only for these reasons, and the process exits at once for the others. */
    @Test
    void shouldAskForExactlyTheReasonsThatMayBeRepaired() {
        for (StopReason reason : REASONS) {
            boolean asks = directories().stream()
                    .map(directory -> step(true, new Unpublished(0, null), new Failed(reason, null, directory)))
                    .anyMatch(transition -> transition.next() instanceof Asking);
            assertThat(asks).as("%s", reason).isEqualTo(reason.mayBeRepaired());
        }
    }

    @Test
    void shouldRecognizeEachSentenceThatItStoresOrSends() {
        for (Cause cause : Cause.values()) {
            assertThat(RepairReason.decode(cause.reason().text()).cause()).isEqualTo(cause);
        }
        for (Obstacle obstacle : Obstacle.values()) {
            assertThat(Obstacle.decode(obstacle.with(1, 2, 3, 4).text()).obstacle())
                    .isEqualTo(obstacle);
        }
        // Earlier builds store and send these.
        assertThat(RepairReason.decode("the directory is an older copy, or its member ID has been removed")
                        .cause())
                .isEqualTo(Cause.OUTDATED);
        assertThat(Obstacle.decode("no quorum without this member: the peer has no leader")
                        .lacksQuorum())
                .isTrue();
    }
}
