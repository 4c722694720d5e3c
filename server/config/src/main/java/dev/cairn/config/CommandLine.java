package dev.cairn.config;

import dev.cairn.gotext.GoText;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Turns arguments and environment into an {@link Outcome}. Confined to one call. Prints, logs and changes nothing.
 *
 * <p>Grammar: {@code -x} and {@code --x} are the same; a value follows after an equals sign or as the next argument,
 * for booleans only after an equals sign; {@code --} ends the flags; a repeated flag replaces its earlier value. Syntax
 * errors give exit status 2, errors found later give status 1.
 *
 * <p>Sources: if a configuration file is given, only the file counts, but see {@link IgnoredSettings}. Otherwise flags
 * count, and environment variables for flags that are not given. Setting both a flag and its variable is refused,
 * because one of them would be silently ignored.
 */
public final class CommandLine {
    static final String PREFIX = "ETCD_";

    private final List<String> arguments;
    private final Map<String, String> environment;
    private final List<ConfigNotice> notices = new ArrayList<>();
    private final Values values = new Values();

    /** The path of the configuration file, for error messages; empty if none is used. */
    private String configFile = "";

    private CommandLine(List<String> arguments, Map<String, String> environment) {
        this.arguments = List.copyOf(arguments);
        this.environment = environment;
    }

    public static Outcome read(List<String> arguments, Map<String, String> environment) {
        return new CommandLine(arguments, environment).read();
    }

    private Outcome read() {
        if (!arguments.isEmpty()
                && (arguments.getFirst().equals("gateway")
                        || arguments.getFirst().equals("grpc-proxy"))) {
            return printed(1, new ConfigException("this distribution does not include " + arguments.getFirst()), "");
        }
        int positional;
        try {
            positional = readFlags();
        } catch (HelpRequested e) {
            return new Outcome.Exit(0, HelpText.flags(), HelpText.usage(), List.of());
        } catch (ConfigException e) {
            return printed(2, e, "Run 'etcd --help' for all flags.\n");
        }
        if (positional < arguments.size()) {
            return failed(new ConfigException(
                    GoText.quote(arguments.get(positional)) + " is not a valid flag", argumentHint(positional)));
        }
        if (values.get(Options.VERSION)) {
            return new Outcome.Exit(0, Release.versionText(), "", List.of());
        }
        try {
            String flag = values.get(Options.CONFIG_FILE);
            String file = flag.isEmpty() ? StrayCharacters.checkedVariable(environment, Options.CONFIG_FILE) : flag;
            return file.isEmpty() ? fromCommandLine() : fromFile(file);
        } catch (ConfigException e) {
            return failed(e);
        }
    }

    /** The server takes no arguments but flags. */
    private String argumentHint(int at) {
        String word = arguments.get(at);
        if (at > 0 && arguments.get(at - 1).matches("--?[a-z0-9-]+") && word.matches("(?i)true|false")) {
            return "a boolean flag takes its value after an equals sign: " + arguments.get(at - 1) + "=" + word;
        }
        if (word.equals("help") || Program.ETCD.flags().contains("--" + word.split("=", -1)[0])) {
            return "did you mean --" + word + "?";
        }
        return Program.ETCD.commandHint("", arguments.subList(at, arguments.size()), Program.ETCD.commands());
    }

    private Outcome fromCommandLine() throws ConfigException {
        Outcome refused = readEnvironment();
        return refused != null ? refused : build(values, Validation.Source.COMMAND_LINE);
    }

    private Outcome fromFile(String file) throws ConfigException {
        configFile = file;
        Values fromFile = new Values();
        try {
            FileReader.read(file, fromFile, notices);
            new IgnoredSettings(fromFile).checkBeside(values, environment);
        } catch (FileReader.BadUrl e) {
            return printed(e.status, e.error, "in the configuration file " + file + "\n");
        }
        notices.add(ConfigNotice.info(
                "loaded server configuration, other configuration command line flags and environment variables will be ignored if provided",
                "path",
                file));
        forbidBootstrapIfAsked(fromFile);
        fromFile.put(Options.CONFIG_FILE, file);
        return build(fromFile, Validation.Source.FILE);
    }

    /**
     * A service manager records in a variable that the cluster exists. That must hold with a file too, or members that
     * start without their volumes would bootstrap an empty cluster. It has no effect on a member that has data.
     */
    private void forbidBootstrapIfAsked(Values fromFile) throws ConfigException {
        Option<String> state = Options.INITIAL_CLUSTER_STATE;
        String variable = StrayCharacters.checkedVariable(environment, state);
        if (!fromFile.isChanged(state) && (values.isChanged(state) || variable.equals("existing"))) {
            fromFile.put(state, "existing");
            notices.add(
                    ConfigNotice.info("a flag or a variable sets initial-cluster-state to existing, which overrides the"
                            + " configuration file; this member bootstraps no cluster"));
        }
    }

