package dev.cairn.embedded;

import dev.cairn.config.CommandLine;
import dev.cairn.config.GoSyntax;
import dev.cairn.config.Outcome;
import dev.cairn.config.ServerConfig;
import dev.cairn.member.apply.BackendQuota;
import dev.cairn.virtual.MemoryDisk;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.StringJoiner;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * What a builder was given, and the configuration of each member that follows from it. Immutable.
 *
 * @param options by member; each has a name
 * @param dataDirectory null to keep the data in memory
 */
record Settings(List<Map<String, String>> options, @Nullable Path dataDirectory, long seed, Duration timeout) {
    private static final String LOGGING = "members log through the application's SLF4J";
    private static final Map<String, String> REFUSED = Map.of(
            "data-dir",
            "use dataDirectory()",
            "config-file",
            "set each option with option()",
            "auto-repair",
            "only a member in its own process repairs itself",
            "logger",
            LOGGING,
            "log-level",
            LOGGING,
            "log-format",
            LOGGING,
            "log-outputs",
            LOGGING,
            "enable-log-rotation",
            LOGGING,
            "log-rotation-config-json",
            LOGGING);

    /** With one of these, a member belongs to a cluster outside this JVM. */
    private static final Set<String> CLUSTERING = Set.of(
            "listen-peer-urls",
            "initial-advertise-peer-urls",
            "initial-cluster",
            "discovery",
            "discovery-srv",
            "discovery-endpoints");

    /** Stores in memory take at most {@code 1 / HEAP_SHARE} of the heap together. Logs and indexes come on top. */
    private static final int HEAP_SHARE = 10;

    /** Whether the options name the peers. Otherwise they are the members in this JVM. */
    boolean hasOutsidePeers() {
        return options.stream().anyMatch(given -> !Collections.disjoint(given.keySet(), CLUSTERING));
    }

    /** The configuration of a member. Each port is taken only if no option replaces it. */
    ServerConfig config(int member, IntSupplier freePort) {
        Map<String, String> flags = new LinkedHashMap<>(options.get(member));
        check(flags);
        String clients = flags.computeIfAbsent(
                "listen-client-urls", name -> scheme(member, "") + "127.0.0.1:" + freePort.getAsInt());
        flags.putIfAbsent("advertise-client-urls", clients);
        if (!hasOutsidePeers()) {
            flags.put("listen-peer-urls", scheme(member, "peer-") + "127.0.0.1:" + freePort.getAsInt());
            flags.put("initial-advertise-peer-urls", peerUrl(member));
            StringJoiner founders = new StringJoiner(",");
            for (int each = 0; each < options.size(); each++) {
                founders.add(name(each) + "=" + peerUrl(each));
            }
            flags.put("initial-cluster", founders.toString());
            // The seed decides who campaigns first.
            flags.putIfAbsent("initial-election-tick-advance", "false");
        }
        if (dataDirectory == null) {
            flags.put("data-dir", "/" + name(member));
            long share = Runtime.getRuntime().maxMemory() / HEAP_SHARE / options.size();
            flags.putIfAbsent("quota-backend-bytes", Long.toString(Math.min(share, BackendQuota.DEFAULT_BYTES)));
            // The log is on the heap too, and only a snapshot shortens it.
            flags.putIfAbsent("snapshot-count", "100");
        } else {
            flags.put("data-dir", dataDirectory.resolve(name(member)).toString());
        }
        ServerConfig config = parse(flags);
        if (config.advertiseClientUrls().stream().anyMatch(url -> !url.unixSocket() && url.port() == 0)) {
            throw new EmbeddedEtcdException("client URL with port 0; leave listen-client-urls out to get a free port");
        }
        return dataDirectory == null ? config.withDataIn(new MemoryDisk().fileSystem()) : config;
    }

    private void check(Map<String, String> given) {
        for (String name : given.keySet()) {
            if (REFUSED.containsKey(name)) {
                throw new EmbeddedEtcdException("option " + name + " cannot be used: " + REFUSED.get(name));
            }
            if (CLUSTERING.contains(name) && options.size() > 1) {
                throw new EmbeddedEtcdException(
                        "option " + name + " needs members(1): several members form their own cluster");
            }
        }
        if (given.containsKey("wal-dir") && dataDirectory == null) {
            throw new EmbeddedEtcdException("option wal-dir needs dataDirectory()");
        }
        if (options.stream()
                        .filter(other -> Objects.equals(other.get("name"), given.get("name")))
                        .count()
                > 1) {
            throw new EmbeddedEtcdException("several members are named " + given.get("name"));
        }
    }

    private String name(int member) {
        return Objects.requireNonNull(options.get(member).get("name"));
    }

    /**
     * Only {@link LocalNetwork} resolves this URL. It names no real port, because the ID of a member derives from it
     * and data directories store it.
     */
    private String peerUrl(int member) {
        String host = name(member).matches("[a-z][a-z0-9-]*[a-z0-9]") ? name(member) : "member." + member;
        return scheme(member, "peer-") + host + ".invalid:2380";
    }

    private String scheme(int member, String prefix) {
        Map<String, String> given = options.get(member);
        boolean automatic = GoSyntax.isTrue(given.getOrDefault(prefix + "auto-tls", ""));
        return automatic || !given.getOrDefault(prefix + "cert-file", "").isEmpty() ? "https://" : "http://";
    }

    /** The application's {@code ETCD_*} variables are not read: they are meant for its clients. */
    private static ServerConfig parse(Map<String, String> flags) {
        List<String> arguments = new ArrayList<>();
        flags.forEach((name, value) -> arguments.add("--" + name + "=" + value));
        Outcome outcome = CommandLine.read(arguments, Map.of());
        if (outcome instanceof Outcome.Exit exit) {
            String reason = exit.notices().stream()
                    .flatMap(notice -> notice.fields().stream())
                    .filter(field -> field.key().equals("error"))
                    .map(field -> field.value().toString())
                    .findFirst()
                    .or(() -> exit.stderr().lines().findFirst())
                    .orElse("they do not start a server");
            throw new EmbeddedEtcdException("invalid options: " + reason);
        }
        return ((Outcome.Start) outcome).config();
    }
}
