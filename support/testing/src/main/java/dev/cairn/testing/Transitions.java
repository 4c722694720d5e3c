package dev.cairn.testing;

import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiFunction;
import java.util.stream.Collectors;

/** Walks every pair of state and event of a state machine whose states and events are sealed types. Stateless. */
public final class Transitions {
    private Transitions() {}

    /**
     * Returns a line for each pair that can occur, such as {@code Closed Loaded: Ended Starting}, with the names of the
     * next states in alphabetical order.
     *
     * @param step throws {@link IllegalStateException} with "cannot occur" for the other pairs
     * @throws AssertionError if a kind of state or event has no sample
     */
    public static <S, E> String table(
            Class<S> stateType, List<S> states, Class<E> eventType, List<E> events, BiFunction<S, E, S> step) {
        requireAll(stateType, states);
        requireAll(eventType, events);
        Map<String, Set<String>> rows = new LinkedHashMap<>();
        for (S state : states) {
            for (E event : events) {
                try {
                    String next = name(step.apply(state, event));
                    rows.computeIfAbsent(name(state) + " " + name(event), pair -> new TreeSet<>())
                            .add(next);
                } catch (IllegalStateException e) {
                    if (!String.valueOf(e.getMessage()).contains("cannot occur")) {
                        throw new AssertionError(event + " in " + state, e);
                    }
                }
            }
        }
        return rows.entrySet().stream()
                .map(row -> row.getKey() + ": " + String.join(" ", row.getValue()) + "\n")
                .collect(Collectors.joining());
    }

    private static void requireAll(Class<?> type, List<?> samples) {
        if (type.isSealed()) {
            Arrays.stream(type.getPermittedSubclasses()).forEach(kind -> requireAll(kind, samples));
        } else if (samples.stream().noneMatch(type::isInstance)) {
            throw new AssertionError("no sample of " + type.getSimpleName());
        }
    }

    private static String name(Object value) {
        return value.getClass().getSimpleName();
    }
}
