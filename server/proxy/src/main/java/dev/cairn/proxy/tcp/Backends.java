package dev.cairn.proxy.tcp;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntUnaryOperator;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the backend of the next connection by the rules of SRV records: among the active backends of the best
 * priority, by weight if they have one, otherwise round-robin. Thread-safe.
 */
public final class Backends {
    /** If only some backends have a weight, one connection in this many goes to those without. */
    private static final int UNWEIGHTED_CHANCE = 100;

    private final List<TcpBackend> all;
    private final IntUnaryOperator belowBound;

    @GuardedBy("this")
    private int turn;

    public Backends(List<TcpBackend> all) {
        this(all, RandomGenerator.getDefault()::nextInt);
    }

    /** @param belowBound returns a random number from 0 (inclusive) to its argument (exclusive) */
    Backends(List<TcpBackend> all, IntUnaryOperator belowBound) {
        this.all = List.copyOf(all);
        this.belowBound = belowBound;
    }

    List<TcpBackend> all() {
        return all;
    }

    /** Returns null if no backend is active. */
    synchronized @Nullable TcpBackend next() {
        List<TcpBackend> weighted = new ArrayList<>();
        List<TcpBackend> unweighted = new ArrayList<>();
        int best = Integer.MAX_VALUE;
        int total = 0;
        for (TcpBackend backend : all) {
            if (!backend.isActive() || backend.priority() > best) {
                continue;
            }
            if (backend.priority() < best) {
                best = backend.priority();
                weighted.clear();
                unweighted.clear();
                total = 0;
            }
            total += backend.weight();
            (backend.weight() > 0 ? weighted : unweighted).add(backend);
        }
        boolean byWeight =
                !weighted.isEmpty() && (unweighted.isEmpty() || belowBound.applyAsInt(UNWEIGHTED_CHANCE) != 0);
        if (byWeight) {
            int chosen = belowBound.applyAsInt(total);
            for (TcpBackend backend : weighted) {
                chosen -= backend.weight();
                if (chosen < 0) {
                    return backend;
                }
            }
        }
        if (unweighted.isEmpty()) {
            return null;
        }
        turn = (turn + 1) % all.size();
        // Round-robin over all backends, including inactive ones, so that the order is stable while one is unavailable.
        for (int i = 0; i < all.size(); i++) {
            TcpBackend candidate = all.get((turn + all.size() - 1 + i) % all.size());
            if (unweighted.contains(candidate)) {
                turn = (turn + i) % all.size();
                return candidate;
            }
        }
        return null;
    }
}
