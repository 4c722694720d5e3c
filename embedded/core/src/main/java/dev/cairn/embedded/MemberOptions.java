package dev.cairn.embedded;

import dev.cairn.config.CommandLine;
import dev.cairn.config.ConfigNotice;
import dev.cairn.config.GoSyntax;
import dev.cairn.config.Outcome;
import dev.cairn.config.ServerConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/** Turns the options of a builder into the configuration of a member. Stateless. */
final class MemberOptions {
    private static final String LOGGING = "members log through the application's SLF4J";
    private static final Map<String, String> REFUSED = Map.of(
            "data-dir", "use dataDirectory()",
            "config-file", "set each option with option()",
            "logger", LOGGING,
            "log-level", LOGGING,
            "log-format", LOGGING,
            "log-outputs", LOGGING,
            "enable-log-rotation", LOGGING,
            "log-rotation-config-json", LOGGING);

    /** With one of these, a member belongs to a cluster outside this JVM. */
    static final Set<String> CLUSTERING = Set.of(
            "listen-peer-urls",
            "initial-advertise-peer-urls",
            "initial-cluster",
            "discovery",
            "discovery-srv",
            "discovery-endpoints");

    private MemberOptions() {}

    static String checkedName(String name) {
        if (name.isEmpty() || name.startsWith("-") || name.contains("=")) {
            throw new IllegalArgumentException("expected the name of a flag without dashes and value: " + name);
        }
        return name;
    }

    static void checkAllowed(Map<String, String> given) {
        for (String name : given.keySet()) {
            if (REFUSED.containsKey(name)) {
                throw new EmbeddedEtcdException("option " + name + " cannot be used: " + REFUSED.get(name));
            }
        }
    }

    /**
     * Whether the URL only stands in where etcd needs one. No name server resolves the domain {@code invalid}, and the
     * URL has no real port, because the ID of a member derives from it and data directories store it.
     */
    static boolean isNominal(String url) {
        return url.matches("https?://[^/]+\\.invalid:\\d+");
    }

    /** @param prefix {@code peer-}, or empty for clients */
    static String scheme(Map<String, String> flags, String prefix) {
        boolean automatic = GoSyntax.isTrue(flags.getOrDefault(prefix + "auto-tls", ""));
        return automatic || !flags.getOrDefault(prefix + "cert-file", "").isEmpty() ? "https://" : "http://";
    }

    /** @param index tells members apart whose names are no host names */
    static String nominalPeerUrl(Map<String, String> flags, int index) {
        String name = flags.getOrDefault("name", "");
        String host = name.matches("[a-z][a-z0-9-]*[a-z0-9]") ? name : "member." + index;
        return scheme(flags, "peer-") + host + ".invalid:2380";
    }

    /** Logs the warnings about the flags. The application's {@code ETCD_*} variables are meant for its clients. */
    static ServerConfig parse(Map<String, String> flags, long heapBytes) {
        List<String> arguments = new ArrayList<>();
        flags.forEach((name, value) -> arguments.add("--" + name + "=" + value));
        Outcome outcome = CommandLine.read(arguments, Map.of());
        if (outcome instanceof Outcome.Exit exit) {
            throw new EmbeddedEtcdException("invalid options: " + exit.reason());
        }
        ServerConfig config = ((Outcome.Start) outcome).config().embedded(heapBytes);
        if (config.advertiseClientUrls().stream().anyMatch(url -> !url.unixSocket() && url.port() == 0)) {
            throw new EmbeddedEtcdException("client URL with port 0; name a port, or leave listen-client-urls out");
        }
        config.notices().stream()
                .filter(notice -> notice.severity() != ConfigNotice.Severity.INFO)
                .forEach(MemberOptions::warn);
        return config;
    }

    private static void warn(ConfigNotice notice) {
        LoggingEventBuilder line = LoggerFactory.getLogger(MemberOptions.class).atWarn();
        for (ConfigNotice.Field field : notice.fields()) {
            line = line.addKeyValue(field.key(), field.value());
        }
        line.log(notice.message());
    }
}
