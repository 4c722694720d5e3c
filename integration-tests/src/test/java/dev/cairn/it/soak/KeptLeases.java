package dev.cairn.it.soak;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.kit.LeaseKeeper;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;

/**
 * One short lease for each member, which a client renews through that member alone. Confined to the test's thread.
 *
 * <p>The stream of each also has long leases. Those get checkpoints after a change of leader, and are all renewed at
 * the start of each round.
 */
final class KeptLeases implements AutoCloseable {
    private static final long SHORT_SECONDS = 5;
    private static final long LONG_SECONDS = 3600;
    private static final int LONG_LEASES = 1500;

    private final SoakClient operator;
    private final List<LeaseKeeper> keepers = new ArrayList<>();
    private final long[] shortLeases = new long[SoakCluster.COUNT];
    private final List<Long> longLeases;

    KeptLeases(SoakCluster members, SoakClient operator) {
        this.operator = operator;
        longLeases = LongStream.range(0, LONG_LEASES)
                .mapToObj(_ -> operator.at(0).grant(LONG_SECONDS))
                .toList();
        for (int member = 0; member < SoakCluster.COUNT; member++) {
            keepers.add(new LeaseKeeper(members.connect(member)));
            grant(member);
        }
    }

    private void grant(int member) {
        operator.insist(
                "a grant", () -> shortLeases[member] = operator.at(member).grant(SHORT_SECONDS));
        keepers.get(member).keepAndTrace(shortLeases[member]);
    }

    void beginRound() {
        longLeases.forEach(keepers.get(operator.random.nextInt(keepers.size()))::keep);
    }

    /** @param excused the members that did not run, or could not reach the leader */
    void check(Set<Integer> excused) {
        for (int member = 0; member < SoakCluster.COUNT; member++) {
            if (!keepers.get(member).confirms(shortLeases[member])) {
                assertThat(excused)
                        .as(
                                "the lease that was renewed through m%d has ended:%n%s",
                                member, keepers.get(member).events())
                        .contains(member);
                operator.seen.count("a lease lost with its member");
                grant(member);
            }
        }
    }

    @Override
    public void close() {
        keepers.forEach(LeaseKeeper::close);
    }
}
