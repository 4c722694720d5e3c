package dev.cairn.config;

import dev.cairn.config.Option.Kind;
import dev.cairn.config.Option.Section;

/** Renders the usage text and the list of flags from the option table. Pure functions. */
final class HelpText {
    private HelpText() {}

    /** Printed to standard error for {@code --help} and after every command-line error. */
    static String usage() {
        return """
                Usage:

                  etcd [flags]
                    Start an etcd server.

                  etcd --version
                    Show the version of etcd.

                  etcd -h | --help
                    Show the help information about etcd.

                  etcd --config-file
                    Path to the server configuration file. If it is given, all other flags and ETCD_*
                    variables are ignored, but a protection that only they ask for stops the start.
                    Durations in the file are in nanoseconds (600000000000 for 10m), but heartbeat-interval
                    and election-timeout are in milliseconds.

                """;
    }

    /** Printed to standard output for {@code --help}. */
    static String flags() {
        StringBuilder text = new StringBuilder(16 * 1024);
        for (Section section : Section.values()) {
            if (section == Section.UNLISTED) {
                continue;
            }
            text.append('\n').append(section.heading).append('\n');
            for (Option<?> option : Options.all()) {
                if (option.section == section) {
                    append(text, option);
                }
            }
        }
        text.append("\nUnsafe features may break the guarantees of the consensus protocol.\n");
        return text.toString();
    }

    private static void append(StringBuilder text, Option<?> option) {
        text.append("  --")
                .append(option.name)
                .append(" '")
                .append(option.defaultText)
                .append("'\n");
        text.append("    ").append(option.help).append('\n');
        if (option.kind == Kind.GATES) {
            for (FeatureGate.Stage stage : FeatureGate.Stage.values()) {
                appendGate(text, stage.all(), stage, false);
            }
            for (FeatureGate gate : FeatureGate.values()) {
                appendGate(text, gate.gateName(), gate.stage(), gate.onByDefault());
                text.append("      ").append(gate.help()).append('\n');
            }
        }
        if (!option.hasEffect()) {
            text.append("    (No effect: ").append(option.reason).append(".)\n");
        }
    }

    private static void appendGate(StringBuilder text, String name, FeatureGate.Stage stage, boolean onByDefault) {
        text.append("    ")
                .append(name)
                .append("=true|false (")
                .append(stage.name())
                .append(" - default=")
                .append(onByDefault)
                .append(")\n");
    }
}
