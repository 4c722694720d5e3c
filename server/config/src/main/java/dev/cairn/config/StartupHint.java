package dev.cairn.config;

import java.util.List;
import java.util.Map;

/** The message on the terminal after a first try: where clients connect, and a command to try. Stateless. */
public final class StartupHint {
    private StartupHint() {}

    /**
     * Whether the start has no settings at all. Any other start may have a program that reads its log, also through a
     * terminal, and the hint is not JSON.
     */
    public static boolean isWanted(List<String> arguments, Map<String, String> environment) {
        return arguments.isEmpty()
                && environment.keySet().stream().noneMatch(name -> name.startsWith(CommandLine.PREFIX));
    }

    public static String of(ServerConfig config) {
        String url = config.advertiseClientUrls().get(0).text();
        return "\netcd is ready: clients connect to " + url + "\ntry: etcdctl --endpoints=" + url
                + " put greeting hello";
    }
}
