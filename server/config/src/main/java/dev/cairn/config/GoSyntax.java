package dev.cairn.config;

import dev.cairn.gotext.GoDuration;
import dev.cairn.gotext.GoText;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.text.ParseException;
import java.time.Duration;

/**
 * Parses flag values in the notation of the Go standard library, which etcd's flags use. Numbers may have a base prefix
 * ({@code 0x}, {@code 0o}, {@code 0b}, a leading zero) and underscores between digits. Stateless.
 */
public final class GoSyntax {
    /** Reasons for rejected numbers, in etcd's words. */
    public static final String SYNTAX = "parse error";

    public static final String RANGE = "value out of range";

    static final String BOOL_HINT = "expected true or false";
    static final String DURATION_HINT = "expected a duration with a unit, such as 500ms, 30s or 1h30m";

    private static final BigInteger UINT64_MAX = BigInteger.ONE.shiftLeft(64).subtract(BigInteger.ONE);
    private static final BigInteger INT64_MAX = BigInteger.valueOf(Long.MAX_VALUE);
    private static final BigInteger INT64_MIN = BigInteger.valueOf(Long.MIN_VALUE);

    private GoSyntax() {}

    /** Accepts the twelve spellings that Go accepts. */
    public static boolean bool(String text) throws ConfigException {
        return switch (text) {
            case "1", "t", "T", "true", "TRUE", "True" -> true;
            case "0", "f", "F", "false", "FALSE", "False" -> false;
            default -> throw new ConfigException(SYNTAX, BOOL_HINT);
        };
    }

    /** Like {@link #bool}, but empty and invalid texts are false. */
    public static boolean isTrue(String text) {
        try {
            return bool(text);
        } catch (ConfigException e) {
            return false;
        }
    }

    /**
     * An unsigned 64-bit number. Values above {@link Long#MAX_VALUE} are valid and returned as {@link Long#MAX_VALUE}:
     * no option distinguishes limits of that size.
     */
    public static long unsigned(String text) throws ConfigException {
        if (text.startsWith("+") || text.startsWith("-")) {
            throw new ConfigException(SYNTAX, "expected a whole number without a sign");
        }
        BigInteger value = magnitude(text);
        if (value.compareTo(UINT64_MAX) > 0) {
            throw new ConfigException(RANGE, "expected at most " + UINT64_MAX);
        }
        return value.min(INT64_MAX).longValue();
    }

    public static long unsigned32(String text) throws ConfigException {
        long value = unsigned(text);
        if (value > 0xffff_ffffL) {
            throw new ConfigException(RANGE, "expected at most " + 0xffff_ffffL);
        }
        return value;
    }

    /** Rewords an error of this class as a function of Go's package strconv does. */
    public static ConfigException strconvError(String function, String text, ConfigException error) {
        String reason = RANGE.equals(error.getMessage()) ? "value out of range" : "invalid syntax";
        return new ConfigException(
                "strconv." + function + ": parsing " + GoText.quote(text) + ": " + reason, error.hint());
    }

    public static long signed(String text) throws ConfigException {
        BigInteger value = whole(text);
        if (value.compareTo(INT64_MAX) > 0 || value.compareTo(INT64_MIN) < 0) {
            throw new ConfigException(RANGE, "expected a number that fits into 64 bits");
        }
        return value.longValue();
    }

    /** A whole number of at most about 80 digits. */
    static BigInteger whole(String text) throws ConfigException {
        boolean negative = text.startsWith("-");
        BigInteger magnitude = magnitude(negative || text.startsWith("+") ? text.substring(1) : text);
        return negative ? magnitude.negate() : magnitude;
    }

    private static BigInteger magnitude(String text) throws ConfigException {
        int radix = 10;
        String digits = text;
        if (text.length() > 1 && text.charAt(0) == '0') {
            radix = switch (text.charAt(1)) {
                case 'x', 'X' -> 16;
                case 'o', 'O' -> 8;
                case 'b', 'B' -> 2;
                default -> 8;
            };
            digits = text.substring(Character.isLetter(text.charAt(1)) ? 2 : 1);
        }
        // An underscore is allowed between digits, or between the prefix and the first digit.
        boolean prefixed = digits.length() < text.length();
        if (digits.isEmpty()
                || digits.endsWith("_")
                || digits.contains("__")
                || (digits.startsWith("_") && !prefixed)
                || digits.startsWith("-")
                || digits.startsWith("+")) {
            throw new ConfigException(SYNTAX, "expected a whole number without a unit");
        }
        String bare = digits.replace("_", "");
        // More than 64 binary digits are out of range in every base. The bound limits the cost of a hostile argument.
        if (bare.length() > 80) {
            throw new ConfigException(RANGE, "expected a number that fits into 64 bits");
        }
        try {
            return new BigInteger(bare, radix);
        } catch (NumberFormatException e) {
            throw new ConfigException(SYNTAX, "expected a whole number without a unit");
        }
    }

    /** Go removes {@code ..} with the name before it, which need not exist. A path that does exist stays as it is. */
    public static Path cleaned(Path path) {
        return path.toString().contains("..") && !Files.exists(path) ? path.normalize() : path;
    }

    /** A duration in the notation of {@link GoDuration}. */
    public static Duration duration(String text) throws ConfigException {
        try {
            return GoDuration.parse(text);
        } catch (ParseException e) {
            throw new ConfigException(String.valueOf(e.getMessage()), DURATION_HINT);
        }
    }
}
