package dev.cairn.etcdutl.member;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cairn.config.ConfigException;
import dev.cairn.proto.etcdserverpb.Member;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class KeptMembersTest {
    @Test
    void shouldRemoveLearnersThenVotersThatAreDown() throws ConfigException {
        assertThat(keep(1).next(List.of(voter(1), voter(2), voter(3), learner(4)), Set.of(1L, 2L, 4L)))
                .contains(learner(4));
        assertThat(keep(1).next(voters(1, 2, 3), Set.of(1L, 2L))).contains(voter(3));
        assertThat(keep(1, 2, 3, 4, 5).next(voters(1, 2, 3), Set.of(1L))).isEmpty();
    }

    @Test
    void shouldWaitUntilARepairHasAddedAndPromotedTheSuccessor() throws ConfigException {
        KeptMembers kept = keep(1, 2, 3);
        Set<Long> others = Set.of(1L, 3L, 4L, 5L);
        assertThat(kept.objections(voter(4), voters(1, 3, 4, 5), others))
                .containsExactly("m2 is to stay, but is not a member");
        assertThat(kept.objections(voter(4), List.of(voter(1), learner(2), voter(3), voter(4), voter(5)), others))
                .singleElement()
                .asString()
                .endsWith("is still a learner");
        assertThat(kept.objections(voter(4), voters(1, 2, 3, 4, 5), Set.of(1L, 2L, 3L)))
                .isEmpty();
    }

    @Test
    void shouldFreeTheLearnersPlaceForAListedMemberThatHasNotJoined() throws ConfigException {
        assertThat(keep(1, 2, 3).objections(learner(4), List.of(voter(1), learner(4)), Set.of(1L)))
                .isEmpty();
    }

    /** One of the two others runs, as there is a quorum, but the command cannot tell which. */
    @Test
    void shouldNotGuessWhichUnreachableVoterIsNeeded() throws ConfigException {
        assertThat(keep(1).objections(voter(2), voters(1, 2, 3), Set.of(1L)))
                .singleElement()
                .asString()
                .endsWith("only 1 of 2 voters are known to serve");
    }

    @Test
    void shouldRefuseAnEmptyList() {
        assertThatThrownBy(() -> KeptMembers.parse(",")).hasMessageContaining("at least one member");
    }

    private static KeptMembers keep(long... ids) throws ConfigException {
        return KeptMembers.parse(
                LongStream.of(ids).mapToObj(id -> "m" + id + "=" + url(id)).collect(Collectors.joining(",")));
    }

    private static List<Member> voters(long... ids) {
        return LongStream.of(ids).mapToObj(KeptMembersTest::voter).toList();
    }

    private static Member voter(long id) {
        return Member.newBuilder()
                .setID(id)
                .setName("m" + id)
                .addPeerURLs(url(id))
                .build();
    }

    private static Member learner(long id) {
        return voter(id).toBuilder().clearName().setIsLearner(true).build();
    }

    private static String url(long id) {
        return "http://127.0.0." + id + ":2380";
    }
}
