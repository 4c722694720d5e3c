package dev.cairn.json;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Reads a JSON text into maps, lists, texts, booleans, nulls and {@link Numeral}s. Errors have the messages of Go's
 * library, as in etcd. Stateless.
 */
public final class JsonTree {
    /** Bounds the recursion. */
    private static final int NESTING_MAX = 100;

    /** A number as it is written in the text. */
    public record Numeral(String text) {}

    private JsonTree() {}

    /** @param error creates the exception, with Go's message, when the text is not exactly one JSON value */
    public static <E extends Exception> @Nullable Object parse(String text, Function<String, E> error) throws E {
        byte[] value = JsonValues.only(text.getBytes(StandardCharsets.UTF_8), error);
        return value(JsonTokens.lenient(value, error), 0, error);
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
    private static <E extends Exception> @Nullable Object value(
            JsonTokens<E> tokens, int depth, Function<String, E> error) throws E {
        return switch (tokens.read()) {
            case OBJECT_OPEN -> object(tokens, deeper(depth, error), error);
            case ARRAY_OPEN -> array(tokens, deeper(depth, error), error);
            case TEXT -> tokens.text();
            case NUMBER -> new Numeral(tokens.raw());
            case TRUE -> Boolean.TRUE;
            case FALSE -> Boolean.FALSE;
            default -> null;
        };
    }

    private static <E extends Exception> int deeper(int depth, Function<String, E> error) throws E {
        if (depth == NESTING_MAX) {
            throw error.apply("exceeded max depth");
        }
        return depth + 1;
    }

    private static <E extends Exception> Map<String, @Nullable Object> object(
            JsonTokens<E> tokens, int depth, Function<String, E> error) throws E {
        Map<String, @Nullable Object> members = new LinkedHashMap<>();
        while (tokens.read() != JsonTokens.Kind.OBJECT_CLOSE) {
            String name = tokens.text();
            members.put(name, value(tokens, depth, error));
        }
        return members;
    }

    private static <E extends Exception> List<@Nullable Object> array(
            JsonTokens<E> tokens, int depth, Function<String, E> error) throws E {
        List<@Nullable Object> elements = new ArrayList<>();
        while (tokens.peek() != JsonTokens.Kind.ARRAY_CLOSE) {
            elements.add(value(tokens, depth, error));
        }
        tokens.read();
        return elements;
    }
}
