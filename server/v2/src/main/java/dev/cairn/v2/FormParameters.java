package dev.cairn.v2;

import com.google.protobuf.ByteString;
import dev.cairn.json.JsonEscapes;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The parameters from the body and the query of a request, parsed like Go's forms: body parameters come first, the
 * first of several equal names counts, and a parameter that cannot be decoded makes the request invalid. Values are
 * bytes. Immutable.
 */
final class FormParameters {
    private static final String URL_ENCODED = "application/x-www-form-urlencoded";

    /** Finds the text that etcd's error quotes. It ends with its name or value. */
    private static final Pattern BAD_ESCAPE = Pattern.compile("%(?!\\p{XDigit}{2})[^=]{0,2}");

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
            Matcher bad = BAD_ESCAPE.matcher(pair);
            if (bad.find()) {
                problem = problem.isEmpty() ? "invalid URL escape " + JsonEscapes.V2_KEYS.quote(bad.group()) : problem;
                continue;
            }
            String[] parts = pair.split("=", 2);
            values.putIfAbsent(decode(parts[0]).toStringUtf8(), decode(parts.length == 1 ? "" : parts[1]));
        }
        return problem;
    }

    private static ByteString decode(String text) {
        return ByteString.copyFrom(URLDecoder.decode(text, StandardCharsets.ISO_8859_1), StandardCharsets.ISO_8859_1);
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
}
