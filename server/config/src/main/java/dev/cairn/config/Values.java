package dev.cairn.config;

import java.util.HashMap;
import java.util.Map;

/**
 * The given values, by option. Confined to the thread that reads the configuration; afterwards {@link ServerConfig}
 * owns it.
 */
final class Values {
    private final Map<Option<?>, Object> given = new HashMap<>();

    Values copy() {
        Values copy = new Values();
        copy.given.putAll(given);
        return copy;
    }

    boolean isEmpty() {
        return given.isEmpty();
    }

    /** Whether any source has set the option, to whatever value. */
    boolean isGiven(Option<?> option) {
        return given.containsKey(option);
    }

    /** Whether the value differs from the default. */
    boolean isChanged(Option<?> option) {
        return !get(option).equals(option.defaultValue());
    }

    /** Stores a value that {@link Option#parse} or the file reader produced for this option. The last one wins. */
    void put(Option<?> option, Object value) {
        given.put(option, value);
    }

    @SuppressWarnings("unchecked") // put() receives what the same option parsed.
    <T> T get(Option<T> option) {
        Object value = given.get(option);
        return value == null ? option.defaultValue() : (T) value;
    }
}
