package dev.cairn.dns;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * The settings of {@code resolv.conf}, with the defaults that they have in etcd. Immutable.
 *
 * @param servers the name servers; never empty
 * @param search the domains that complete a name, each with a trailing dot
 * @param ndots a name with at least this many dots is tried as it is before it is completed
 * @param timeout how long one query waits for one server
 * @param attempts how often each server is asked
 * @param rotate whether the servers take turns at being asked first
 * @param tcpOnly whether queries do without UDP
 */
record ResolverSettings(
        List<InetSocketAddress> servers,
        List<String> search,
        int ndots,
        Duration timeout,
        int attempts,
        boolean rotate,
        boolean tcpOnly) {
    private static final List<String> DEFAULT_SERVERS = List.of("127.0.0.1", "::1");

    /** These are the spellings of Linux, FreeBSD and OpenBSD. */
    private static final List<String> TCP_OPTIONS = List.of("use-vc", "usevc", "tcp");

    private static final int SERVERS_MAX = 3;

    /** Reads the machine's file at each call, because it may change while the process runs. */
    static ResolverSettings read() {
        String text;
        try {
            text = Files.readString(Path.of("/etc/resolv.conf"), StandardCharsets.ISO_8859_1);
        } catch (IOException e) {
            text = "";
        }
        return parse(text, MachineName.ofKernel().orElse(""));
    }

    /** @param machine the name of this machine, whose domain is the search list if the text has none */
    static ResolverSettings parse(String text, String machine) {
        List<String> servers = new ArrayList<>();
        List<String> options = new ArrayList<>();
        List<String> search = machine.contains(".") ? List.of(machine.substring(machine.indexOf('.') + 1)) : List.of();
        for (String line : text.lines().toList()) {
            List<String> words = List.of(line.replaceFirst("[#;].*", "").strip().split("\\s+", -1));
            List<String> values = words.subList(1, words.size());
            switch (words.getFirst()) {
                case "nameserver" ->
                    values.stream().limit(1).filter(Names::isAddress).forEach(servers::add);
                case "search", "domain" -> search = values;
                case "options" -> options.addAll(values);
                default -> {
                    // Other lines do not affect queries.
                }
            }
        }
        return new ResolverSettings(
                (servers.isEmpty() ? DEFAULT_SERVERS : servers)
                        .stream()
                                .limit(SERVERS_MAX)
                                .map(server -> new InetSocketAddress(server, 53))
                                .toList(),
                search.stream()
                        .map(ResolverSettings::absolute)
                        .filter(domain -> !domain.equals("."))
                        .toList(),
                number(options, "ndots:", 1),
                Duration.ofSeconds(Math.max(1, number(options, "timeout:", 5))),
                Math.max(1, number(options, "attempts:", 2)),
                options.contains("rotate"),
                options.stream().anyMatch(TCP_OPTIONS::contains));
    }

    private static int number(List<String> options, String prefix, int standard) {
        return options.stream()
                .filter(option -> option.matches(prefix + "[0-9]{1,4}"))
                .map(option -> Integer.parseInt(option.substring(prefix.length())))
                .reduce(standard, (earlier, later) -> later);
    }

    private static String absolute(String name) {
        return name.endsWith(".") ? name : name + ".";
    }

    /** The name in each domain of the search list; none if it has a trailing dot. */
    List<String> completions(String name) {
        return name.endsWith(".")
                ? List.of()
                : search.stream().map(domain -> name + "." + domain).toList();
    }

    /** All absolute names that the name may stand for, in the order in which they are tried. */
    List<String> candidates(String name) {
        List<String> candidates = new ArrayList<>(completions(name));
        long dots = name.chars().filter(character -> character == '.').count();
        candidates.add(dots >= ndots ? 0 : candidates.size(), absolute(name));
        return candidates;
    }
}
