package dev.cairn.etcdutl.history;

import dev.cairn.gotext.GoDuration;
import java.text.ParseException;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Reads times as people type them. One without an offset is local. Stateless. */
public final class TypedTime {
    public static final String FORMS =
            "10m, 2h ago, 3d, 14:05, yesterday 14:05, 2027-01-09 14:05:30 or 2027-01-09T14:05:30Z";

    private static final Pattern AGE = Pattern.compile("-?(?:(\\d{1,5})d)?(\\d[\\d.hms]*[hms])?");
    private static final Pattern DATE_AND_TIME = Pattern.compile(
            "(today|yesterday|\\d{4}-\\d\\d-\\d\\d)?[ t]?(\\d\\d?:\\d\\d(?::\\d\\d(?:[.,]\\d{1,9})?)?)? ?(z|utc|[+-]\\d\\d(?::?\\d\\d)?)?");
    private static final DateTimeFormatter PRINTED = DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.SSSXXX");

    private TypedTime() {}

    /** @throws ParseException if the text is no time, or if the change of the clocks makes it ambiguous */
    public static Instant parse(String typed, ZonedDateTime now) throws ParseException {
        String text = typed.strip().toLowerCase(Locale.ROOT).replaceAll("\\s+", " ");
        Matcher age = AGE.matcher(text.replaceFirst(" ?ago$", "")
                .replaceAll("(?<=\\d) ?(?:(d)ays?|(h)(?:ou)?rs?|(m)in(?:ute)?s?|(s)ec(?:ond)?s?)", "$1$2$3$4")
                .replace(" ", ""));
        Matcher absolute = DATE_AND_TIME.matcher(text);
        try {
            if (text.equals("now")) {
                return now.toInstant();
            }
            if (age.matches() && (age.group(1) != null || age.group(2) != null)) {
                return now.toInstant()
                        .minus(Duration.ofDays(age.group(1) == null ? 0 : Long.parseLong(age.group(1))))
                        .minus(age.group(2) == null ? Duration.ZERO : GoDuration.parse(age.group(2)));
            }
            if (absolute.matches() && (absolute.group(1) != null || absolute.group(2) != null)) {
                return absolute(absolute.group(1), absolute.group(2), absolute.group(3), now);
            }
        } catch (DateTimeException e) {
            throw new ParseException(String.valueOf(e.getMessage()), 0);
        }
        throw new ParseException("expected a time such as " + FORMS, 0);
    }

    private static Instant absolute(
            @Nullable String day, @Nullable String clock, @Nullable String offset, ZonedDateTime now) {
        ZoneId zone = switch (offset) {
            case null -> now.getZone();
            case "z", "utc" -> ZoneOffset.UTC;
            default -> ZoneOffset.of(offset);
        };
        LocalDate today = now.withZoneSameInstant(zone).toLocalDate();
        LocalDate date = switch (Objects.requireNonNullElse(day, "today")) {
            case "today" -> today;
            case "yesterday" -> today.minusDays(1);
            case String given -> LocalDate.parse(given);
        };
        LocalDateTime local = date.atTime(
                clock == null
                        ? LocalTime.MIDNIGHT
                        : LocalTime.parse(clock.replaceFirst("^\\d:", "0$0").replace(',', '.')));
        if (clock != null && zone.getRules().getValidOffsets(local).size() != 1) {
            throw new DateTimeException("the clocks were changed at that time; add its offset, such as +01:00");
        }
        return local.atZone(zone).toInstant();
    }

    /** A form that {@link #parse} reads. */
    public static String text(Instant time) {
        return PRINTED.format(time.atZone(ZoneId.systemDefault()));
    }
}
