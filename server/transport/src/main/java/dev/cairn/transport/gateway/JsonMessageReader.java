package dev.cairn.transport.gateway;

import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import com.google.protobuf.Message;
import dev.cairn.json.JsonEscapes;
import dev.cairn.json.JsonSyntax;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Converts JSON to messages by etcd's rules: field names as in the proto files or in camel case; 64-bit numbers as
 * numbers or strings; bytes in either base64 alphabet, with or without padding; enums by name or number; null leaves a
 * field unset; unknown fields and unknown enum names are ignored; duplicate fields are errors. Errors have etcd's
 * messages, with a path in place of line and column. Protobuf's {@code JsonFormat} would accept requests that etcd
 * refuses, such as a number for a key. Thread-safe.
 */
final class JsonMessageReader {
    /**
     * Maximum nesting of messages. An accepted message is written to the log and parsed again, where a limit applies
     * too.
     */
    private static final int DEPTH_MAX = 90;

    /** Maximum nesting of objects and arrays, also in unknown fields, as in etcd. */
    private static final int JSON_DEPTH_MAX = 10_000;

    /** Number of digits of the largest 64-bit number. */
    private static final int DIGITS_MAX = 20;

    /** A number and whatever follows it. Like Go, this accepts an exponent without digits before further text. */
    private static final Pattern NUMBER = Pattern.compile(
            "(-?)(0|[1-9][0-9]*)(?:\\.([0-9]+))?(?:[eE]([-+]?[0-9]+)|[eE](?=.))?(?![-+._a-zA-Z0-9]).*", Pattern.DOTALL);

    private static final Pattern LEADING_ZEROS = Pattern.compile("^0+");

    private final Map<Descriptor, Map<String, FieldDescriptor>> fieldsByName = new ConcurrentHashMap<>();

