package dev.cairn.embedded;

import dev.cairn.config.ServerConfig;
import dev.cairn.member.apply.BackendQuota;
import dev.cairn.virtual.MemoryDisk;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.StringJoiner;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * What a builder was given, and the configuration of each member that follows from it. Immutable.
 *
 * @param options by member; each has a name
 * @param dataDirectory null to keep the data in memory
 */
record BuilderSettings(
        List<Map<String, String>> options,
        @Nullable Path dataDirectory,
        long seed,
        @Nullable Duration givenTimeout) {
    private static final Duration TIMEOUT_DEFAULT = Duration.ofSeconds(30);

    /** Stores in memory take at most {@code 1 / HEAP_SHARE} of the heap together. Logs and indexes come on top. */
    private static final int HEAP_SHARE = 10;

    Duration timeout() {
        return givenTimeout == null ? TIMEOUT_DEFAULT : givenTimeout;
    }

    /** The memory budget of each member. Together they have half of the heap. */
    long heapBytes() {
        return Runtime.getRuntime().maxMemory() / 2 / options.size();
    }

    /** Whether the options name the peers. Otherwise they are the members in this JVM. */
    boolean hasOutsidePeers() {
        return options.stream().anyMatch(given -> !Collections.disjoint(given.keySet(), MemberOptions.CLUSTERING));
    }

    /** The configuration of a member. Each port is taken only if no option replaces it. */
    ServerConfig config(int member, IntSupplier freePort) {
        Map<String, String> flags = new LinkedHashMap<>(options.get(member));
        check(flags);
        String clients = flags.computeIfAbsent(
                "listen-client-urls", name -> MemberOptions.scheme(flags, "") + "127.0.0.1:" + freePort.getAsInt());
        flags.putIfAbsent("advertise-client-urls", clients);
        if (!hasOutsidePeers()) {
            flags.put("listen-peer-urls", MemberOptions.scheme(flags, "peer-") + "127.0.0.1:" + freePort.getAsInt());
            flags.put("initial-advertise-peer-urls", peerUrl(member));
            StringJoiner initialMembers = new StringJoiner(",");
            for (int each = 0; each < options.size(); each++) {
                initialMembers.add(name(each) + "=" + peerUrl(each));
            }
            flags.put("initial-cluster", initialMembers.toString());
            // The seed decides who campaigns first.
            flags.putIfAbsent("initial-election-tick-advance", "false");
        }
        if (dataDirectory == null) {
            flags.put("data-dir", "/" + name(member));
            long share = Runtime.getRuntime().maxMemory() / HEAP_SHARE / options.size();
            flags.putIfAbsent("quota-backend-bytes", Long.toString(Math.min(share, BackendQuota.DEFAULT_BYTES)));
            // The log is on the heap too, and only a snapshot shortens it.
            flags.putIfAbsent("snapshot-count", "100");
            flags.putIfAbsent("max-wals", "1");
        } else {
            flags.put("data-dir", dataDirectory.resolve(name(member)).toString());
        }
        ServerConfig config = MemberOptions.parse(flags, heapBytes());
        return dataDirectory == null ? config.withDataIn(new MemoryDisk().fileSystem()) : config;
    }

    private void check(Map<String, String> given) {
        MemberOptions.checkAllowed(given);
        if (given.containsKey("auto-repair")) {
            throw new EmbeddedEtcdException("option auto-repair cannot be used: only an EtcdNode repairs itself");
        }
        for (String name : given.keySet()) {
            if (MemberOptions.CLUSTERING.contains(name) && options.size() > 1) {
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

    /** Only {@link LocalNetwork} resolves this URL. */
    private String peerUrl(int member) {
        return MemberOptions.nominalPeerUrl(options.get(member), member);
    }
}
