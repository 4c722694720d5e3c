package dev.cairn.storage.quorum;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.cairn.member.guard.DirectoryIdFile;
import dev.cairn.member.guard.DirectoryIds;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.stop.StartException;
import dev.cairn.proto.etcdserverpb.AlarmMember;
import dev.cairn.proto.etcdserverpb.AlarmType;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.EntryType;
import dev.cairn.storage.quorum.Survivor.Content;
import dev.cairn.storage.quorum.Survivor.Log;
import dev.cairn.storage.quorum.Survivor.Position;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Goal: the plan chooses as an election does, and promises no loss only where that is certain. */
class RecoveryPlanTest {
    private static final Position END = new Position(2, 10);

    @Test
    void shouldPreferALaterTermToALongerLog() throws StartException {
        Survivor later = survivor(2, 3, new Position(3, 9), false);

        assertThat(RecoveryPlan.of(List.of(survivor(1, 3, END, false), later)).chosen())
                .isEqualTo(later);
    }

    /** The member after the last voter is a learner. */
    @ParameterizedTest
    @CsvSource({
        "3, 1, false",
        "3, 1 2, true",
        "3, 1 1, false",
        "3, 1 4, false",
        "2, 1, true",
        "1, 2, false",
        "5, 1 2, false",
        "5, 1 2 3, true"
    })
    void shouldLoseNothingWithAVoterOfEveryQuorum(int voters, String examined, boolean certain) throws StartException {
        List<Survivor> survivors = Arrays.stream(examined.split(" "))
                .map(id -> survivor(Long.parseLong(id), voters, END, false))
                .toList();

        assertThat(RecoveryPlan.of(survivors).losesNothing()).isEqualTo(certain);
    }

    @Test
    void shouldPromiseNothingWhileTheMembersChange() throws StartException {
        assertThat(RecoveryPlan.of(List.of(survivor(1, 2, END, true))).losesNothing())
                .isFalse();
    }

    @Test
    void shouldNameADamagedDirectoryThatIsNewer() throws StartException {
        Survivor newer = survivor(2, 2, new Position(2, 11), false);
        Survivor damaged = new Survivor(newer.dataDir(), newer.log(), null, List.of("damaged"));
        RecoveryPlan plan = RecoveryPlan.of(List.of(damaged, survivor(1, 2, END, false)));

        assertThat(plan.chosen().position()).contains(END);
        assertThat(plan.newerButUnusable()).containsExactly(damaged);
        assertThat(plan.losesNothing()).isFalse();
    }

    /** Each side gives its directory IDs; "-" stands for none. */
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "1=a,2=b     | 2=bb    | m1 knows member 2 by another directory than m2",
                "1=aa        | 2=b,1=a | m2 knows member 1 by another directory than m1",
                "1=a,2=b     | -       | m1 knows member 2 by another directory than m2",
                "1=a,0=a     | 2=b,0=b | are of different bootstraps"
            })
    void shouldRefuseDirectoriesWhoseIdsContradictEachOther(String first, String second, String reason) {
        assertRefused(withIds(1, first, true), withIds(2, second, true), reason);
    }

    /** Each side gives its log as the term and the content of each entry, and how many of them are committed. */
    @ParameterizedTest
    @CsvSource({
        "2a 2b 2c, 3, 5x, 1, m2 has the higher term",
        "2a 2b, 2, 5x 5y 5z, 3, differ at entry 1",
        "2a 2b, 0, 2a 2x 5z, 3, differ at entry 2"
    })
    void shouldRefuseLogsThatAreNotOfOneHistory(String old, int committed, String fresh, int again, String reason) {
        assertRefused(withLog(1, old, committed), withLog(2, fresh, again), reason);
    }

    @Test
    void shouldAcceptALogWhoseUncommittedEntriesWereReplaced() throws StartException {
        Survivor later = withLog(2, "1x 2a 3d", 3);

        assertThat(RecoveryPlan.of(List.of(withLog(1, "1y 2a 2b 2c", 2), later)).chosen())
                .isEqualTo(later);
    }

    /** The logs have no entry in common. */
    @Test
    void shouldRefuseAHigherPositionWithALowerRevision() {
        Survivor full = withContent(survivor(1, 3, END, false), 10, 8, List.of());
        Survivor empty = withContent(survivor(2, 3, new Position(9, 30), false), 30, 1, List.of());

        assertRefused(full, empty, "but has a lower revision");
    }

    @ParameterizedTest
    @ValueSource(strings = {"2=b", "-"})
    void shouldCountOnlyDirectoriesThatHaveServed(String ids) throws StartException {
        Survivor unproven = withIds(2, ids, false);
        RecoveryPlan plan = RecoveryPlan.of(List.of(withIds(1, "1=a", true), unproven));

        assertThat(plan.losesNothing()).isFalse();
        assertThat(plan.hasQuorum()).isFalse();
        assertThat(plan.unproven()).containsExactly(unproven);
    }

    @Test
    void shouldPromiseNothingForAStoreThatDiffersFromTheOthers() throws StartException {
        AlarmMember alarm = AlarmMember.newBuilder()
                .setMemberID(1)
                .setAlarm(AlarmType.CORRUPT)
                .build();
        Survivor corrupt = withContent(survivor(1, 2, END, false), 1, 1, List.of(alarm));

        assertThat(RecoveryPlan.of(List.of(corrupt)).losesNothing()).isFalse();
    }

    private static void assertRefused(Survivor one, Survivor two, String reason) {
        for (List<Survivor> given : List.of(List.of(one, two), List.of(two, one))) {
            assertThatThrownBy(() -> RecoveryPlan.of(given)).hasMessageContainingAll("contradict each other", reason);
        }
    }

    private static Survivor withIds(long self, String text, boolean served) {
        DirectoryIds ids = DirectoryIds.parse(text);
        DirectoryIdFile.Content file = ids == null ? null : new DirectoryIdFile.Content(ids, served);
        return survivor(3, new Log(new MemberIdentity(7, self), END, 1, false, new EntryDigests(0), file));
    }

    private static Survivor withLog(long self, String text, long committed) {
        EntryDigests entries = new EntryDigests(0);
        Position end = new Position(0, 0);
        for (String entry : text.split(" ", -1)) {
            end = new Position(entry.charAt(0) - '0', end.index() + 1);
            entries.entry(new Entry(end.term(), end.index(), EntryType.NORMAL, ByteString.copyFromUtf8(entry)));
        }
        return survivor(3, new Log(new MemberIdentity(7, self), end, committed, false, entries, null));
    }

    private static Survivor withContent(Survivor survivor, long applied, long revision, List<AlarmMember> alarms) {
        Content content = new Content(new Position(1, applied), revision, 0, survivor.members(), alarms, null);
        return new Survivor(survivor.dataDir(), survivor.log(), content, List.of());
    }

    private static Survivor survivor(long self, int voters, Position end, boolean changesMembers) {
        var file = new DirectoryIdFile.Content(Objects.requireNonNull(DirectoryIds.parse(self + "=d" + self)), true);
        return survivor(
                voters, new Log(new MemberIdentity(7, self), end, 1, changesMembers, new EntryDigests(0), file));
    }

    private static Survivor survivor(int voters, Log log) {
        List<Member> members = LongStream.rangeClosed(1, voters + 1)
                .mapToObj(id -> new Member(id, List.of("http://127.0.0.1:" + id), id > voters, "m" + id, List.of()))
                .toList();
        return new Survivor(
                Path.of("m" + log.identity().memberId()),
                log,
                new Content(new Position(1, 1), 1, 0, members, List.of(), null),
                List.of());
    }
}
