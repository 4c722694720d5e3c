package dev.cairn.etcdutl;

import dev.cairn.config.CobraFlags;
import dev.cairn.config.ConfigException;
import dev.cairn.config.GoSyntax;
import dev.cairn.config.Program;
import dev.cairn.gotext.GoText;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import picocli.CommandLine;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.TypeConversionException;

/**
 * Reads a command line as Cobra does, the library of etcd's tools, and rewrites it in one form that picocli cannot
 * misread: the commands, then each flag with its value attached, then the arguments. Confined to one call.
 *
 * <p>Cobra first finds the command, and then gives all flags to it, wherever they stand. While it looks for the
 * command, a flag that it does not know yet is taken to have a value. {@link CobraFlags} then splits the flags.
 */
final class CobraSyntax {
    /** Ends the flags in the rewritten line. No argument of a process can contain it. */
    private static final String END_OF_FLAGS = "\0";

    /** The commands that may be abbreviated are etcd's, so that Cairn's own never make an abbreviation ambiguous. */
    private static final Map<String, List<String>> ETCDS_COMMANDS = Map.of(
            "etcdutl", List.of("completion", "defrag", "hashkv", "help", "migrate", "snapshot", "version"),
            "snapshot", List.of("restore", "status"));

    private final List<String> commands = new ArrayList<>();
    private final List<String> flags = new ArrayList<>();
    private final List<String> arguments = new ArrayList<>();
    private CommandLine command;
    private boolean helpCommand;
    private boolean helpFlag;

    /** Marks a command that takes the flags of another program. It gets all words as its arguments. */
    interface ForeignFlags {}

    private CobraSyntax(CommandLine root) {
        this.command = root;
    }

    /**
     * Returns the rewritten line, and sets the parser up for it.
     *
     * @throws ParameterException if a command or a flag is unknown, or a flag has no valid value
     */
    static String[] rewrite(CommandLine root, String... words) {
        root.setExpandAtFiles(false)
                .setOverwrittenOptionsAllowed(true)
                .setAllowOptionsAsOptionParameters(true)
                .setAllowSubcommandsAsOptionParameters(true)
                .setEndOfOptionsDelimiter(END_OF_FLAGS)
                .registerConverter(Duration.class, text -> parse(text, GoSyntax::duration));
        CobraSyntax syntax = new CobraSyntax(root);
        syntax.readFlags(syntax.withoutCommands(words));
        return syntax.rewritten().toArray(String[]::new);
    }

    /** The name of the subcommand that the words ask for, which need not exist; empty if they name none. */
    static String firstCommand(CommandLine root, String... words) {
        CobraSyntax syntax = new CobraSyntax(root);
        int at = syntax.firstArgument(List.of(words));
        return at < 0 ? "" : syntax.fullName(words[at]);
    }

    /** Descends to the command that the words name, and returns the other words. */
    private List<String> withoutCommands(String... words) {
        List<String> rest = new ArrayList<>(List.of(words));
        for (int at = firstArgument(rest); at >= 0; at = firstArgument(rest)) {
            String name = fullName(rest.get(at));
            CommandLine next = command.getSubcommands().get(name);
            if (next == null) {
                refuseIfGroup(rest.subList(at, rest.size()));
                break;
            }
            rest.remove(at);
            if (name.equals("help")) {
                helpCommand = true;
            } else {
                commands.add(name);
                command = next;
            }
        }
        return rest;
    }

    /** The arguments of a command that only has subcommands are a mistake, which explains any unknown flag too. */
    private void refuseIfGroup(List<String> words) {
        CommandSpec spec = command.getCommandSpec();
        if (!helpCommand
                && !spec.subcommands().isEmpty()
                && spec.positionalParameters().isEmpty()) {
            String group = commands.stream().map(name -> name + " ").collect(Collectors.joining());
            throw refusal(new ConfigException(
                    "unknown command " + GoText.quote(words.getFirst()) + " for " + GoText.quote(spec.qualifiedName()),
                    Program.ETCDUTL.commandHint(group, words, spec.subcommands().keySet())));
        }
    }

    private ParameterException refusal(ConfigException error) {
        return new ParameterException(command, error.lines(), error);
    }

    private int firstArgument(List<String> words) {
        return CobraFlags.firstArgument(words, name -> {
            OptionSpec known = command.getCommandSpec().optionsMap().get(name);
            return known != null && isBoolean(known);
        });
    }

    private String fullName(String word) {
        List<String> matches = ETCDS_COMMANDS.getOrDefault(command.getCommandName(), List.of()).stream()
                .filter(name -> name.startsWith(word))
                .toList();
        return matches.size() == 1 ? matches.getFirst() : word;
    }

    private void readFlags(List<String> words) {
        if (command.getCommand() instanceof ForeignFlags && words.indexOf("--") != 0) {
            helpFlag = words.contains("-h") || words.contains("--help");
            arguments.addAll(words);
            return;
        }
        CobraFlags line = new CobraFlags(words);
        while (line.next()) {
            OptionSpec option = option(line.name());
            if (isBoolean(option)) {
                readBoolean(option, line);
            } else {
                readValue(option.longestName(), line);
            }
        }
        arguments.addAll(line.arguments());
    }

    private void readValue(String name, CobraFlags line) {
        String value = line.value();
        if (value == null) {
            throw new ParameterException(command, "flag needs an argument: " + name);
        }
        flags.add(name + "=" + value);
    }

    private void readBoolean(OptionSpec option, CobraFlags line) {
        String name = option.longestName();
        String text = line.attached();
        boolean value = text == null || bool(name, text);
        if (option.usageHelp()) {
            helpFlag = value;
        } else {
            flags.add(name + "=" + value);
        }
    }

    private boolean bool(String name, String text) {
        try {
            return text.equalsIgnoreCase("true") || (!text.equalsIgnoreCase("false") && GoSyntax.bool(text));
        } catch (ConfigException e) {
            throw refusal(e.at("invalid argument " + GoText.quote(text) + " for " + name));
        }
    }

    private OptionSpec option(String name) {
        OptionSpec option = command.getCommandSpec().optionsMap().get(name);
        if (option == null) {
            Set<String> known = command.getCommandSpec().optionsMap().keySet();
            throw refusal(new ConfigException("unknown flag: " + name, Program.ETCDUTL.flagHint(name, known)));
        }
        return option;
    }

    private static boolean isBoolean(OptionSpec option) {
        return option.typeInfo().isBoolean();
    }

    private List<String> rewritten() {
        List<String> words = new ArrayList<>(commands);
        if (helpCommand || helpFlag) {
            words.add("--help");
            return words;
        }
        if (!arguments.isEmpty()) {
            refuseIfGroup(arguments);
        }
        words.addAll(flags);
        words.add(END_OF_FLAGS);
        words.addAll(arguments);
        return words;
    }

    private interface Parser<T> {
        T parse(String text) throws ConfigException;
    }

    /** picocli puts the name of the flag before the message. */
    private static <T> T parse(String text, Parser<T> parser) {
        try {
            return parser.parse(text);
        } catch (ConfigException e) {
            throw new TypeConversionException(GoText.quote(text) + ": " + e.hint());
        }
    }

    /** Reads a number of one of etcd's flags, which may have a base prefix and underscores. */
    static final class Signed implements ITypeConverter<Long> {
        @Override
        public Long convert(String text) {
            return parse(text, GoSyntax::signed);
        }
    }

    /** Like {@link Signed}, without a sign. */
    static final class Unsigned implements ITypeConverter<Long> {
        @Override
        public Long convert(String text) {
            return parse(text, GoSyntax::unsigned);
        }
    }
}