    private Outcome build(Values given, Validation.Source source) {
        String level = given.get(Options.LOG_LEVEL);
        if (!LogSettings.isLevel(level)) {
            String hint = "--log-level is debug, info, warn, error, panic or fatal";
            return printed(2, new ConfigException("panic: unrecognized level: " + GoText.quote(level), hint), "");
        }
        try {
            Validation.check(given, source, notices);
        } catch (ConfigException e) {
            Outcome.Exit exit = failed(e);
            if (!Validation.ADVERTISE_MISSING.equals(e.getMessage())) {
                return exit;
            }
            List<ConfigNotice> more = new ArrayList<>(exit.notices());
            more.add(ConfigNotice.warn("advertise client URLs are not set", "error", e.getMessage()));
            return new Outcome.Exit(exit.status(), exit.stdout(), exit.stderr(), more);
        }
        notices.add(running());
        try {
            Validation.checkAtStart(given);
            TlsProtections.check(given, source, notices);
        } catch (ConfigException e) {
            notices.add(ConfigNotice.refusal("failed to start", e));
            return new Outcome.Exit(1, "", "", notices);
        }
        Validation.addDefaultNotices(given, source, notices);
        ProxyVariables.ofMember(environment, new ServerConfig(given, List.of())).ifPresent(notices::add);
        return new Outcome.Start(new ServerConfig(given, notices));
    }

    private Outcome.Exit failed(ConfigException error) {
        List<ConfigNotice> lines = new ArrayList<>(notices);
        lines.add(running());
        lines.add(refusal(error));
        return new Outcome.Exit(1, "", "", lines);
    }

    /** For the errors that etcd prints as plain text. The runbooks look for a fatal line, so the log gets one too. */
    private Outcome.Exit printed(int status, ConfigException error, String after) {
        return new Outcome.Exit(status, "", error.lines() + "\n" + after, List.of(refusal(error)));
    }

    private ConfigNotice refusal(ConfigException error) {
        ConfigNotice line = ConfigNotice.refusal("failed to verify flags", error);
        return configFile.isEmpty() ? line : line.with("path", configFile);
    }

    private ConfigNotice running() {
        List<String> args = new ArrayList<>(arguments.size() + 1);
        args.add("etcd");
        Option<?> awaitsValue = null;
        for (String argument : arguments) {
            int equals = argument.indexOf('=');
            String flag = equals < 0 ? argument : argument.substring(0, equals);
            Option<?> option = flag.startsWith("-") ? Options.byName(flag.replaceFirst("^--?", "")) : null;
            if (awaitsValue != null) {
                args.add(shown(awaitsValue, argument));
                awaitsValue = null;
            } else if (option != null && equals >= 0) {
                args.add(flag + "=" + shown(option, argument.substring(equals + 1)));
            } else {
                args.add(argument);
                awaitsValue = option == null || option.kind.standsAlone() ? null : option;
            }
        }
        return ConfigNotice.info(ConfigNotice.RUNNING, "args", args);
    }

    /** Not an error: the usage text was requested. */
    private static final class HelpRequested extends Exception {
        private static final long serialVersionUID = 1L;

        HelpRequested() {
            super(null, null, false, false);
        }
    }

    /** Reads flags up to the first positional argument and returns its position. */
    private int readFlags() throws ConfigException, HelpRequested {
        int at = 0;
        while (at < arguments.size()) {
            String argument = arguments.get(at);
            if (argument.length() < 2 || argument.charAt(0) != '-') {
                return at;
            }
            if (argument.equals("--")) {
                return at + 1;
            }
            String body = argument.substring(argument.startsWith("--") ? 2 : 1);
            if (body.startsWith("-") || body.startsWith("=")) {
                throw new ConfigException("bad flag syntax: " + argument, "expected --NAME or --NAME=VALUE");
            }
            at++;
            int equals = body.indexOf('=');
            String name = equals < 0 ? body : body.substring(0, equals);
            String value = equals < 0 ? null : body.substring(equals + 1);
            Option<?> option = Options.byName(name);
            if (option == null) {
                if (name.equals("help") || name.equals("h")) {
                    throw new HelpRequested();
                }
                throw new ConfigException(
                        "flag provided but not defined: -" + name,
                        FormerFlags.hint(name)
                                .orElseGet(() -> Program.ETCD.flagHint("--" + name, Program.ETCD.flags())));
            }
            if (option.kind.standsAlone()) {
                putBoolean(option, value);
                continue;
            }
            if (value == null) {
                if (at == arguments.size()) {
                    throw new ConfigException("flag needs an argument: -" + name, option.help);
                }
                value = arguments.get(at++);
            }
            try {
                // As in etcd, an empty list of URLs changes nothing, but counts as given.
                boolean keeps = value.isEmpty() && option.kind == Option.Kind.URLS;
                values.put(option, keeps ? values.get(option) : option.parse(value));
            } catch (ConfigException e) {
                throw e.at("invalid value " + GoText.quote(value) + " for flag -" + name);
            }
        }
        return at;
    }

