package dev.cairn.admin.failures;

import dev.cairn.proto.EtcdError;
import dev.cairn.proto.cairnpb.FailingClient;
import dev.cairn.proto.cairnpb.Tally;
import dev.cairn.proto.etcdserverpb.WatchGrpc;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The methods that fail on one row of the {@code ClientTable}, about {@value #METHODS_MAX} at most. Thread-safe. While
 * none fails, a call that succeeds only finds a map empty.
 */
public final class ClientFailures {
    private static final int METHODS_MAX = 4;
    private static final int REPORTED_MAX = 8;

    /** The key of the run of stuck watchers. It is no method's name, so that healthy watchers do not end the run. */
    private static final String STUCK_WATCHERS = "stuck watchers";

    private final Map<String, FailureRun> runs = new ConcurrentHashMap<>(METHODS_MAX);
    private final int tokenHash;

    /** @param tokenHash is the same for all rows that use one token */
    public ClientFailures(int tokenHash) {
        this.tokenHash = tokenHash;
    }

    public void succeeded(String method) {
        if (!runs.isEmpty()) {
            runs.computeIfPresent(method, (name, run) -> run.afterSuccess());
        }
    }

    public void failed(String method, Status status, long nowNanos) {
        FailureKind kind = FailureKind.of(method, status);
        if (kind != FailureKind.EXPECTED) {
            add(method, FailureRun.of(method, kind, Tallies.describe(status), nowNanos));
        }
    }

    /** A watcher has asked once more for a revision that it was told is compacted. */
    public void watchedAgain(long revision, long nowNanos) {
        Tally error = Tally.newBuilder()
                .setText(EtcdError.COMPACTED.message())
                .setDetail("it asks for revision " + revision + " again and again")
                .build();
        String method = WatchGrpc.getWatchMethod().getFullMethodName();
        add(STUCK_WATCHERS, FailureRun.of(method, FailureKind.PERMANENT, error, nowNanos));
    }

    private void add(String key, FailureRun failure) {
        if (runs.size() < METHODS_MAX || runs.containsKey(key)) {
            // A wrong request after an outage must not inherit the outage's failures.
            runs.merge(key, failure, (run, next) -> run.kind() == next.kind() ? run.plus(next) : next);
        }
    }

    public void expire(long nowNanos) {
        runs.values().removeIf(run -> run.hasExpired(nowNanos));
    }

    public boolean isEmpty() {
        return runs.isEmpty();
    }

    /** Adds up the rows of each client, because a job may open a connection for every call. */
    public static List<FailingClient> report(Map<String, List<ClientFailures>> rowsByClient) {
        List<FailingClient> failing = new ArrayList<>();
        rowsByClient.forEach((client, rows) ->
                sums(rows).stream().filter(FailureRun::isNotable).forEach(sum -> failing.add(describe(client, sum))));
        return failing.stream()
                .sorted(Comparator.comparingLong(client -> -client.getFailures().getCount()))
                .limit(REPORTED_MAX)
                .toList();
    }

    private static Collection<FailureRun> sums(List<ClientFailures> rows) {
        List<FailureRun> ofConnections = new ArrayList<>();
        Map<Map.Entry<Integer, String>, FailureRun> ofTokens = new HashMap<>();
        for (ClientFailures row : rows) {
            for (FailureRun run : row.runs.values()) {
                if (run.kind() == FailureKind.STALE_TOKEN) {
                    ofTokens.merge(Map.entry(row.tokenHash, run.method()), run, FailureRun::plus);
                } else {
                    ofConnections.add(run);
                }
            }
        }
        return Stream.concat(ofConnections.stream(), ofTokens.values().stream())
                .filter(FailureRun::counts)
                .collect(Collectors.toMap(run -> Map.entry(run.method(), run.kind()), run -> run, FailureRun::plus))
                .values();
    }

    private static FailingClient describe(String client, FailureRun sum) {
        return FailingClient.newBuilder()
                .setClient(client)
                .setMethod(sum.method())
                .setFailures(sum.error().toBuilder().setCount(sum.failed()))
                .setCalls(sum.failed() + sum.succeeded())
                .setOfOutage(sum.kind() == FailureKind.OUTAGE)
                .build();
    }
}
