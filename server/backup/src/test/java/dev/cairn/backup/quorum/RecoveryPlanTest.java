package dev.cairn.backup.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.backup.quorum.Survivor.Content;
import dev.cairn.backup.quorum.Survivor.Log;
import dev.cairn.backup.quorum.Survivor.Position;
import dev.cairn.member.api.StartException;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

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

    private static Survivor survivor(long self, int voters, Position end, boolean changesMembers) {
        List<Member> members = LongStream.rangeClosed(1, voters + 1)
                .mapToObj(id -> new Member(id, List.of("http://127.0.0.1:" + id), id > voters, "m" + id, List.of()))
                .toList();
        return new Survivor(
                Path.of("m" + self),
                new Log(new MemberIdentity(7, self), end, 1, changesMembers),
                new Content(new Position(1, 1), members, List.of(), null),
                List.of());
    }
}
