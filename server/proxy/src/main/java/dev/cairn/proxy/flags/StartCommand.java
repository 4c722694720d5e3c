package dev.cairn.proxy.flags;

import dev.cairn.config.CobraFlags;
import dev.cairn.config.ConfigException;
import dev.cairn.config.GoSyntax;
import dev.cairn.config.Spelling;
import dev.cairn.gotext.GoText;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * An etcd command, such as {@code gateway}, whose only subcommand is {@code start}. Without a subcommand, or with
 * another one, the help is shown. Immutable.
 *
 * <p>The flags have the syntax of {@link CobraFlags}, and {@code -h} is the only short one. Arguments after
 * {@code start} are ignored.
 */
public final class StartCommand {
    private static final String HELP = "  -h, --help";

    /** Spaces between the longest flag and its description. */
    private static final int GAP = 3;

    private final String name;
    private final String about;
    private final Map<String, Flag> flags = new HashMap<>();

    /**
     * @param name of the command
     * @param about what it starts, such as {@code the gateway}
     */
    public StartCommand(String name, String about, List<Flag> flags) {
        this.name = name;
        this.about = about;
        flags.forEach(flag -> this.flags.put(flag.name(), flag));
    }

    /** The flags of {@code start}, sorted by name. */
    public List<Flag> flags() {
        return flags.values().stream().sorted(Comparator.comparing(Flag::name)).toList();
    }

    /** The result of parsing a command line. */
    public sealed interface Parsed {
        /** Start the command. */
        record Start(FlagValues values) implements Parsed {}

        /** Exit with this output. */
        record Exit(int status, String stdout, String stderr) implements Parsed {}
    }

    /** @param arguments of the command line, beginning with the name of this command */
    public Parsed read(List<String> arguments) {
        List<String> rest = new ArrayList<>(arguments.subList(1, arguments.size()));
        int word = CobraFlags.firstArgument(rest, this::takesNoValue);
        boolean start = word >= 0 && rest.get(word).equals("start");
        if (start) {
            rest.remove(word);
        }
        FlagValues values;
        boolean help;
        try {
            values = new FlagValues(flags.values());
            help = readFlags(rest, start ? flags : Map.of(), values);
        } catch (ConfigException e) {
            return new Parsed.Exit(1, "", "Error: " + e.getMessage() + "\n" + usage(start) + "\n" + e.lines());
        }
        if (help || !start) {
            return new Parsed.Exit(
                    0, (start ? "start " + about : name + " related command") + "\n\n" + usage(start), "");
        }
        return new Parsed.Start(values);
    }

    /** Unlike in Cobra, a boolean flag before {@code start} does not take that word as its value. */
    private boolean takesNoValue(String word) {
        Flag flag = flags.get(word.substring(2));
        return flag == null || flag.kind() == Flag.Kind.BOOL;
    }

    /** Returns whether help was requested. */
    private static boolean readFlags(List<String> arguments, Map<String, Flag> known, FlagValues values)
            throws ConfigException {
        boolean help = false;
        CobraFlags line = new CobraFlags(arguments);
        while (line.next()) {
            if (line.name().equals("--help") || line.name().equals("-h")) {
                help = GoSyntax.bool(boolValue(line));
                continue;
            }
            Flag flag = find(line, known);
            String value = flag.kind() == Flag.Kind.BOOL ? boolValue(line) : line.value();
            if (value == null) {
                throw new ConfigException("flag needs an argument: " + line.name());
            }
            put(values, flag, value);
        }
        return help;
    }

    private static String boolValue(CobraFlags line) {
        return Objects.requireNonNullElse(line.attached(), "true");
    }

    private static Flag find(CobraFlags line, Map<String, Flag> known) throws ConfigException {
        String name = line.name();
        if (!line.isLong()) {
            throw new ConfigException("unknown shorthand flag: '" + name.charAt(1) + "' in " + line.text());
        }
        if (name.equals("--") || name.startsWith("---")) {
            throw new ConfigException("bad flag syntax: " + line.text());
        }
        Flag flag = known.get(name.substring(2));
        if (flag == null) {
            throw new ConfigException(
                    "unknown flag: " + name,
                    Spelling.nearest(name, known.keySet())
                            .map(near -> "did you mean --" + near + "?")
                            .orElse(""));
        }
        return flag;
    }

    private static void put(FlagValues values, Flag flag, String value) throws ConfigException {
        try {
            values.put(flag, value);
        } catch (ConfigException e) {
            throw e.at("invalid argument " + GoText.quote(value) + " for \"--" + flag.name() + "\" flag");
        }
    }

    private String usage(boolean start) {
        StringBuilder text = new StringBuilder("Usage:\n  etcd ").append(name);
        if (start) {
            return text.append(" start [flags]\n\nFlags:\n").append(table()).toString();
        }
        return text.append(" [command]\n\nAvailable Commands:\n  start       start ")
                .append(about)
                .append("\n\nFlags:\n")
                .append(HELP)
                .append("   help for ")
                .append(name)
                .append("\n\nUse \"etcd ")
                .append(name)
                .append(" [command] --help\" for more information about a command.\n")
                .toString();
    }

    private String table() {
        List<@Nullable Flag> rows = new ArrayList<>(flags.values());
        Comparator<@Nullable Flag> byName = Comparator.comparing(flag -> flag == null ? "help" : flag.name());
        rows.add(null);
        rows.sort(byName);
        int width = HELP.length();
        for (Flag flag : flags.values()) {
            width = Math.max(width, flag.synopsis().length());
        }
        StringBuilder lines = new StringBuilder();
        for (Flag flag : rows) {
            String left = flag == null ? HELP : flag.synopsis();
            lines.append(left)
                    .append(" ".repeat(width + GAP - left.length()))
                    .append(flag == null ? "help for start" : flag.explanation())
                    .append('\n');
        }
        return lines.toString();
    }
}
