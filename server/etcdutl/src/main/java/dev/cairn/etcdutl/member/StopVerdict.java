package dev.cairn.etcdutl.member;

import dev.cairn.proto.etcdserverpb.Member;
import java.io.IOException;
import java.util.List;
import java.util.Set;

/**
 * Whether a cluster keeps its quorum without one member. Immutable.
 *
 * @param exit the status of {@code etcdutl member ok-to-stop}
 */
public record StopVerdict(int exit, String text) {
    private static final int SAFE = 0;
    private static final int UNSAFE = 2;
    private static final int NOTHING_TO_KEEP = 3;

    /** @param serving the IDs of the members that have just completed a linearizable read */
    static StopVerdict of(MemberSelector selector, List<Member> members, Set<Long> serving) throws IOException {
        Member member = selector.require(members);
        String name = MemberSelector.name(member);
        if (member.getIsLearner()) {
            return new StopVerdict(SAFE, "It is safe to stop " + name + ": it is a learner.");
        }
        List<Member> voters = MembershipSteps.voters(members);
        int quorum = voters.size() / 2 + 1;
        if (voters.size() - 1 < quorum) {
            return new StopVerdict(
                    NOTHING_TO_KEEP,
                    "Stopping " + name + " interrupts the cluster at any time: it has fewer than three voters.");
        }
        List<Member> silent = voters.stream()
                .filter(voter -> !serving.contains(voter.getID()))
                .toList();
        if (silent.size() == voters.size()) {
            return new StopVerdict(NOTHING_TO_KEEP, "No voter serves, so stopping " + name + " interrupts nothing.");
        }
        List<Member> missing =
                silent.stream().filter(voter -> !voter.equals(member)).toList();
        int left = voters.size() - 1 - missing.size();
        String count = left + (left == 1 ? " other voter serves" : " other voters serve") + ", and the quorum is "
                + quorum + ".";
        return left >= quorum
                ? new StopVerdict(SAFE, "It is safe to stop " + name + ": " + count)
                : new StopVerdict(
                        UNSAFE,
                        "Do not stop " + name + ": " + count + " No read has succeeded at "
                                + MemberSelector.describe(missing) + ".");
    }
}
