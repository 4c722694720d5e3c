package dev.cairn.config;

import dev.cairn.gotext.GoText;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A place in an S3 bucket, and how to reach it: {@code s3://BUCKET/PATH?endpoint=URL&region=NAME}. Immutable.
 *
 * @param path without a slash at either end; empty for the whole bucket
 * @param endpoint null for Amazon's
 * @param region null for that of the environment
 * @param pathStyle whether the bucket is named in the path of a request instead of its host name
 * @param caFile the authorities to trust; null for those of the JDK
 */
public record BucketUrl(
        String bucket,
        String path,
        @Nullable URI endpoint,
        @Nullable String region,
        boolean pathStyle,
        @Nullable Path caFile) {
    private static final String SCHEME = "s3://";
    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]*");
    private static final List<String> PARAMETERS = List.of("endpoint", "region", "path-style", "ca-file");

    /** Whether the text is meant as such a URL, and not as a file name. */
    public static boolean isUrl(String text) {
        return text.startsWith(SCHEME);
    }

    /**
     * Reads a URL. The path is taken as it is, as by Amazon's tools; parameters may contain {@code %XX}.
     *
     * @throws ConfigException with a reason that repeats nothing which could be a secret
     */
    public static BucketUrl parse(String text) throws ConfigException {
        if (!isUrl(text)) {
            throw invalid("expected s3://BUCKET/PREFIX");
        }
        String[] placeAndQuery = text.substring(SCHEME.length()).split("\\?", 2);
        String[] names = placeAndQuery[0].split("/");
        if (names.length == 0 || !NAME.matcher(names[0]).matches()) {
            throw invalid("the name of a bucket has letters, digits, dots and hyphens; give a server as"
                    + " ?endpoint=URL, and credentials in AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
        }
        if (Arrays.stream(names).anyMatch(name -> name.equals(".") || name.equals(".."))) {
            throw invalid("the path must not contain . or ..");
        }
        String path =
                Arrays.stream(names).skip(1).filter(name -> !name.isEmpty()).collect(Collectors.joining("/"));
        Map<String, String> given = placeAndQuery.length == 1 ? Map.of() : parameters(placeAndQuery[1]);
        String endpoint = given.get("endpoint");
        String region = given.get("region");
        if (region != null && !NAME.matcher(region).matches()) {
            throw invalid("region must be a name such as eu-west-1");
        }
        String pathStyle = given.getOrDefault("path-style", String.valueOf(endpoint != null));
        if (!List.of("true", "false").contains(pathStyle)) {
            throw invalid("path-style must be true or false");
        }
        String caFile = given.get("ca-file");
        return new BucketUrl(
                names[0],
                path,
                endpoint == null ? null : endpoint(endpoint),
                region,
                Boolean.parseBoolean(pathStyle),
                caFile == null ? null : Path.of(caFile));
    }

    private static Map<String, String> parameters(String query) throws ConfigException {
        Map<String, String> given = new HashMap<>();
        for (String parameter : query.split("&")) {
            String[] pair = parameter.split("=", 2);
            if (!PARAMETERS.contains(pair[0])) {
                throw invalid(
                        "unknown parameter " + GoText.quote(pair[0]) + "; there are " + String.join(", ", PARAMETERS));
            }
            if (pair.length == 1 || pair[1].isEmpty() || given.put(pair[0], decode(pair[0], pair[1])) != null) {
                throw invalid(pair[0] + " must have one value");
            }
        }
        return given;
    }

    private static String decode(String name, String value) throws ConfigException {
        try {
            String decoded = URLDecoder.decode(value.replace("+", "%2B"), StandardCharsets.UTF_8);
            if (decoded.chars().anyMatch(Character::isISOControl)) {
                throw invalid(name + " contains a control character");
            }
            return decoded;
        } catch (IllegalArgumentException e) {
            throw invalid("write a % in " + name + " as %25");
        }
    }

    private static URI endpoint(String text) throws ConfigException {
        String expected = "endpoint must be https://HOST[:PORT] or http://HOST[:PORT]";
        try {
            URI url = new URI(text);
            if (url.getHost() == null
                    || !("https".equals(url.getScheme()) || "http".equals(url.getScheme()))
                    || url.getUserInfo() != null
                    || url.getQuery() != null) {
                throw invalid(expected);
            }
            return url;
        } catch (URISyntaxException e) {
            throw invalid(expected);
        }
    }

    private static ConfigException invalid(String reason) {
        return new ConfigException("invalid URL of a bucket: " + reason);
    }

    /** The key of an object below this place. */
    public String key(String name) {
        return path.isEmpty() ? name : path + '/' + name;
    }

    /** The last element of the path. */
    public String name() {
        return path.substring(path.lastIndexOf('/') + 1);
    }

    /** The place without the last element of the path. */
    public BucketUrl parent() {
        String above = path.substring(0, Math.max(0, path.lastIndexOf('/')));
        return new BucketUrl(bucket, above, endpoint, region, pathStyle, caFile);
    }

    /** Without the parameters. */
    @Override
    public String toString() {
        return SCHEME + bucket + (path.isEmpty() ? "" : '/' + path);
    }
}