    private void putBoolean(Option<?> option, @Nullable String value) throws ConfigException {
        String text = value == null ? "true" : value;
        try {
            values.put(option, option.parse(text));
        } catch (ConfigException e) {
            throw e.at("invalid boolean value " + GoText.quote(text) + " for -" + option.name);
        }
    }

    /**
     * Sets the options that the command line leaves out. Returns an exit if the variables cannot be used, otherwise
     * null.
     */
    private @Nullable Outcome readEnvironment() throws ConfigException {
        ConfigException error = null;
        Map<String, String> unknown = new TreeMap<>();
        for (Map.Entry<String, String> entry : environment.entrySet()) {
            if (entry.getKey().startsWith(PREFIX)) {
                unknown.put(entry.getKey(), entry.getValue());
            }
        }
        // These two are read elsewhere: the first by the launcher, the second before this method.
        unknown.remove("ETCD_UNSUPPORTED_ARCH");
        unknown.remove(Options.CONFIG_FILE.environmentName());
        String version = unknown.remove(Options.VERSION.environmentName());
        if (version != null) {
            notices.add(ConfigNotice.warn(
                    "cannot set special environment variable",
                    "key",
                    Options.VERSION.environmentName(),
                    "value",
                    version));
        }
        Map<String, Option<?>> options = new TreeMap<>();
        for (Option<?> option : Options.all()) {
            if (unknown.containsKey(option.environmentName())) {
                options.put(option.name, option);
            }
        }
        for (Option<?> option : options.values()) {
            String variable = option.environmentName();
            String text = StrayCharacters.checkedVariable(environment, option);
            if (text.isEmpty()) {
                continue;
            }
            unknown.remove(variable);
            if (values.isGiven(option)) {
                List<ConfigNotice> lines = List.of(ConfigNotice.fatal(
                        "conflicting environment variable is shadowed by corresponding command-line flag (either unset environment variable or disable flag))",
                        "environment-variable",
                        variable));
                return new Outcome.Exit(1, "", "", lines);
            }
            try {
                values.put(option, option.parse(text));
                notices.add(ConfigNotice.info(
                        "recognized and used environment variable",
                        "variable-name",
                        variable,
                        "variable-value",
                        shown(option, text)));
                if (text.contains(" #")) {
                    notices.add(ConfigNotice.warn(
                            "environment variable may hold a comment; put comments on separate lines",
                            "variable-name",
                            variable));
                }
            } catch (ConfigException e) {
                error = e.at("invalid value " + GoText.quote(text) + " for " + variable);
                if (option.section == Option.Section.BACKUPS || option.section == Option.Section.OPERATIONS) {
                    error = new ConfigException(
                            error.getMessage()
                                    + "; unlike etcd, Cairn reads this variable, so unset it if it is for another program",
                            e.hint());
                }
            }
        }
        unknown.forEach((name, value) -> notices.add(unrecognized(name, value)));
        if (error != null) {
            return failed(error);
        }
        new IgnoredSettings(values).checkUnknownVariables(unknown);
        return null;
    }

    private static ConfigNotice unrecognized(String name, String value) {
        // Nothing tells whether the value is a secret, as that of ETCD_ROOT_PASSWORD is.
        ConfigNotice line = ConfigNotice.warn(
                "unrecognized environment variable", "environment-variable", name + (value.isEmpty() ? "=" : "=***"));
        return MeantOption.ofVariable(name)
                .map(Option::environmentName)
                .filter(meant -> !meant.equals(name))
                .map(meant -> line.with("hint", "did you mean " + meant + "?"))
                .orElse(line);
    }

    /** A value for the log, without a password of its own or in a URL. */
    private static String shown(Option<?> option, String text) {
        return option == Options.DISCOVERY_PASSWORD ? "***" : text.replaceFirst("^(\\w+://)?.*:.*@", "$1***@");
    }
}
