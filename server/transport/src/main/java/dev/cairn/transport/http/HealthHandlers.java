package dev.cairn.transport.http;

import dev.cairn.json.JsonWriter;
import dev.cairn.transport.http.HealthSource.Alarm;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The pages {@code /health}, {@code /livez} and {@code /readyz}, with etcd's texts. Thread-safe.
 *
 * <ul>
 *   <li>{@code /health} requires no alarm, a leader, and a successful read, checked in this order.
 *       {@code serializable=true} skips the leader and reads locally; {@code exclude=<alarm>} ignores an alarm.
 *   <li>{@code /livez}: {@code serializable_read}.
 *   <li>{@code /readyz}: {@code data_corruption}, {@code serializable_read}, {@code linearizable_read},
 *       {@code non_learner}. A NOSPACE alarm does not make a member unready, because it still serves reads.
 * </ul>
 *
 * <p>A replica passes {@code non_learner}. Its lag must be bounded: for {@code /health} wherever that needs a leader,
 * and for the additional check {@code replica_lag} of {@code /readyz}.
 *
 * <p>With {@code --audit-log}, {@code /readyz} also has the check {@code audit}.
 *
 * <p>Each check of the last two pages also has its own page below them. On the pages with several checks,
 * {@code exclude=<check>} skips one and {@code verbose} lists them all.
 */
public final class HealthHandlers {
    private static final Logger LOG = LoggerFactory.getLogger(HealthHandlers.class);

    /** The same as the time limit of a client request: 5 seconds plus two election timeouts. */
    private static final Duration READ_LIMIT = Duration.ofSeconds(7);

    private static final int EXCLUDED_MAX = 100;

    private final HealthSource source;
    private final HealthCounter counter;
    private final Duration readLimit;

    /** Receives every result, for the metrics. */
    public interface HealthCounter {
        /** Records a result of {@code /health}. */
        void health(boolean healthy);

        /**
         * Records the result of one check.
         *
         * @param page livez or readyz
         */
        void check(String page, String name, boolean passed);
    }

    public HealthHandlers(HealthSource source, HealthCounter counter) {
        this(source, counter, READ_LIMIT);
    }

    HealthHandlers(HealthSource source, HealthCounter counter, Duration readLimit) {
        this.source = source;
        this.counter = counter;
        this.readLimit = readLimit;
    }

    /** Adds the pages. */
    public void addTo(Router router) {
        router.get("/health", this::health);
        addChecks(router, "livez", List.of("serializable_read"));
        List<String> ready =
                new ArrayList<>(List.of("data_corruption", "serializable_read", "linearizable_read", "non_learner"));
        if (source.isReplica()) {
            ready.add("replica_lag");
        }
        if (source.needsAudit()) {
            ready.add("audit");
        }
        addChecks(router, "readyz", ready);
    }

    private void addChecks(Router router, String page, List<String> checks) {
        router.get("/" + page, request -> {
            List<String> excluded = request.parameters().getOrDefault("exclude", List.of());
            return checks(page, checks, excluded, request);
        });
        for (String check : checks) {
            router.get("/" + page + "/" + check, request -> checks(page, List.of(check), List.of(), request));
        }
    }

    private CompletionStage<HttpResponse> health(HttpRequest request) {
        Map<String, List<String>> parameters = request.parameters();
        List<String> excluded = parameters.getOrDefault("exclude", List.of());
        boolean serializable = parameters.getOrDefault("serializable", List.of()).stream()
                .findFirst()
                .orElse("")
                .equals("true");
        for (Alarm alarm : Alarm.values()) {
            if (source.alarms().contains(alarm) && !excluded.contains(alarm.name())) {
                return CompletableFuture.completedFuture(health("ALARM " + alarm.name()));
            }
        }
        if (!serializable && !source.hasLeader()) {
            return CompletableFuture.completedFuture(health("RAFT NO LEADER"));
        }
        if (!serializable && source.excessiveLag().isPresent()) {
            return CompletableFuture.completedFuture(health("REPLICA LAG"));
        }
        return read(!serializable).thenApply(error -> health(error.isEmpty() ? "" : "RANGE ERROR:" + error));
    }

