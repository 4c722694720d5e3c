package dev.cairn.failpoint;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * The terms of one fail point. Each pass executes the first term whose conditions hold. A term with a count
 * ({@code 3*}) runs that many times, then the next one follows; a term with a probability ({@code 5.0%}) leaves all
 * other passes to the next one.
 *
 * <p>Thread-safe: the counters are guarded by the monitor; terms are executed outside of it.
 */
final class Terms {
    enum Action {
        OFF,
        RETURN,
        SLEEP,
        PANIC,
        PRINT,
        BREAK
    }

    /** A condition of a term. Guarded by the monitor of the {@link Terms}. */
    interface Condition {
        boolean allows();
    }

    /** Holds a number of times. */
    static final class Count implements Condition {
        private long left;

        Count(long times) {
            left = times;
        }

        @Override
        public boolean allows() {
            if (left == 0) {
                return false;
            }
            left--;
            return true;
        }
    }

    /** Holds with a probability in per cent. */
    record Chance(double percent) implements Condition {
        @Override
        public boolean allows() {
            return ThreadLocalRandom.current().nextDouble() * 100 < percent;
        }
    }

    /** An action with its conditions. They are checked in order, up to the first that does not hold. */
    record Term(List<Condition> conditions, Action action, Argument argument) {
        private boolean applies() {
            for (Condition condition : conditions) {
                if (!condition.allows()) {
                    return false;
                }
            }
            return true;
        }
    }

    private final String text;
    private final List<Term> chain;

    @GuardedBy("this")
    private long passes;

    Terms(String text, List<Term> chain) {
        this.text = text;
        this.chain = List.copyOf(chain);
    }

    /** The original text. */
    String text() {
        return text;
    }

    /** How many terms were executed. */
    synchronized long passes() {
        return passes;
    }

    /** Returns the term that this pass must execute; null if there is none. */
    synchronized @Nullable Term next() {
        for (Term term : chain) {
            if (term.applies()) {
                passes++;
                return term;
            }
        }
        return null;
    }
}
