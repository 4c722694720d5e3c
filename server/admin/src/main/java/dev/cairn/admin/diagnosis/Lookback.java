package dev.cairn.admin.diagnosis;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/** Remembers the last few values of a series, to tell how it has changed. Thread-safe. */
final class Lookback<T> {
    private final int steps;

    /** Never empty. */
    @GuardedBy("values")
    private final Deque<T> values = new ArrayDeque<>();

    Lookback(int steps, T first) {
        this.steps = steps;
        values.add(first);
    }

    void add(T value) {
        synchronized (values) {
            if (values.size() > steps) {
                values.removeFirst();
            }
            values.addLast(value);
        }
    }

    List<T> all() {
        synchronized (values) {
            return List.copyOf(values);
        }
    }

    /** The value that was added {@code steps} values before the newest, or the first value if there are fewer. */
    T oldest() {
        synchronized (values) {
            return values.getFirst();
        }
    }
}