    /** An empty reason means healthy. */
    private HttpResponse health(String reason) {
        boolean healthy = reason.isEmpty();
        counter.health(healthy);
        JsonWriter json = new JsonWriter().beginObject();
        json.field("health", Boolean.toString(healthy)).field("reason", reason).endObject();
        if (healthy) {
            return HttpResponse.text(200, json.toString());
        }
        LOG.atWarn()
                .setMessage("serving /health false")
                .addKeyValue("reason", reason)
                .log();
        return HttpResponse.plain(503, json + "\n");
    }

    private CompletionStage<HttpResponse> checks(
            String page, List<String> checks, List<String> excluded, HttpRequest request) {
        boolean verbose = request.parameters().containsKey("verbose");
        List<String> skipped = excluded.subList(0, Math.min(excluded.size(), EXCLUDED_MAX));
        List<String> chosen =
                checks.stream().filter(check -> !skipped.contains(check)).toList();
        CompletionStage<String> unread = CompletableFuture.completedFuture("");
        CompletionStage<String> serializable = chosen.contains("serializable_read") ? read(false) : unread;
        CompletionStage<String> linearizable = chosen.contains("linearizable_read") ? read(true) : unread;
        // The state is examined after the reads. Before, a member that starts may not have applied the entry that makes
        // it a learner, or that raises an alarm.
        return serializable.thenCombine(linearizable, (serializableError, linearizableError) -> {
            Map<String, String> errors = new LinkedHashMap<>();
            chosen.forEach(check -> errors.put(check, error(check, serializableError, linearizableError)));
            return report(page, errors, verbose);
        });
    }

    private HttpResponse report(String page, Map<String, String> errors, boolean verbose) {
        StringBuilder lines = new StringBuilder();
        List<String> failed = new ArrayList<>();
        errors.forEach((check, error) -> {
            counter.check(page, check, error.isEmpty());
            if (error.isEmpty()) {
                lines.append("[+]").append(check).append(" ok\n");
            } else {
                lines.append("[-]")
                        .append(check)
                        .append(" failed: ")
                        .append(error)
                        .append('\n');
                failed.add(check);
            }
        });
        if (!failed.isEmpty()) {
            LOG.atError()
                    .setMessage("Health check error")
                    .addKeyValue("path", "/" + page)
                    .addKeyValue("reason", lines.toString())
                    .addKeyValue("status-code", 503)
                    .log();
            return HttpResponse.plain(503, lines + "\n");
        }
        return HttpResponse.plain(200, (verbose ? lines : "") + "ok\n");
    }

    /** The text of the error, which is empty if the check passes. */
    private String error(String check, String serializableError, String linearizableError) {
        return switch (check) {
            case "serializable_read" -> serializableError;
            case "linearizable_read" -> linearizableError;
            case "data_corruption" -> source.alarms().contains(Alarm.CORRUPT) ? "alarm activated: CORRUPT" : "";
            case "non_learner" -> source.isLearner() && !source.isReplica() ? "not supported for learner" : "";
            case "replica_lag" ->
                source.excessiveLag()
                        .map(lag -> "up to " + lag.toMillis() + "ms behind the leader")
                        .orElse("");
            case "audit" -> source.isAuditBlocked() ? "cannot be written" : "";
            default -> throw new IllegalArgumentException("unknown check " + check);
        };
    }

    private CompletionStage<String> read(boolean linearizable) {
        return source.read(linearizable)
                .toCompletableFuture()
                .thenApply(value -> "")
                .orTimeout(readLimit.toMillis(), TimeUnit.MILLISECONDS)
                .exceptionally(HealthHandlers::text);
    }

    private static String text(Throwable failure) {
        Throwable cause = failure;
        while (cause instanceof CompletionException && cause.getCause() != null) {
            cause = cause.getCause();
        }
        if (cause instanceof TimeoutException) {
            return "context deadline exceeded";
        }
        // The description alone, without the status code that gRPC adds to the exception's message.
        String message = cause instanceof StatusRuntimeException refused
                ? refused.getStatus().getDescription()
                : cause.getMessage();
        return message == null ? cause.getClass().getSimpleName() : message;
    }

    /** Returns the set of alarms for two flags. */
    public static Set<Alarm> alarms(boolean noSpace, boolean corrupt) {
        if (noSpace && corrupt) {
            return Set.of(Alarm.NOSPACE, Alarm.CORRUPT);
        }
        return noSpace ? Set.of(Alarm.NOSPACE) : corrupt ? Set.of(Alarm.CORRUPT) : Set.of();
    }
}
