package dev.cairn.v2;

import com.google.protobuf.ByteString;
import dev.cairn.json.JsonEscapes;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The parameters from the body and the query of a request, parsed like Go's forms: body parameters come first, the
 * first of several equal names counts, and a parameter that cannot be decoded makes the request invalid. Values are
 * bytes. Immutable.
 */
final class FormParameters {
    private static final String URL_ENCODED = "application/x-www-form-urlencoded";

    /** More than any valid request needs. Further parameters are not parsed. */
    private static final int PARAMETERS_MAX = 1000;

    private final Map<String, ByteString> values = new LinkedHashMap<>();

    private FormParameters() {}

    /** @param contentType of the body, null if there is none */
    static FormParameters parse(String method, String query, @Nullable String contentType, byte[] body)
            throws RequestRefusedException {
        FormParameters form = new FormParameters();
        String problem = "";
        if (method.equals("PUT") || method.equals("POST") || method.equals("PATCH")) {
            String type = mediaType(contentType);
            if (type.equals(URL_ENCODED)) {
                problem = form.add(new String(body, StandardCharsets.ISO_8859_1));
            }
        }
        String inQuery = form.add(query);
        problem = problem.isEmpty() ? inQuery : problem;
        if (!problem.isEmpty()) {
            throw new RequestRefusedException(ErrorCode.INVALID_FORM, problem);
        }
        return form;
    }

    private static String mediaType(@Nullable String contentType) throws RequestRefusedException {
        if (contentType == null || contentType.isEmpty()) {
            return "application/octet-stream";
        }
        int semicolon = contentType.indexOf(';');
        String type = (semicolon < 0 ? contentType : contentType.substring(0, semicolon))
                .trim()
                .toLowerCase(Locale.ROOT);
        if (type.isEmpty()) {
            throw new RequestRefusedException(ErrorCode.INVALID_FORM, "mime: no media type");
        }
        return type;
    }

    /** Adds pairs after those already present; returns the first problem, or an empty string. */
    private String add(String encoded) {
        String problem = "";
        for (String pair : encoded.split("&", PARAMETERS_MAX)) {
            if (pair.isEmpty()) {
                continue;
            }
            if (pair.indexOf(';') >= 0) {
                problem = problem.isEmpty() ? "invalid semicolon separator in query" : problem;
                continue;
            }
            int equals = pair.indexOf('=');
            try {
                ByteString name = decode(equals < 0 ? pair : pair.substring(0, equals));
                ByteString value = equals < 0 ? ByteString.EMPTY : decode(pair.substring(equals + 1));
                values.putIfAbsent(name.toStringUtf8(), value);
            } catch (BadEscape e) {
                problem = problem.isEmpty() ? e.getMessage() : problem;
            }
        }
        return problem;
    }

    private static ByteString decode(String text) throws BadEscape {
        byte[] bytes = new byte[text.length()];
        int length = 0;
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (c == '%') {
                int high = i + 1 < text.length() ? Character.digit(text.charAt(i + 1), 16) : -1;
                int low = i + 2 < text.length() ? Character.digit(text.charAt(i + 2), 16) : -1;
                if (high < 0 || low < 0) {
                    throw new BadEscape(text.substring(i, Math.min(text.length(), i + 3)));
                }
                bytes[length++] = (byte) (high << 4 | low);
                i += 2;
            } else {
                bytes[length++] = (byte) (c == '+' ? ' ' : c);
            }
        }
        return ByteString.copyFrom(bytes, 0, length);
    }

    boolean has(String name) {
        return values.containsKey(name);
    }

    /** Empty if the parameter is missing. */
    ByteString bytes(String name) {
        return values.getOrDefault(name, ByteString.EMPTY);
    }

    /** Empty if the parameter is missing. */
    String text(String name) {
        return bytes(name).toStringUtf8();
    }

    private static final class BadEscape extends Exception {
        private static final long serialVersionUID = 1L;

        BadEscape(String escape) {
            super("invalid URL escape " + JsonEscapes.V2_KEYS.quote(escape), null, false, false);
        }

        @Override
        public String getMessage() {
            return java.util.Objects.requireNonNullElse(super.getMessage(), "");
        }
    }
}
