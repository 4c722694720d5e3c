package dev.cairn.json;

import com.google.gson.stream.JsonReader;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Reads a JSON text into maps, lists, texts, booleans, nulls and {@link Numeral}s. A text with more than
 * {@value #VALUES_MAX} values is refused.
 */
public final class JsonTree {
    /** Bounds the recursion. */
    private static final int NESTING_MAX = 100;

    /** Bounds the tree, which takes up to thirty times the size of its text. */
    private static final int VALUES_MAX = 50_000;

    /** A number as it is written in the text. */
    public record Numeral(String text) {}

    private final JsonReader json;
    private int values;

    private JsonTree(JsonReader json) {
        this.json = json;
    }

    /** @param error creates the exception when the text is not exactly one JSON value */
    public static <E extends Exception> @Nullable Object parse(String text, Function<String, E> error) throws E {
        try {
            return new JsonTree(JsonSyntax.checkedReader(text, NESTING_MAX, /* unpairedSurrogates= */ true)).value();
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

    private @Nullable Object value() throws IOException {
        if (++values > VALUES_MAX) {
            throw new IOException("JSON text has more than " + VALUES_MAX + " values");
        }
        return switch (json.peek()) {
            case BEGIN_OBJECT -> object();
            case BEGIN_ARRAY -> array();
            case STRING -> json.nextString();
            case NUMBER -> new Numeral(json.nextString());
            case BOOLEAN -> json.nextBoolean();
            default -> {
                json.nextNull();
                yield null;
            }
        };
    }

    private Map<String, @Nullable Object> object() throws IOException {
        Map<String, @Nullable Object> members = new LinkedHashMap<>();
        json.beginObject();
        while (json.hasNext()) {
            members.put(json.nextName(), value());
        }
        json.endObject();
        return members;
    }

    private List<@Nullable Object> array() throws IOException {
        List<@Nullable Object> elements = new ArrayList<>();
        json.beginArray();
        while (json.hasNext()) {
            elements.add(value());
        }
        json.endArray();
        return elements;
    }
}
