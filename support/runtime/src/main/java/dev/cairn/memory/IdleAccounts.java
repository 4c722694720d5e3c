package dev.cairn.memory;

import java.util.EnumSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** The rule that the accounts which clients fill are empty once the clients have gone. Stateless. */
public final class IdleAccounts {
    /** These accounts measure stored data, which outlasts its clients. So they have no idle value. */
    private static final Set<MemoryUse> STORED =
            EnumSet.of(MemoryUse.LEASES, MemoryUse.USERS, MemoryUse.LOG, MemoryUse.STORE, MemoryUse.CACHE);

    private IdleAccounts() {}

    /** The bytes of each other account that is not at zero, by label. Bytes released twice are negative. */
    public static Map<String, Long> remainders(MemoryPlan plan) {
        Map<String, Long> remainders = new TreeMap<>();
        for (MemoryUse use : MemoryUse.values()) {
            long bytes = STORED.contains(use) ? 0 : plan.account(use).used();
            if (bytes != 0) {
                remainders.put(use.label(), bytes);
            }
        }
        return remainders;
    }
}
