package dev.cairn.config;

import java.util.Map;
import java.util.regex.Pattern;

/**
 * Refuses a value that still has the quotes or blanks of the file that it came from. etcd takes them as a part of the
 * value, so a member would get another name, or start empty in another directory. Stateless.
 */
final class StrayCharacters {
    private static final String TYPOGRAPHIC_QUOTES = "\u00ab\u00bb\u2018-\u201f";

    private static final Pattern IN_FILE = Pattern.compile("(?s)[" + TYPOGRAPHIC_QUOTES + "].*");

    /** {@code docker --env-file} passes on all that follows the equals sign, also the CR of a Windows line. */
    private static final Pattern IN_VARIABLE =
            Pattern.compile("(?s)[\\h\\v\"'" + TYPOGRAPHIC_QUOTES + "].*|.*[\\h\\v]");

    private StrayCharacters() {}

    /** Returns the value of an option's variable; empty if it is not set. The error omits it, as it may be a secret. */
    static String checkedVariable(Map<String, String> environment, Option<?> option) throws ConfigException {
        String value = environment.getOrDefault(option.environmentName(), "");
        if (IN_VARIABLE.matcher(value).matches()) {
            throw new ConfigException(
                    "the value of " + option.environmentName() + " has quotes, blanks or a Windows line"
                            + " end around it; remove them, or use --" + option.name + " if they belong to the value");
        }
        return value;
    }

    /** Checks a text of the configuration file. */
    static void check(String key, String text) throws ConfigException {
        if (IN_FILE.matcher(text).matches()) {
            throw new ConfigException("the value of " + key + " is in typographic quotes; use straight ones");
        }
    }
}
