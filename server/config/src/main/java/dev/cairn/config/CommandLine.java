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
                && (arguments.get(0).equals("gateway") || arguments.get(0).equals("grpc-proxy"))) {
            return new Outcome.Exit(
                    1, "", "Error: this distribution does not include " + arguments.get(0) + "\n", List.of());
        }
        int positional;
        try {
            positional = readFlags();
        } catch (HelpRequested e) {
            return new Outcome.Exit(0, HelpText.flags(), HelpText.usage(), List.of());
        } catch (ConfigException e) {
            return new Outcome.Exit(2, "", e.getMessage() + "\n" + HelpText.usage(), List.of());
        }
        if (positional < arguments.size()) {
            return failed(GoText.quote(arguments.get(positional)) + " is not a valid flag");
        }
        if (values.get(Options.VERSION)) {
            return new Outcome.Exit(0, Release.versionText(), "", List.of());
        }
        try {
            String flag = values.get(Options.CONFIG_FILE);
            String file = flag.isEmpty() ? StrayCharacters.checkedVariable(environment, Options.CONFIG_FILE) : flag;
            return file.isEmpty() ? fromCommandLine() : fromFile(file);
        } catch (ConfigException e) {
            return failed(e.getMessage());
        }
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
            return new Outcome.Exit(
                    e.status, "", e.getMessage() + "\nin the configuration file " + file + "\n", List.of());
        }
        notices.add(ConfigNotice.info(
                "loaded server configuration, other configuration command line flags and environment variables will be ignored if provided",
                "path",
                file));
        forbidBootstrapIfAsked(fromFile);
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
            return new Outcome.Exit(2, "", "panic: unrecognized level: " + GoText.quote(level) + "\n", List.of());
        }
        try {
            Validation.check(given, source, notices);
        } catch (ConfigException e) {
            Outcome.Exit exit = failed(e.getMessage());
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
            TlsProtections.check(given, source);
        } catch (ConfigException e) {
            notices.add(ConfigNotice.fatal("failed to start", "error", e.getMessage()));
            return new Outcome.Exit(1, "", "", notices);
        }
        Validation.addDefaultNotices(given, source, notices);
        ProxyVariables.ofMember(environment, new ServerConfig(given, List.of())).ifPresent(notices::add);
        return new Outcome.Start(new ServerConfig(given, notices));
    }

    private Outcome.Exit failed(String reason) {
        List<ConfigNotice> lines = new ArrayList<>(notices);
        lines.add(running());
        lines.add(
                configFile.isEmpty()
                        ? ConfigNotice.warn("failed to verify flags", "error", reason)
                        : ConfigNotice.warn("failed to verify flags", "error", reason, "path", configFile));
        return new Outcome.Exit(1, "", "", lines);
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
                throw new ConfigException("bad flag syntax: " + argument);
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
                throw new ConfigException("flag provided but not defined: -" + name + FormerFlags.advice(name));
            }
            if (option.kind.standsAlone()) {
                putBoolean(option, value);
                continue;
            }
            if (value == null) {
                if (at == arguments.size()) {
                    throw new ConfigException("flag needs an argument: -" + name);
                }
                value = arguments.get(at++);
            }
            try {
                // As in etcd, an empty list of URLs changes nothing, but counts as given.
                boolean keeps = value.isEmpty() && option.kind == Option.Kind.URLS;
                values.put(option, keeps ? values.get(option) : option.parse(value));
            } catch (ConfigException e) {
                throw new ConfigException(
                        "invalid value " + GoText.quote(value) + " for flag -" + name + ": " + e.getMessage());
            }
        }
        return at;
    }

    private void putBoolean(Option<?> option, @Nullable String value) throws ConfigException {
        String text = value == null ? "true" : value;
        try {
            values.put(option, option.parse(text));
        } catch (ConfigException e) {
            throw new ConfigException(
                    "invalid boolean value " + GoText.quote(text) + " for -" + option.name + ": " + e.getMessage());
        }
    }

    /**
     * Sets the options that the command line leaves out. Returns an exit if the variables cannot be used, otherwise
     * null.
     */
    private @Nullable Outcome readEnvironment() throws ConfigException {
        String error = null;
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
                error = "invalid value " + GoText.quote(text) + " for " + variable + ": " + e.getMessage();
                if (option.section == Option.Section.BACKUPS || option.section == Option.Section.OPERATIONS) {
                    error += "; unlike etcd, Cairn reads this variable, so unset it if it is for another program";
                }
            }
        }
        for (Map.Entry<String, String> entry : unknown.entrySet()) {
            // Nothing tells whether the value is a secret, as that of ETCD_ROOT_PASSWORD is.
            notices.add(ConfigNotice.warn(
                    "unrecognized environment variable",
                    "environment-variable",
                    entry.getKey() + (entry.getValue().isEmpty() ? "=" : "=***")));
        }
        if (error != null) {
            return failed(error);
        }
        new IgnoredSettings(values).checkUnknownVariables(unknown);
        return null;
    }

    /** A value for the log, without a password of its own or in a URL. */
    private static String shown(Option<?> option, String text) {
        return option == Options.DISCOVERY_PASSWORD ? "***" : text.replaceFirst("^(\\w+://)?.*:.*@", "$1***@");
    }
}
