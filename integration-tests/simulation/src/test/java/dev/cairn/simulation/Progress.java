package dev.cairn.simulation;

import dev.cairn.member.request.Completion;
import dev.cairn.raft.PeerProgress;
import dev.cairn.testing.history.Request;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;

/**
 * Checks that a cluster at rest serves: each of its members completes a write and a linearizable read at the first
 * attempt. Only an election permits another attempt. The reads are the last operations of a history. Stateless.
 */
final class Progress {
    private static final long STEP_NANOS = 20_000_000;
    private static final long ANSWER_NANOS = Options.ELECTION_NANOS / 2;
    private static final int ATTEMPTS_MAX = 20;

    /** No alarm or quota refuses a deletion. This key never exists, so the deletion changes no history. */
    private static final Request WRITE = new Request.Delete("absent");

    private static final Request.Range READ = new Request.Range(SimClient.ALL_KEYS, SimClient.ALL_KEYS_END);

    private Progress() {}

    /**
     * Asks one member after the other, because the queues of a run may be too small for all at once.
     *
     * @throws AssertionError if a member does not serve
     */
    static void check(List<SimProcess> members, SimClient client, SimScheduler scheduler) {
        members.forEach(member -> check(member, members, client, scheduler));
    }

    private static void check(SimProcess member, List<SimProcess> members, SimClient client, SimScheduler scheduler) {
        for (int attempt = 1; ; attempt++) {
            runUntil(() -> members.stream().noneMatch(Progress::awaitsAcknowledgements), scheduler);
            long term = settledTerm(members);
            Set<String> open = ask(member, client);
            runUntil(open::isEmpty, scheduler);
            if (open.isEmpty()) {
                return;
            }
            if (attempt == ATTEMPTS_MAX || (term != 0 && term == settledTerm(members))) {
                throw new AssertionError("progress: a cluster without faults has not completed " + open);
            }
        }
    }

    /** Runs for {@link #ANSWER_NANOS} at most. */
    private static void runUntil(BooleanSupplier condition, SimScheduler scheduler) {
        for (long waited = 0; waited < ANSWER_NANOS && !condition.getAsBoolean(); waited += STEP_NANOS) {
            scheduler.runUntil(scheduler.now() + STEP_NANOS);
        }
    }

    /**
     * Whether this is a leader that still replicates the previous write. Two writes can fill the small window of a run.
     * A follower may then get its own write in a snapshot, which has no response to give to the client.
     */
    private static boolean awaitsAcknowledgements(SimProcess process) {
        Collection<PeerProgress> peers = process.raftStatus().progress().values();
        return peers.stream().map(PeerProgress::match).distinct().count() > 1;
    }

    /** Returns the requests, each of which leaves the set when it has succeeded. */
    private static Set<String> ask(SimProcess process, SimClient client) {
        Set<String> open = new TreeSet<>();

        String write = "a write at " + process.member();
        String read = "a read at " + process.member();
        open.addAll(List.of(write, read));
        process.services.propose(
                Conversions.proposal(WRITE, 0),
                Administrator.ROOT,
                Completion.of(answer -> open.remove(write), error -> {}));
        client.read(process, READ, result -> {
            if (result != null) {
                open.remove(read);
            }
        });
        return open;
    }

    /** The term in which all members know the leader; 0 during an election. */
    private static long settledTerm(List<SimProcess> members) {
        long term = members.get(0).status.term();
        boolean settled = members.stream().allMatch(each -> each.status.term() == term && each.status.leader() != 0);
        return settled ? term : 0;
    }
}
