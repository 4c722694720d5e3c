package dev.cairn.server.config;

import dev.cairn.json.JsonTokens;
import dev.cairn.json.JsonValues;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Reads a JSON text into maps, lists, texts, booleans, nulls and {@link Numeral}s. Errors have the messages of Go's
 * library, as in etcd. Stateless.
 */
public final class GoJson {
    /** Bounds the recursion. */
    private static final int NESTING_MAX = 100;

    /** A number as it is written in the text. */
    public record Numeral(String text) {}

    private GoJson() {}

    /** @throws ConfigException with Go's message when the text is not exactly one JSON value */
    public static @Nullable Object parse(String text) throws ConfigException {
        byte[] value = JsonValues.only(text.getBytes(StandardCharsets.UTF_8), ConfigException::new);
        return value(JsonTokens.lenient(value, ConfigException::new), 0);
    }

    /** The type of a value other than null, as Go's messages name it. */
    public static String typeOf(Object value) {
        if (value instanceof String) {
            return "string";
        }
        if (value instanceof Boolean) {
            return "bool";
        }
        if (value instanceof Numeral) {
            return "number";
        }
        return value instanceof List ? "array" : "object";
    }

    /** @param depth the number of objects and arrays around the value */
    private static @Nullable Object value(JsonTokens<ConfigException> tokens, int depth) throws ConfigException {
        return switch (tokens.read()) {
            case OBJECT_OPEN -> object(tokens, deeper(depth));
            case ARRAY_OPEN -> array(tokens, deeper(depth));
            case TEXT -> tokens.text();
            case NUMBER -> new Numeral(tokens.raw());
            case TRUE -> Boolean.TRUE;
            case FALSE -> Boolean.FALSE;
            default -> null;
        };
    }

    private static int deeper(int depth) throws ConfigException {
        if (depth == NESTING_MAX) {
            throw new ConfigException("exceeded max depth");
        }
        return depth + 1;
    }

    private static Map<String, @Nullable Object> object(JsonTokens<ConfigException> tokens, int depth)
            throws ConfigException {
        Map<String, @Nullable Object> members = new LinkedHashMap<>();
        while (tokens.read() != JsonTokens.Kind.OBJECT_CLOSE) {
            String name = tokens.text();
            members.put(name, value(tokens, depth));
        }
        return members;
    }

    private static List<@Nullable Object> array(JsonTokens<ConfigException> tokens, int depth) throws ConfigException {
        List<@Nullable Object> elements = new ArrayList<>();
        while (tokens.peek() != JsonTokens.Kind.ARRAY_CLOSE) {
            elements.add(value(tokens, depth));
        }
        tokens.read();
        return elements;
    }
}
