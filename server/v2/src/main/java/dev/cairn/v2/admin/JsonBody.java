package dev.cairn.v2.admin;

import dev.cairn.config.ConfigException;
import dev.cairn.json.JsonTree;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Immutable. The JSON object in a request, read like Go reads it into a struct: names are case-insensitive, unknown
 * ones are ignored, and null means that the field is missing.
 */
final class JsonBody {
    private final Map<?, ?> fields;

    private JsonBody(Map<?, ?> fields) {
        this.fields = fields;
    }

    /**
     * @param type the name of Go's type, for error messages
     * @throws ConfigException when the text is not exactly one JSON object
     */
    static JsonBody parse(String text, String type) throws ConfigException {
        Object value = JsonTree.parse(text, ConfigException::new);
        if (value == null) {
            return new JsonBody(Map.of());
        }
        if (value instanceof Map<?, ?> fields) {
            return new JsonBody(fields);
        }
        throw mismatch(value, "Go value of type " + type);
    }

    private @Nullable Object value(String name) {
        Object found = null;
        for (Map.Entry<?, ?> field : fields.entrySet()) {
            if (name.equalsIgnoreCase(String.valueOf(field.getKey()))) {
                found = field.getValue();
            }
        }
        return found;
    }

    /** Empty if the field is missing. */
    String text(String name) throws ConfigException {
        Object value = value(name);
        if (value == null) {
            return "";
        }
        if (value instanceof String text) {
            return text;
        }
        throw mismatch(value, "Go struct field ." + name + " of type string");
    }

    /** Null if the field is missing. */
    @Nullable
    List<String> texts(String name) throws ConfigException {
        Object value = value(name);
        if (value == null) {
            return null;
        }
        if (!(value instanceof List<?> elements)) {
            throw mismatch(value, "Go struct field ." + name + " of type []string");
        }
        List<String> texts = new ArrayList<>(elements.size());
        for (Object element : elements) {
            if (element != null && !(element instanceof String)) {
                throw mismatch(element, "Go struct field ." + name + " of type string");
            }
            texts.add(element == null ? "" : (String) element);
        }
        return texts;
    }

    /** Null if the field is missing. */
    @Nullable
    JsonBody object(String name) throws ConfigException {
        Object value = value(name);
        if (value == null) {
            return null;
        }
        if (value instanceof Map<?, ?> inner) {
            return new JsonBody(inner);
        }
        throw mismatch(value, "Go struct field ." + name + " of this type");
    }

    private static ConfigException mismatch(Object value, String into) {
        return new ConfigException("json: cannot unmarshal " + JsonTree.typeOf(value) + " into " + into);
    }
}
