package dev.cairn.json;

import com.google.gson.stream.JsonReader;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Reads a JSON text into maps, lists, texts, booleans, nulls and {@link Numeral}s. Stateless. */
public final class JsonTree {
    /** Bounds the recursion. */
    private static final int NESTING_MAX = 100;

    /** A number as it is written in the text. */
    public record Numeral(String text) {}

    private JsonTree() {}

    /** @param error creates the exception when the text is not exactly one JSON value */
    public static <E extends Exception> @Nullable Object parse(String text, Function<String, E> error) throws E {
        try {
            return value(JsonSyntax.checkedReader(text, NESTING_MAX, string -> true));
        } catch (IOException e) {
            throw error.apply(String.valueOf(e.getMessage()));
        }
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

    private static @Nullable Object value(JsonReader json) throws IOException {
        return switch (json.peek()) {
            case BEGIN_OBJECT -> object(json);
            case BEGIN_ARRAY -> array(json);
            case STRING -> json.nextString();
            case NUMBER -> new Numeral(json.nextString());
            case BOOLEAN -> json.nextBoolean();
            default -> {
                json.nextNull();
                yield null;
            }
        };
    }

    private static Map<String, @Nullable Object> object(JsonReader json) throws IOException {
        Map<String, @Nullable Object> members = new LinkedHashMap<>();
        json.beginObject();
        while (json.hasNext()) {
            members.put(json.nextName(), value(json));
        }
        json.endObject();
        return members;
    }

    private static List<@Nullable Object> array(JsonReader json) throws IOException {
        List<@Nullable Object> elements = new ArrayList<>();
        json.beginArray();
        while (json.hasNext()) {
            elements.add(value(json));
        }
        json.endArray();
        return elements;
    }
}
