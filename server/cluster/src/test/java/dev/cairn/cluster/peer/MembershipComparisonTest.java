package dev.cairn.cluster.peer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.proto.cairnpb.ListedMember;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class MembershipComparisonTest {
    private static final List<Long> MEMBERS = List.of(1L, 2L, 3L);

    private static Optional<List<ListedMember>> list(long version) {
        return Optional.of(List.of(ListedMember.newBuilder().setId(version).build()));
    }

    @Test
    void shouldNeedNoReadWhileTheListsAgree() {
        List<Boolean> requests = new CopyOnWriteArrayList<>();
        var comparison = new MembershipComparison((member, upToDate) -> {
            requests.add(upToDate);
            return list(1);
        });
        assertThat(comparison.differences(MEMBERS)).isEmpty();
        assertThat(requests).containsExactly(false, false, false);
    }

    @Test
    void shouldConfirmALastingDifferenceWithoutAMemberThatLags() {
        var comparison = new MembershipComparison(
                (member, upToDate) -> member == 3 && upToDate ? Optional.empty() : list(member));
        assertThat(comparison.differences(MEMBERS)).containsOnlyKeys(1L, 2L);
        assertThat(comparison.differences(List.of(1L, 3L))).isEmpty();
    }

    /** Each bit says whether the membership changes before one of the nine requests. */
    @Test
    void shouldFindNothingWheneverTheMembershipChanges() {
        IntStream.range(0, 1 << 9).forEach(changes -> {
            AtomicInteger requests = new AtomicInteger();
            var comparison = new MembershipComparison((member, upToDate) -> {
                int version = Integer.bitCount(changes & ((1 << requests.incrementAndGet()) - 1));
                return list(upToDate ? version : -member);
            });
            assertThat(comparison.differences(MEMBERS)).isEmpty();
        });
    }
}
