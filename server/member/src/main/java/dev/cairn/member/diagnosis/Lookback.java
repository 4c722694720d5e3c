package dev.cairn.member.diagnosis;

import java.util.ArrayDeque;
import java.util.Deque;

/** Remembers the last few values of a series, to tell how it has changed. Thread-safe. */
final class Lookback<T> {
    private final int steps;

    /** Guarded by itself. Never empty. */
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

    /** The value of that many steps before the newest, or the first one. */
    T oldest() {
        synchronized (values) {
            return values.getFirst();
        }
    }
}
