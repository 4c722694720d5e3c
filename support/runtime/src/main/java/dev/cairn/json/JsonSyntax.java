package dev.cairn.json;

import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import com.google.gson.stream.MalformedJsonException;
import java.io.EOFException;
import java.io.IOException;
import java.io.StringReader;

/** Checks a JSON text against RFC 8259 before anything interprets it. Stateless. */
public final class JsonSyntax {
    private JsonSyntax() {}

    /**
     * Returns a reader of a text that is exactly one value. It may report a number of more than 20 digits as a string.
     *
     * @param depthMax the maximum nesting of objects and arrays
     * @param unpairedSurrogates whether a name or a string may contain the escape of half of a surrogate pair
     * @throws IOException with a message for the author of the text
     */
    public static JsonReader checkedReader(String text, int depthMax, boolean unpairedSurrogates) throws IOException {
        if (text.startsWith("\ufeff")) {
            throw new IOException("malformed JSON: byte order mark");
        }
        // Gson's strict mode refuses unpaired surrogates, so it gets the escapes of other characters in their place.
        String checked = unpairedSurrogates ? text.replace("\\ud", "\\u0").replace("\\uD", "\\u0") : text;
        try {
            check(checked, depthMax);
        } catch (IOException e) {
            // Gson reads some long numbers only in its lenient mode. Fewer digits do not change whether a text is
            // valid.
            check(checked.replaceAll("([0-9]{19})[0-9]+", "$1"), depthMax);
        }
        return reader(text, Strictness.LENIENT);
    }

    /** Reads each token, because {@link JsonReader#skipValue} accepts control characters in strings. */
    private static void check(String text, int depthMax) throws IOException {
        JsonReader json = reader(text, Strictness.STRICT);
        int depth = 0;
        try {
            for (JsonToken token = json.peek(); token != JsonToken.END_DOCUMENT; token = json.peek()) {
                switch (token) {
                    case BEGIN_OBJECT -> json.beginObject();
                    case BEGIN_ARRAY -> json.beginArray();
                    case END_OBJECT -> json.endObject();
                    case END_ARRAY -> json.endArray();
                    case NAME, STRING -> {
                        String _ = token == JsonToken.NAME ? json.nextName() : json.nextString();
                    }
                    default -> json.skipValue();
                }
                if (token == JsonToken.END_OBJECT || token == JsonToken.END_ARRAY) {
                    depth--;
                } else if ((token == JsonToken.BEGIN_OBJECT || token == JsonToken.BEGIN_ARRAY) && ++depth > depthMax) {
                    throw new IOException("exceeded max depth");
                }
            }
        } catch (EOFException e) {
            throw new IOException("unexpected end of JSON input", e);
        } catch (MalformedJsonException e) {
            // Gson's own message advises the programmer, and it has no getter for the position.
            String position = json.toString().replaceFirst("(?s).*?(line \\d+ column \\d+).*", "$1");
            throw new IOException("malformed JSON near " + position, e);
        }
    }

    private static JsonReader reader(String text, Strictness strictness) {
        JsonReader json = new JsonReader(new StringReader(text));
        json.setStrictness(strictness);
        json.setNestingLimit(Integer.MAX_VALUE);
        return json;
    }
}
