package dev.cairn.watch;

import dev.cairn.memory.MemoryAccount;
import java.util.function.LongConsumer;

/**
 * Counts the bytes of one stream's pending events, and decides whether more fit. Guarded by the lock of its
 * {@link Backlog}.
 *
 * <p>The account for events bounds all streams together, but it does not know who holds its bytes. These rules add
 * fairness and progress:
 *
 * <ul>
 *   <li>A stream holds at most its <em>budget</em>, so that one slow client cannot fill the account.
 *   <li>A quarter of the budget is <em>reserved</em> for watchers that hold less than that. Otherwise a watcher of
 *       large values takes all room as soon as it is free, and the others fall behind until they are compacted.
 *   <li>While the account is full, the budget is <em>reduced</em> to a sixteenth. It is not zero, so that clients that
 *       keep the account full cannot stop those that read.
 *   <li>A revision is sent whole, so it can exceed even the reduced budget. {@link CatchUp} sums that
 *       <em>overdraft</em> over all streams, and pauses while it is too large.
 * </ul>
 */
final class StreamBudget {
    private static final int RESERVED_FRACTION = 4;
    private static final int REDUCED_FRACTION = 16;

    /**
     * A stream that keeps up updates the account, which all threads share, only when its charge has changed by more
     * than its budget divided by this.
     */
    private static final int REPORTED_FRACTION = 64;

    private final WatchOptions options;
    private final MemoryAccount account;
    private final LongConsumer overdraft;

    private long chargedBytes;

    /** The part of the charged bytes that is counted in the account. */
    private long reportedBytes;

    /** This stream's part of the overdraft. */
    private long overdrawnBytes;

    /** @param overdraft {@link CatchUp#overdraw} */
    StreamBudget(WatchOptions options, MemoryAccount account, LongConsumer overdraft) {
        this.options = options;
        this.account = account;
        this.overdraft = overdraft;
    }

    long chargedBytes() {
        return chargedBytes;
    }

    /** Counts the bytes whether or not they fit, or releases them if they are negative. */
    void charge(long bytes) {
        chargedBytes += bytes;
        long change = Math.abs(chargedBytes - reportedBytes);
        if (chargedBytes == 0 || change > options.streamBudgetBytes() / REPORTED_FRACTION) {
            report();
        }
    }

    /** Brings the account up to date. */
    void report() {
        if (chargedBytes > reportedBytes) {
            account.take(chargedBytes - reportedBytes);
        } else if (chargedBytes < reportedBytes) {
            account.release(reportedBytes - chargedBytes);
        }
        reportedBytes = chargedBytes;
    }

    /** Whether there is no room for another event of a watcher that holds this many bytes. */
    boolean isFullFor(long watcherBytes) {
        long budget = budgetBytes();
        long reserve = budget / RESERVED_FRACTION;
        return chargedBytes > (watcherBytes < reserve ? budget : budget - reserve);
    }

    boolean isHalfFree() {
        return chargedBytes <= budgetBytes() / 2;
    }

    boolean isAccountFull() {
        long used = account.used();
        return used > options.hubBudgetBytes() || (used > account.reserve() && account.isOverdrawn());
    }

    /** Adds bytes that were just charged to the overdraft, if neither the account nor the budget has room for them. */
    void overdrawIfExceeded(long bytes) {
        if (isAccountFull() && chargedBytes > budgetBytes()) {
            overdrawnBytes += bytes;
            overdraft.accept(bytes);
        }
    }

    boolean isOverdrawn() {
        return overdrawnBytes > 0;
    }

    /**
     * Ends this stream's overdraft, because its executor has seen the events. They stay charged until they are sent.
     */
    void repay() {
        if (overdrawnBytes > 0) {
            overdraft.accept(-overdrawnBytes);
            overdrawnBytes = 0;
        }
    }

    private long budgetBytes() {
        long budget = options.streamBudgetBytes();
        return isAccountFull() ? budget / REDUCED_FRACTION : budget;
    }
}
