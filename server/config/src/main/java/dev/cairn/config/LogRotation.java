package dev.cairn.config;

import dev.cairn.json.JsonTree;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Immutable. When log files are rotated and how long rotated files are kept: the value of
 * {@code --log-rotation-config-json}.
 *
 * @param megabytesMax the size at which a file is rotated
 * @param daysMax how long rotated files are kept; 0 for ever
 * @param backupsMax the number of rotated files to keep; 0 for all
 * @param localTime whether the names of rotated files contain local time
 * @param compress whether rotated files are compressed
 */
public record LogRotation(int megabytesMax, int daysMax, int backupsMax, boolean localTime, boolean compress) {
    private static final int MEGABYTES_DEFAULT = 100;
    private static final String FIELD = " into Go struct field logRotationConfig.Logger.";

    /** A size that is not positive selects the default of 100. */
    public LogRotation {
        megabytesMax = megabytesMax <= 0 ? MEGABYTES_DEFAULT : megabytesMax;
        daysMax = Math.max(0, daysMax);
        backupsMax = Math.max(0, backupsMax);
    }

    /** @throws ConfigException with etcd's message, except for the details of a syntax error */
    static LogRotation parse(String json) throws ConfigException {
        Object document;
        try {
            document = JsonTree.parse(json, ConfigException::new);
        } catch (ConfigException e) {
            throw new ConfigException("improperly formatted log rotation config: " + e.getMessage());
        }
        try {
            return of(document);
        } catch (ConfigException e) {
            throw new ConfigException("invalid log rotation config: json: cannot unmarshal " + e.getMessage());
        }
    }

    private static LogRotation of(@Nullable Object document) throws ConfigException {
        if (document == null) {
            return new LogRotation(0, 0, 0, false, false);
        }
        if (!(document instanceof Map<?, ?> members)) {
            throw new ConfigException(JsonTree.typeOf(document) + " into Go value of type embed.logRotationConfig");
        }
        int[] numbers = new int[3];
        boolean[] switches = new boolean[2];
        List<String> numberNames = List.of("maxsize", "maxage", "maxbackups");
        List<String> switchNames = List.of("localtime", "compress");
        for (Map.Entry<?, ?> member : members.entrySet()) {
            Object value = member.getValue();
            String name = String.valueOf(member.getKey()).toLowerCase(Locale.ROOT);
            if (value == null) {
                continue;
            }
            if (numberNames.contains(name)) {
                numbers[numberNames.indexOf(name)] = number(name, value);
            } else if (switchNames.contains(name)) {
                if (!(value instanceof Boolean on)) {
                    throw new ConfigException(JsonTree.typeOf(value) + FIELD + name + " of type bool");
                }
                switches[switchNames.indexOf(name)] = on;
            } else if (name.equals("filename") && !(value instanceof String)) {
                throw new ConfigException(JsonTree.typeOf(value) + FIELD + name + " of type string");
            }
        }
        return new LogRotation(numbers[0], numbers[1], numbers[2], switches[0], switches[1]);
    }

    private static int number(String name, Object value) throws ConfigException {
        String where = FIELD + name + " of type int";
        if (!(value instanceof JsonTree.Numeral numeral)) {
            throw new ConfigException(JsonTree.typeOf(value) + where);
        }
        String text = numeral.text();
        boolean whole = text.indexOf('.') < 0 && text.indexOf('e') < 0 && text.indexOf('E') < 0;
        if (!whole || text.length() > 20 || new BigInteger(text).bitLength() > 63) {
            throw new ConfigException("number " + text + where);
        }
        return new BigDecimal(text)
                .min(BigDecimal.valueOf(Integer.MAX_VALUE))
                .max(BigDecimal.valueOf(Integer.MIN_VALUE))
                .intValue();
    }
}
