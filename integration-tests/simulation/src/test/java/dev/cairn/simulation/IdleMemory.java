package dev.cairn.simulation;

import dev.cairn.memory.IdleAccounts;
import java.util.List;
import java.util.Map;

/** The last check of each run: once the clients have gone, the members satisfy {@link IdleAccounts}. Stateless. */
final class IdleMemory {
    private static final long STEP_NANOS = 20_000_000;
    private static final long LIMIT_NANOS = 30_000_000_000L;

    private IdleMemory() {}

    /** Runs until the accounts of each running member have been idle, which takes no step if they are already. */
    static void check(List<SimMember> members, SimScheduler scheduler) {
        long deadline = scheduler.now() + LIMIT_NANOS;
        for (SimMember member : members) {
            while (!remainders(member).isEmpty()) {
                if (scheduler.now() > deadline) {
                    throw new AssertionError("bounds: " + member + " holds " + remainders(member) + " without clients");
                }
                scheduler.runUntil(scheduler.now() + STEP_NANOS);
            }
        }
    }

    private static Map<String, Long> remainders(SimMember member) {
        SimProcess process = member.process();
        return process == null ? Map.of() : IdleAccounts.remainders(process.store.memory());
    }
}
