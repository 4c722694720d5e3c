package dev.cairn.json;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Builds a JSON text without white space. It sets the commas; the caller closes what it opens. Confined to one thread.
 */
public final class JsonWriter {
    private final StringBuilder text = new StringBuilder(128);
    private final JsonEscapes escapes;

    /** Whether a value has just ended, so that a comma must precede the next name or value. */
    private boolean afterValue;

    /** A writer with {@link JsonEscapes#HTML_SAFE}, as etcd writes its responses. */
    public JsonWriter() {
        this(JsonEscapes.HTML_SAFE);
    }

    public JsonWriter(JsonEscapes escapes) {
        this.escapes = escapes;
    }

    public JsonWriter beginObject() {
        return open('{');
    }

    public JsonWriter endObject() {
        return close('}');
    }

    public JsonWriter beginArray() {
        return open('[');
    }

    public JsonWriter endArray() {
        return close(']');
    }

    /** Writes the name of a field. Its value must follow. */
    public JsonWriter name(String name) {
        escapes.quote(name, next());
        text.append(':');
        afterValue = false;
        return this;
    }

    public JsonWriter value(String value) {
        escapes.quote(value, next());
        return this;
    }

    public JsonWriter value(long value) {
        next().append(value);
        return this;
    }

    public JsonWriter unsigned(long value) {
        return raw(Long.toUnsignedString(value));
    }

    public JsonWriter nullValue() {
        return raw("null");
    }

    /** Writes a value that is JSON already. */
    public JsonWriter raw(String json) {
        next().append(json);
        return this;
    }

    /** Writes an array of strings, or null. */
    public JsonWriter strings(@Nullable List<String> values) {
        if (values == null) {
            return nullValue();
        }
        beginArray();
        for (String value : values) {
            value(value);
        }
        return endArray();
    }

    public JsonWriter field(String name, String value) {
        return name(name).value(value);
    }

    public JsonWriter field(String name, long value) {
        return name(name).value(value);
    }

    public JsonWriter field(String name, boolean value) {
        return name(name).raw(Boolean.toString(value));
    }

    /** Writes the field unless it is empty, like Go's {@code omitempty}. */
    public JsonWriter optional(String name, String value) {
        return value.isEmpty() ? this : field(name, value);
    }

    public JsonWriter optional(String name, long value) {
        return value == 0 ? this : field(name, value);
    }

    public JsonWriter optional(String name, boolean value) {
        return value ? field(name, true) : this;
    }

    public JsonWriter optional(String name, List<String> values) {
        return values.isEmpty() ? this : name(name).strings(values);
    }

    /** The number of characters that have been written and not drained. */
    public int length() {
        return text.length();
    }

    /** Returns and removes what has been written, so that a long text can be sent in parts. */
    public String drain() {
        String part = text.toString();
        text.setLength(0);
        return part;
    }

    /** What has been written and not drained. */
    @Override
    public String toString() {
        return text.toString();
    }

    private StringBuilder next() {
        if (afterValue) {
            text.append(',');
        }
        afterValue = true;
        return text;
    }

    private JsonWriter open(char bracket) {
        next().append(bracket);
        afterValue = false;
        return this;
    }

    private JsonWriter close(char bracket) {
        text.append(bracket);
        afterValue = true;
        return this;
    }
}
