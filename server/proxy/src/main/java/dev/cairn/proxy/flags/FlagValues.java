package dev.cairn.proxy.flags;

import dev.cairn.config.ConfigException;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;

/** The values of a command's flags, given or default. Filled by {@link StartCommand}, immutable afterwards. */
public final class FlagValues {
    private final Map<String, Object> values = new HashMap<>();
    private final Set<String> given = new HashSet<>();

    FlagValues(Collection<Flag> flags) throws ConfigException {
        for (Flag flag : flags) {
            values.put(flag.name(), flag.parse(flag.standard()));
        }
    }

    /** Sets a value. A list that is given again is extended. */
    void put(Flag flag, String text) throws ConfigException {
        Object value = flag.parse(text);
        if (!given.add(flag.name()) && value instanceof List<?> more) {
            value = Stream.concat(texts(flag.name()).stream(), more.stream()).toList();
        }
        values.put(flag.name(), value);
    }

    private Object get(String name) {
        return Objects.requireNonNull(values.get(name), name);
    }

    public String text(String name) {
        return (String) get(name);
    }

    public boolean bool(String name) {
        return (Boolean) get(name);
    }

    public Duration duration(String name) {
        return (Duration) get(name);
    }

    /** A number of any kind. */
    public long number(String name) {
        return (Long) get(name);
    }

    public List<String> texts(String name) {
        return ((List<?>) get(name)).stream().map(String.class::cast).toList();
    }
}
