package dev.cairn.config;

import java.util.List;
import java.util.Map;
import java.util.Optional;

/** What a member says when it is ready: its name and version, and where clients and browsers connect. Stateless. */
public final class StartupHint {
    private static final List<String> ALL_ADDRESSES = List.of("0.0.0.0", "::");

    private StartupHint() {}

    /** The line for the log. */
    public static ConfigNotice notice(ServerConfig config) {
        ConfigNotice ready = ConfigNotice.info(
                "Cairn is ready",
                "version",
                Release.ownVersion(),
                "client-urls",
                EtcdUrl.texts(config.advertiseClientUrls()));
        return consoleUrl(config).map(url -> ready.with("console", url)).orElse(ready);
    }

    /**
     * Whether the start has no settings at all. Any other start may have a program that reads its log, also through a
     * terminal, and the text is not JSON.
     */
    public static boolean isWanted(List<String> arguments, Map<String, String> environment) {
        return arguments.isEmpty()
                && environment.keySet().stream().noneMatch(name -> name.startsWith(CommandLine.PREFIX));
    }

    /** The text for the terminal after a first try. */
    public static String of(ServerConfig config) {
        String url = config.advertiseClientUrls().getFirst().text();
        return "\n" + Release.ownVersion() + " is ready. Clients connect to " + url
                + consoleUrl(config)
                        .map(console -> "\nThe console is at " + console)
                        .orElse("")
                + "\nTry: etcdctl put greeting hello";
    }

    /** Empty if no listener serves the console to a browser. */
    private static Optional<String> consoleUrl(ServerConfig config) {
        List<EtcdUrl> http = config.listenClientHttpUrls();
        return (http.isEmpty() ? config.listenClientUrls() : http)
                .stream()
                        .filter(url -> url.port() > 0 && servesConsole(config, url))
                        .map(url -> url.scheme() + "://" + hostFor(config, url) + ":" + url.port() + "/console/")
                        .findFirst();
    }

    private static boolean servesConsole(ServerConfig config, EtcdUrl listener) {
        String host = listener.host();
        boolean hasLoopback = ALL_ADDRESSES.contains(host)
                || host.startsWith("127.")
                || List.of("localhost", "::1").contains(host);
        boolean needsCertificate =
                listener.tls() && !config.value(Options.TRUSTED_CA_FILE).equals("");
        return switch (config.console()) {
            case OFF -> false;
            case LOCAL -> hasLoopback && !needsCertificate && config.enableGrpcGateway();
            case READ, WRITE -> true;
        };
    }

    private static String hostFor(ServerConfig config, EtcdUrl listener) {
        String host = listener.host();
        if (ALL_ADDRESSES.contains(host)) {
            host = config.advertiseClientUrls().stream()
                    .filter(url -> !url.unixSocket() && config.console() != ConsoleMode.LOCAL)
                    .map(EtcdUrl::host)
                    .findFirst()
                    .orElse("localhost");
        }
        return host.contains(":") ? "[" + host + "]" : host;
    }
}
