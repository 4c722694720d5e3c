package dev.cairn.config;

import dev.cairn.config.Option.Kind;
import dev.cairn.config.Option.Section;

/** Renders the usage text and the list of flags from the option table. Pure functions. */
final class HelpText {
    private HelpText() {}

    /** Printed to standard error for {@code --help}. */
    static String usage() {
        return """
                Usage:

                  etcd [flags]
                    Start Cairn, a server for etcd's clients and clusters.

                  etcd --version
                    Show the version of Cairn, and the version of etcd that it implements.

                  etcd -h | --help
                    Show this help.

                  etcd --config-file
                    Path to the server configuration file. If it is given, all other flags and ETCD_*
                    variables are ignored, but a protection that only they ask for stops the start.
                    Durations in the file are in nanoseconds (600000000000 for 10m), but heartbeat-interval
                    and election-timeout are in milliseconds.

                  etcd gateway start
                    Start a TCP proxy for a cluster.

                  etcd grpc-proxy start
                    Start a gRPC proxy for a cluster.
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
        return text.append(footer()).toString();
    }

    /** It comes last, because the end of so long a text is what stays on the screen. */
    private static String footer() {
        return """

                This is %s, which implements etcd %s.
                Each flag is also a variable, such as ETCD_DATA_DIR. CAIRN_JAVA_OPTS holds options for the JVM.
                etcdctl reads and writes keys. 'etcdutl doctor' says what is wrong with a cluster.
                %s
                """.formatted(Release.ownVersion(), Release.ETCD_VERSION, Manual.sentence());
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
