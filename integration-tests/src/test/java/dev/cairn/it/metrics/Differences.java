package dev.cairn.it.metrics;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The permitted differences between the {@code /metrics} of both servers, with reasons. Everything that is not listed
 * here must be equal; an entry that is not needed must be removed.
 */
final class Differences {
    /** Families that the real server has and ours does not have. */
    static final Map<Pattern, String> MISSING = new LinkedHashMap<>();

    /** The same, after etcd has written snapshots. */
    static final Map<Pattern, String> MISSING_WITH_SNAPSHOTS = Map.of(
            Pattern.compile("etcd_debugging_store_(reads|writes)_total"),
            "etcd keeps its members in a store of the v2 API, which is written with snapshots; here is none");

    /** How much more the real server counts for the calls of the test. */
    static final Map<String, Double> COUNTS_MORE =
            // It reads a key in each compaction to get the revision.
            Map.of("etcd_mvcc_range_total", 1.0);

    /** Single series, as {@code name{labels}}, that only one of the servers has. */
    static final Map<Pattern, String> SERIES = new LinkedHashMap<>();

    /** Series that stay at zero in our server although the real server counts. */
    static final Map<String, String> ZERO = new LinkedHashMap<>();

    /** Series that count only slow or failed operations, which may occur in only one of the servers. */
    static final Pattern CHANCE =
            Pattern.compile(".*_(slow_\\w+|failed|failures)_total|etcd_server_leader_changes_seen_total");

    /** Labels whose values are IDs or versions. */
    static final Set<String> OWN_VALUES = Set.of("server_id", "To", "From", "Local", "Remote", "server_go_version");

    static {
        MISSING.put(Pattern.compile("go_.*"), "figures of Go's runtime; cairn_jvm_* has those of this one");
        SERIES.put(
                Pattern.compile("grpc_server_\\w+\\{.*grpc_method=List, grpc_service=grpc\\.health\\.v1\\.Health.*"),
                "the RPC library here has no Health.List yet");
        SERIES.put(
                Pattern.compile("grpc_server_\\w+\\{.*grpc_service=grpc\\.reflection\\.v1\\.ServerReflection.*"),
                "etcd offers no reflection");
        SERIES.put(
                Pattern.compile("etcd_disk_backend_defrag_blocking_.*|.*\\{name=NonBlockingDefrag,.*"),
                "etcd has these from 3.8 on");
        ZERO.put(
                "etcd_debugging_disk_backend_commit_rebalance_duration_seconds",
                "a step of bbolt's commit that LMDB does not have");
        ZERO.put(
                "etcd_debugging_disk_backend_commit_spill_duration_seconds",
                "a step of bbolt's commit that LMDB does not have");
    }

    private Differences() {}

    /** The families of the first server that the second lacks without a reason. */
    static TreeSet<String> missing(Scrape real, Scrape ours, Map<Pattern, String> more) {
        TreeSet<String> names = new TreeSet<>(real.families().keySet());
        names.removeAll(ours.families().keySet());
        names.removeIf(name -> Stream.concat(MISSING.keySet().stream(), more.keySet().stream())
                .anyMatch(pattern -> pattern.matcher(name).matches()));
        return names;
    }

    /** All selected series with their labels; the values of {@link #OWN_VALUES} are omitted. */
    static TreeSet<String> series(Scrape scrape, UnaryOperator<TreeSet<String>> choice) {
        TreeSet<String> all = new TreeSet<>();
        scrape.families()
                .values()
                .forEach(family -> family.samples().forEach(sample -> {
                    Map<String, String> labels = new java.util.TreeMap<>(sample.labels());
                    labels.replaceAll((name, value) -> OWN_VALUES.contains(name) ? "*" : value);
                    all.add(sample.name() + labels);
                }));
        return choice.apply(all);
    }

    /** Whether there is a reason why only one server has a series. */
    static boolean explained(String series) {
        return SERIES.keySet().stream()
                        .anyMatch(pattern -> pattern.matcher(series).matches())
                || MISSING.keySet().stream()
                        .anyMatch(pattern -> pattern.matcher(series.substring(0, series.indexOf('{')))
                                .matches())
                || series.startsWith("cairn_");
    }
}
