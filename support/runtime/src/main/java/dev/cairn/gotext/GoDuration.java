package dev.cairn.gotext;

import java.math.BigInteger;
import java.text.ParseException;
import java.time.Duration;

/**
 * Parses and formats durations in Go's notation: an optional sign and a sequence of decimal numbers with units. Pure
 * functions.
 *
 * <p>Does not use {@link java.math.BigDecimal}: every start runs this code, and loading that class takes about 16 ms on
 * newer JVMs.
 */
public final class GoDuration {
    private GoDuration() {}

    /**
     * Parses a duration such as {@code 1h2m3.5s}, {@code 100ms}, {@code -1s} or {@code 0}.
     *
     * @throws ParseException with Go's message
     */
    public static Duration parse(String text) throws ParseException {
        BigInteger nanos = parseNanos(text);
        if (nanos.abs().bitLength() >= Long.SIZE) {
            throw invalid(text);
        }
        return Duration.ofNanos(nanos.longValue());
    }

    /** Like {@link #parse}, but without Go's limit of about 292 years. */
    public static BigInteger parseNanos(String text) throws ParseException {
        String rest = text;
        boolean negative = rest.startsWith("-");
        if (negative || rest.startsWith("+")) {
            rest = rest.substring(1);
        }
        if (rest.equals("0")) {
            return BigInteger.ZERO;
        }
        if (rest.isEmpty() || rest.length() > 100) {
            throw invalid(text);
        }
        BigInteger total = BigInteger.ZERO;
        int at = 0;
        while (at < rest.length()) {
            int start = at;
            int digits = 0;
            int dots = 0;
            while (at < rest.length() && (isDigit(rest.charAt(at)) || rest.charAt(at) == '.')) {
                if (rest.charAt(at) == '.') {
                    dots++;
                } else {
                    digits++;
                }
                at++;
            }
            if (digits == 0 || dots > 1) {
                throw invalid(text);
            }
            String amount = rest.substring(start, at);
            int unitStart = at;
            while (at < rest.length() && !isDigit(rest.charAt(at)) && rest.charAt(at) != '.') {
                at++;
            }
            String unit = rest.substring(unitStart, at);
            if (unit.isEmpty()) {
                throw new ParseException("time: missing unit in duration " + GoText.quote(text), unitStart);
            }
            long nanosPerUnit = nanosPerUnit(unit);
            if (nanosPerUnit == 0) {
                throw new ParseException(
                        "time: unknown unit " + GoText.quote(unit) + " in duration " + GoText.quote(text), unitStart);
            }
            total = total.add(nanos(amount, nanosPerUnit));
        }
        return negative ? total.negate() : total;
    }

    private static ParseException invalid(String text) {
        return new ParseException("time: invalid duration " + GoText.quote(text), 0);
    }

    /** Converts a decimal number of a unit to nanoseconds. Fractions of a nanosecond are dropped. */
    private static BigInteger nanos(String amount, long nanosPerUnit) {
        int dot = amount.indexOf('.');
        int decimals = dot < 0 ? 0 : amount.length() - dot - 1;
        return new BigInteger(amount.replace(".", ""))
                .multiply(BigInteger.valueOf(nanosPerUnit))
                .divide(BigInteger.TEN.pow(decimals));
    }

    private static long nanosPerUnit(String unit) {
        return switch (unit) {
            case "ns" -> 1;
            case "us", "\u00b5s", "\u03bcs" -> 1_000;
            case "ms" -> 1_000_000;
            case "s" -> 1_000_000_000;
            case "m" -> 60_000_000_000L;
            case "h" -> 3_600_000_000_000L;
            default -> 0;
        };
    }

    private static boolean isDigit(char c) {
        return c >= '0' && c <= '9';
    }

    /** The duration as etcd prints it: {@code 1m0s}, {@code 1.5s}, {@code 100ms}. */
    public static String format(Duration duration) {
        long nanos = duration.toNanos();
        if (nanos == 0) {
            return "0s";
        }
        if (nanos < 0) {
            return "-" + format(duration.negated());
        }
        if (nanos < 1_000) {
            return nanos + "ns";
        }
        if (nanos < 1_000_000) {
            return fraction(nanos, 1_000) + "\u00b5s";
        }
        if (nanos < 1_000_000_000) {
            return fraction(nanos, 1_000_000) + "ms";
        }
        long minutes = nanos / 60_000_000_000L;
        String seconds = fraction(nanos % 60_000_000_000L, 1_000_000_000) + "s";
        if (minutes == 0) {
            return seconds;
        }
        long hours = minutes / 60;
        return (hours == 0 ? "" : hours + "h") + minutes % 60 + "m" + seconds;
    }

    private static String fraction(long nanos, long unit) {
        // Adding the unit puts a 1 before the decimals, which preserves their leading zeros.
        String decimals = Long.toString(unit + nanos % unit).substring(1);
        int length = decimals.length();
        while (length > 0 && decimals.charAt(length - 1) == '0') {
            length--;
        }
        return nanos / unit + (length == 0 ? "" : "." + decimals.substring(0, length));
    }
}
