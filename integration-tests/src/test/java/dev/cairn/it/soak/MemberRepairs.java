package dev.cairn.it.soak;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.proto.etcdserverpb.StatusResponse;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Follows the IDs of the members, which change with each repair. Used by one thread at a time. */
final class MemberRepairs {
    /** The server's pauses before a member's first, second and later repairs. It allows no more in a day. */
    private static final List<Integer> PAUSE_SECONDS = List.of(0, 10, 30, 90, 270);

    private final SoakClient operator;
    private final long[] ids = new long[SoakCluster.COUNT];
    private final int[] counts = new int[SoakCluster.COUNT];
    private final long[] lastNanos = new long[SoakCluster.COUNT];

    MemberRepairs(SoakClient operator) {
        this.operator = operator;
        Arrays.setAll(ids, member -> operator.at(member).status().getHeader().getMemberId());
        Arrays.fill(lastNanos, System.nanoTime());
    }

    boolean isAllowed(int member) {
        return counts[member] < PAUSE_SECONDS.size()
                && System.nanoTime() - lastNanos[member] >= TimeUnit.SECONDS.toNanos(PAUSE_SECONDS.get(counts[member]));
    }

    /** Checks that the member votes under a new ID, and notes it. */
    void checkRepaired(int member) {
        StatusResponse status = operator.at(member).status();
        assertThat(status.getHeader().getMemberId()).isNotEqualTo(ids[member]);
        assertThat(status.getIsLearner()).as("still a learner").isFalse();
        ids[member] = status.getHeader().getMemberId();
        counts[member]++;
        lastNanos[member] = System.nanoTime();
    }

    /** Checks that neither the scrub nor a comparison of hashes has taken a healthy member for damaged. */
    void checkNoOthers() {
        for (int member = 0; member < ids.length; member++) {
            assertThat(operator.at(member).status().getHeader().getMemberId())
                    .as("the ID of m%d", member)
                    .isEqualTo(ids[member]);
        }
    }
}
