package dev.cairn.proxy.flags;

import dev.cairn.config.ConfigException;
import dev.cairn.config.GoSyntax;
import dev.cairn.gotext.GoText;
import java.util.ArrayList;
import java.util.List;

/**
 * One flag of a command. Immutable.
 *
 * @param name without dashes
 * @param standard the default value, as text
 * @param usage the description in the help text
 */
public record Flag(String name, Kind kind, String standard, String usage) {
    /** The type of a value, with its name in the help text. */
    public enum Kind {
        BOOL(""),
        STRING("string"),
        STRINGS("strings"),
        DURATION("duration"),
        INT("int"),
        UINT("uint"),
        UINT32("uint32");

        private final String word;

        Kind(String word) {
            this.word = word;
        }
    }

    public static Flag text(String name, String standard, String usage) {
        return new Flag(name, Kind.STRING, standard, usage);
    }

    public static Flag bool(String name, String usage) {
        return new Flag(name, Kind.BOOL, "false", usage);
    }

    public static Flag texts(String name, String standard, String usage) {
        return new Flag(name, Kind.STRINGS, standard, usage);
    }

    public static Flag duration(String name, String standard, String usage) {
        return new Flag(name, Kind.DURATION, standard, usage);
    }

    public static Flag number(String name, Kind kind, long standard, String usage) {
        return new Flag(name, kind, Long.toString(standard), usage);
    }

    /** The left column of the flag's line in the help text. */
    String synopsis() {
        return "      --" + name + (kind.word.isEmpty() ? "" : " " + kind.word);
    }

    /** The right column. */
    String explanation() {
        return switch (kind) {
            case BOOL -> usage + (standard.equals("true") ? " (default true)" : "");
            case STRING -> usage + (standard.isEmpty() ? "" : " (default " + GoText.quote(standard) + ")");
            case STRINGS -> usage + (standard.isEmpty() ? "" : " (default [" + standard + "])");
            case DURATION -> usage + (standard.equals("0s") ? "" : " (default " + standard + ")");
            case INT, UINT, UINT32 -> usage + (standard.equals("0") ? "" : " (default " + standard + ")");
        };
    }

    /** Parses a value. The message of the exception is the reason alone, and names the same Go function as etcd's. */
    Object parse(String text) throws ConfigException {
        try {
            return switch (kind) {
                case BOOL -> GoSyntax.bool(text);
                case STRING -> text;
                case STRINGS -> split(text);
                case DURATION -> GoSyntax.duration(text);
                case INT -> GoSyntax.signed(text);
                case UINT -> GoSyntax.unsigned(text);
                case UINT32 -> GoSyntax.unsigned32(text);
            };
        } catch (ConfigException e) {
            throw switch (kind) {
                case BOOL -> GoSyntax.strconvError("ParseBool", text, e);
                case INT -> GoSyntax.strconvError("ParseInt", text, e);
                case UINT, UINT32 -> GoSyntax.strconvError("ParseUint", text, e);
                case STRING, STRINGS, DURATION -> e;
            };
        }
    }

    /** Splits a list at its commas, except for commas within double quotes. */
    static List<String> split(String text) {
        List<String> parts = new ArrayList<>();
        if (text.isEmpty()) {
            return parts;
        }
        StringBuilder part = new StringBuilder();
        boolean quoted = false;
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (c == '"') {
                quoted = !quoted;
            } else if (c == ',' && !quoted) {
                parts.add(part.toString());
                part.setLength(0);
            } else {
                part.append(c);
            }
        }
        parts.add(part.toString());
        return parts;
    }
}