    /** Reads one message from one JSON object. */
    @SuppressWarnings("unchecked") // A builder returns the type of its prototype.
    <M extends Message> M read(byte[] json, M prototype) throws JsonFormatException {
        Message.Builder builder = prototype.newBuilderForType();
        try {
            String text = StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(json))
                    .toString();
            message(JsonSyntax.checkedReader(text, JSON_DEPTH_MAX, /* unpairedSurrogates= */ false), builder, 1);
        } catch (CharacterCodingException e) {
            throw new JsonFormatException("malformed JSON: invalid UTF-8");
        } catch (IOException e) {
            throw new JsonFormatException(String.valueOf(e.getMessage()));
        }
        return (M) builder.build();
    }

    private Map<String, FieldDescriptor> fields(Descriptor message) {
        return fieldsByName.computeIfAbsent(message, type -> {
            Map<String, FieldDescriptor> fields = new HashMap<>();
            type.getFields().forEach(field -> fields.put(field.getName(), field));
            type.getFields().forEach(field -> fields.put(field.getJsonName(), field));
            return fields;
        });
    }

    private void message(JsonReader json, Message.Builder builder, int depth) throws IOException {
        if (depth > DEPTH_MAX) {
            throw new IOException("proto: exceeded max recursion depth");
        }
        expect(json, JsonToken.BEGIN_OBJECT);
        json.beginObject();
        Map<String, FieldDescriptor> fields = fields(builder.getDescriptorForType());
        Set<FieldDescriptor> seen = new HashSet<>();
        Set<OneofDescriptor> chosen = new HashSet<>();
        while (json.hasNext()) {
            String name = json.nextName();
            FieldDescriptor field = fields.get(name);
            if (field != null && !seen.add(field)) {
                throw invalid(json, "duplicate field \"" + name + '"');
            }
            if (field == null || json.peek() == JsonToken.NULL) {
                json.skipValue();
            } else if (field.isRepeated()) {
                list(json, builder, field, depth);
            } else {
                OneofDescriptor oneof = field.getContainingOneof();
                if (oneof != null && !chosen.add(oneof)) {
                    throw invalid(
                            json, "error parsing \"" + name + "\", oneof " + oneof.getFullName() + " is already set");
                }
                Object value = value(json, builder, field, depth);
                if (value != null) {
                    builder.setField(field, value);
                }
            }
        }
        json.endObject();
    }

    private void list(JsonReader json, Message.Builder builder, FieldDescriptor field, int depth) throws IOException {
        expect(json, JsonToken.BEGIN_ARRAY);
        json.beginArray();
        while (json.hasNext()) {
            Object value = value(json, builder, field, depth);
            if (value != null) {
                builder.addRepeatedField(field, value);
            }
        }
        json.endArray();
    }

    /** Returns null if the value is ignored, as for an unknown enum name. */
    private @Nullable Object value(JsonReader json, Message.Builder builder, FieldDescriptor field, int depth)
            throws IOException {
        if (field.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
            Message.Builder inner = builder.newBuilderForField(field);
            message(json, inner, depth + 1);
            return inner.build();
        }
        JsonToken kind = json.peek();
        String text = token(json);
        if (field.getJavaType() == FieldDescriptor.JavaType.ENUM && kind == JsonToken.STRING) {
            return field.getEnumType().findValueByName(text);
        }
        Object value = switch (field.getType()) {
            case BOOL -> kind == JsonToken.BOOLEAN ? Boolean.valueOf(text) : null;
            case STRING -> kind == JsonToken.STRING ? text : null;
            case BYTES -> kind == JsonToken.STRING ? bytes(text) : null;
            default -> integer(field, text);
        };
        if (value == null) {
            String type = field.getType().name().toLowerCase(Locale.ROOT);
            throw invalid(
                    json, "invalid value for " + type + " field " + field.getJsonName() + ": " + literal(kind, text));
        }
        return value;
    }

    /** Returns null unless the text is an integer in the range of the field. */
    private static @Nullable Object integer(FieldDescriptor field, String text) {
        BigInteger number = parse(text);
        if (number == null) {
            return null;
        }
        int bits = number.bitLength();
        return switch (field.getType()) {
            case INT64, SINT64, SFIXED64 -> bits < Long.SIZE ? number.longValue() : null;
            case UINT64, FIXED64 -> number.signum() >= 0 && bits <= Long.SIZE ? number.longValue() : null;
            case INT32, SINT32, SFIXED32 -> bits < Integer.SIZE ? number.intValue() : null;
            case UINT32, FIXED32 -> number.signum() >= 0 && bits <= Integer.SIZE ? number.intValue() : null;
            case ENUM ->
                bits < Integer.SIZE ? field.getEnumType().findValueByNumberCreatingIfUnknown(number.intValue()) : null;
            default -> throw new IllegalStateException("unsupported field type " + field.getType());
        };
    }

    /** The text of the next token. Consumes it if it is a string, a number or a boolean. */
    private static String token(JsonReader json) throws IOException {
        return switch (json.peek()) {
            case BEGIN_OBJECT -> "{";
            case BEGIN_ARRAY -> "[";
            case NULL -> "null";
            case BOOLEAN -> Boolean.toString(json.nextBoolean());
            default -> json.nextString();
        };
    }

    private static String literal(JsonToken kind, String text) {
        return kind == JsonToken.STRING ? JsonEscapes.PLAIN.quote(text) : text;
    }

    private static void expect(JsonReader json, JsonToken kind) throws IOException {
        if (json.peek() != kind) {
            throw new IOException("proto: syntax error (" + json.getPath() + "): unexpected token "
                    + literal(json.peek(), token(json)));
        }
    }

    /** An error in the current field. Its path omits the index in a list, which the reader may have passed. */
    private static IOException invalid(JsonReader json, String reason) {
        return new IOException("proto: (" + json.getPath().replaceFirst("\\[\\d+]$", "") + "): " + reason);
    }

    /**
     * Returns the integer at the start of the text; null if there is none. Exponents and zero fractions are allowed.
     */
    private static @Nullable BigInteger parse(String text) {
        Matcher number = NUMBER.matcher(text);
        if (!text.strip().equals(text) || !number.matches()) {
            return null;
        }
        // Only the significant digits are converted: that takes quadratic time, and the client chooses the length.
        String digits = number.group(2) + Objects.toString(number.group(3), "");
        int end = digits.length();
        while (end > 0 && digits.charAt(end - 1) == '0') {
            end--;
        }
        String significant = LEADING_ZEROS.matcher(digits.substring(0, end)).replaceFirst("");
        if (significant.isEmpty()) {
            return BigInteger.ZERO;
        }
        long zeros = number.group(2).length() - end;
        try {
            zeros += Integer.parseInt(Objects.toString(number.group(4), "0"));
        } catch (NumberFormatException e) {
            // The exponent is out of range.
            return null;
        }
        return zeros < 0 || significant.length() + zeros > DIGITS_MAX
                ? null
                : new BigInteger(number.group(1) + significant + "0".repeat((int) zeros));
    }

    /** Returns null if the text is not valid base64. */
    private static @Nullable ByteString bytes(String text) {
        boolean padded = text.length() % 4 == 0;
        // Line breaks are ignored in the data, but count when the padding is checked.
        String clean = text.indexOf('\n') < 0 && text.indexOf('\r') < 0
                ? text
                : text.replace("\n", "").replace("\r", "");
        if (padded ? clean.length() % 4 != 0 : clean.indexOf('=') >= 0) {
            return null;
        }
        boolean forUrls = clean.indexOf('-') >= 0 || clean.indexOf('_') >= 0;
        try {
            return ByteString.copyFrom((forUrls ? Base64.getUrlDecoder() : Base64.getDecoder()).decode(clean));
        } catch (IllegalArgumentException e) {
            return null;
        }
    }
}
