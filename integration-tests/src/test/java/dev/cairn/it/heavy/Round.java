package dev.cairn.it.heavy;

import java.util.ArrayList;
import java.util.List;

/** Many calls of one RPC at once, which are divided among the cases. Immutable. */
record Round(Rpc rpc, boolean atLeader, boolean hasQuorum, List<Case> cases, int calls) {
    /** The long requests of this many calls exceed their account, and so do the long responses. */
    private static final int CALLS = 48;

    /** Returns the rounds of an RPC at leader and follower, with and without a quorum. Each has all cases. */
    static List<Round> of(Rpc rpc) {
        List<Round> rounds = new ArrayList<>();
        for (boolean hasQuorum : new boolean[] {true, false}) {
            rounds.add(new Round(rpc, true, hasQuorum, Case.all(), CALLS));
            rounds.add(new Round(rpc, false, hasQuorum, Case.all(), CALLS));
        }
        return rounds;
    }

    /** Returns one round for each case, which gets all calls. */
    List<Round> split() {
        return cases.stream()
                .map(one -> new Round(rpc, atLeader, hasQuorum, List.of(one), calls))
                .toList();
    }

    @Override
    public String toString() {
        return "%s over %s at the %s %s a quorum, %s"
                .formatted(
                        rpc.name(),
                        rpc.api(),
                        atLeader ? "leader" : "follower",
                        hasQuorum ? "with" : "without",
                        cases.size() == 1 ? cases.get(0) : "all endings and stages");
    }
}
