package dev.cairn.etcdutl;

import com.google.protobuf.ByteString;
import dev.cairn.admin.diagnosis.Doctor;
import dev.cairn.admin.diagnosis.FindingKind;
import dev.cairn.admin.diagnosis.Texts;
import dev.cairn.admin.diagnosis.Views;
import dev.cairn.config.ConfigException;
import dev.cairn.crypto.tls.TlsFailure;
import dev.cairn.proto.cairnpb.AdminGrpc;
import dev.cairn.proto.cairnpb.Diagnosis;
import dev.cairn.proto.cairnpb.Finding;
import dev.cairn.proto.cairnpb.Finding.Severity;
import dev.cairn.proto.cairnpb.MemberOverview.State;
import dev.cairn.proto.cairnpb.NoArguments;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.MaintenanceGrpc;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.StatusRequest;
import dev.cairn.proto.etcdserverpb.StatusResponse;
import dev.cairn.threads.ThreadPools;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Gets a diagnosis from a cluster that may be in any state. Confined to the main thread.
 *
 * <p>All endpoints are asked at once, because any may be frozen, and without a login, because that needs a quorum.
 */
final class DiagnosisQuery {
    /** A member takes a little over two seconds to give up on a silent peer. */
    private static final Duration STRAGGLER_WAIT = Duration.ofSeconds(3);

    private static final Duration OVERLOAD_LIMIT = Duration.ofSeconds(45);
    private static final Duration PROBE_LIMIT = Duration.ofSeconds(2);

    /** A member that serves clients has normally begun HTTP/2 by then. */
    private static final Duration CONNECT_WAIT = Duration.ofMillis(500);

    private static final Duration POLL = Duration.ofMillis(10);
    private static final RangeRequest PROBE = RangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("health"))
            .setCountOnly(true)
            .build();

    /** Other errors of a read, such as a missing login, show that the endpoint serves. */
    private static final Set<Status.Code> NOT_SERVING =
            Set.of(Status.Code.UNAVAILABLE, Status.Code.DEADLINE_EXCEEDED, Status.Code.DATA_LOSS, Status.Code.UNKNOWN);

    private static final Pattern CLOSED = Pattern.compile("(?i)closed|reset|broken pipe");

    /** The value is null unless the status is OK. */
    private record Reply<R>(Status status, @Nullable R value) {}

    private final ClusterConnection cluster;
    private final PrintWriter notes;
    private final Map<String, ManagedChannel> channels = new LinkedHashMap<>();
    private final Map<String, Diagnosis> views = new LinkedHashMap<>();
    private final Map<String, Status> failures = new LinkedHashMap<>();

    /** The endpoints whose views come from members that serve no clients yet. */
    private final Set<String> waiting = new LinkedHashSet<>();

    private final ExecutorService earlyRequests;

    private DiagnosisQuery(ClusterConnection cluster, PrintWriter notes) {
        this.cluster = cluster;
        this.notes = notes;
        earlyRequests = ThreadPools.create("etcd-doctor", cluster.endpoints().size());
    }

    /** @param notes receives the reason if the user cannot log in */
    static Diagnosis ask(ClusterConnection cluster, PrintWriter notes)
            throws IOException, ConfigException, CommandException, InterruptedException {
        DiagnosisQuery query = new DiagnosisQuery(cluster, notes);
        try {
            return query.run();
        } finally {
            query.earlyRequests.shutdownNow();
            query.channels.values().forEach(ManagedChannel::shutdownNow);
        }
    }

    private Diagnosis run() throws IOException, ConfigException, CommandException, InterruptedException {
        for (String endpoint : new LinkedHashSet<>(cluster.endpoints())) {
            channels.put(endpoint, cluster.open(endpoint));
        }
        Map<String, Future<Optional<Diagnosis>>> early = new LinkedHashMap<>();
        for (String endpoint : channels.keySet()) {
            early.put(endpoint, askEarly(endpoint));
        }
        askForViews(cluster.limit());
        if (views.isEmpty() && anyOverloaded() && !cluster.hasOwnLimit()) {
            notes.println("The members are slow to respond. Waiting up to " + Texts.duration(OVERLOAD_LIMIT) + ".");
            notes.flush();
            askForViews(OVERLOAD_LIMIT);
        }
        addEarlyViews(early);
        if (views.isEmpty() && !withoutDiagnosis().isEmpty()) {
            askReplicas();
        }
        if (views.isEmpty()) {
            List<Finding> findings = besideEtcd();
            return findings.isEmpty()
                    ? unreachable()
                    : Diagnosis.newBuilder()
                            .addAllFindings(Doctor.sorted(findings))
                            .build();
        }
        String best = Views.best(views);
        Diagnosis anonymous = Objects.requireNonNull(views.get(best));
        List<Finding> findings = new ArrayList<>(ofEtcd(anonymous));
        findings.addAll(ofSilentEndpoints(anonymous));
        // Without a leader every read fails, and the diagnosis says so already.
        if (anonymous.getLeader() != 0) {
            findings.addAll(ofReads(anonymous.getDetail() == Diagnosis.Detail.ROOT));
        }
        if (waiting.contains(best)) {
            notes.println("A member that serves no clients yet shows everybody the view without a login.");
        } else {
            views.put(best, withLogin(Objects.requireNonNull(channels.get(best)), anonymous));
        }
        waiting.forEach(endpoint -> findings.add(ofWaiting(endpoint, Objects.requireNonNull(views.get(best)))));
        return Views.merge(views, findings);
    }

    /** A cluster of etcd has a diagnosis only if a replica of Cairn runs beside it. */
    private void askReplicas() throws IOException, ConfigException, InterruptedException {
        int named = channels.size();
        for (String url : cluster.learners()) {
            if (!channels.containsKey(url)) {
                channels.put(url, cluster.open(url));
            }
        }
        if (channels.size() > named) {
            askForViews(cluster.limit());
        }
    }

    /** Asks beside the call if that gets no connection, so that a frozen member does not cost the time twice. */
    private Future<Optional<Diagnosis>> askEarly(String endpoint) throws IOException, ConfigException {
        EarlyDiagnosisRequest request = cluster.earlyRequest(endpoint);
        ManagedChannel channel = Objects.requireNonNull(channels.get(endpoint));
        return earlyRequests.submit(() -> {
            Thread.sleep(CONNECT_WAIT.toMillis());
            ConnectivityState state = channel.getState(false);
            return state == ConnectivityState.CONNECTING || state == ConnectivityState.IDLE
                    ? Optional.of(request.send())
                    : Optional.empty();
        });
    }

    /** Uses the early responses of the endpoints whose calls were late. They have had about as long as those calls. */
    private void addEarlyViews(Map<String, Future<Optional<Diagnosis>>> early) throws InterruptedException {
        for (Map.Entry<String, Future<Optional<Diagnosis>>> each : early.entrySet()) {
            String endpoint = each.getKey();
            if (!isLate(endpoint) || !each.getValue().isDone()) {
                continue;
            }
            try {
                each.getValue().get().ifPresent(view -> {
                    failures.remove(endpoint);
                    views.put(endpoint, view);
                    waiting.add(endpoint);
                });
            } catch (ExecutionException e) {
                // The call has got no handshake, so only this request can tell of a wrong certificate.
                if (e.getCause() instanceof EarlyDiagnosisRequest.RefusedException
                        || TlsFailure.of(e).filter(TlsFailure::provesTls).isPresent()) {
                    failures.put(endpoint, Status.UNAVAILABLE.withCause(e.getCause()));
                }
            }
        }
    }

    private Finding ofWaiting(String endpoint, Diagnosis best) {
        long member = Objects.requireNonNull(views.get(endpoint)).getMember();
        return FindingKind.ENDPOINT_FAILING
                .finding(Severity.WARNING, "The endpoint " + endpoint + " serves no clients yet")
                .addMembers(member)
                .addEvidence("member " + Views.name(best, member)
                        + " runs there, but has not caught up with a quorum since its start")
                .setAdvice("Leave it running. It serves as soon as it has caught up with a leader.")
                .build();
    }

    private void askForViews(Duration limit) throws InterruptedException {
        failures.clear();
        askAll(
                        channels.keySet(),
                        channel -> AdminGrpc.newFutureStub(channel)
                                .withDeadlineAfter(limit)
                                .diagnose(NoArguments.getDefaultInstance()))
                .forEach((endpoint, reply) -> {
                    if (reply.value() == null) {
                        failures.put(endpoint, reply.status());
                    } else {
                        views.put(endpoint, reply.value());
                    }
                });
    }

    /** Asks once more, because on a busy machine the start of this process may have used up the time. */
    private boolean anyOverloaded() throws InterruptedException {
        List<String> late = failures.keySet().stream().filter(this::isLate).toList();
        return statuses(late).keySet().stream().anyMatch(this::isOverloaded);
    }

    private boolean isLate(String endpoint) {
        return failures.getOrDefault(endpoint, Status.OK).getCode() == Status.Code.DEADLINE_EXCEEDED;
    }

    private Map<String, Reply<StatusResponse>> statuses(List<String> endpoints) throws InterruptedException {
        return askAll(
                endpoints,
                channel -> MaintenanceGrpc.newFutureStub(channel)
                        .withDeadlineAfter(PROBE_LIMIT)
                        .status(StatusRequest.getDefaultInstance()));
    }

    /** It has begun HTTP/2, which a frozen process does not, but has not responded in time. */
    private boolean isOverloaded(String endpoint) {
        return isLate(endpoint)
                && Objects.requireNonNull(channels.get(endpoint)).getState(false) == ConnectivityState.READY;
    }

    /** Each call must have a deadline. After the first success, the others get {@link #STRAGGLER_WAIT}. */
    private <R> Map<String, Reply<R>> askAll(Iterable<String> endpoints, Function<ManagedChannel, Future<R>> call)
            throws InterruptedException {
        Map<String, Future<R>> pending = new LinkedHashMap<>();
        Map<String, Reply<R>> replies = new LinkedHashMap<>();
        for (String endpoint : endpoints) {
            pending.put(endpoint, call.apply(Objects.requireNonNull(channels.get(endpoint))));
            replies.put(endpoint, new Reply<>(Status.DEADLINE_EXCEEDED, null));
        }
        boolean answered = false;
        long answeredNanos = 0;
        while (!pending.isEmpty() && !(answered && System.nanoTime() - answeredNanos > STRAGGLER_WAIT.toNanos())) {
            for (Map.Entry<String, Future<R>> each : Map.copyOf(pending).entrySet()) {
                try {
                    R value = each.getValue().get(POLL.toNanos(), TimeUnit.NANOSECONDS);
                    replies.put(each.getKey(), new Reply<>(Status.OK, value));
                    answeredNanos = answered ? answeredNanos : System.nanoTime();
                    answered = true;
                } catch (ExecutionException e) {
                    replies.put(each.getKey(), new Reply<>(Status.fromThrowable(e), null));
                } catch (TimeoutException e) {
                    continue;
                }
                pending.remove(each.getKey());
            }
        }
        return replies;
    }

    private static boolean lacksCall(Status status) {
        return status.getCode() == Status.Code.UNIMPLEMENTED;
    }

    private List<String> withoutDiagnosis() {
        return failures.entrySet().stream()
                .filter(failure -> lacksCall(failure.getValue()))
                .map(Map.Entry::getKey)
                .toList();
    }

    /** Without those of members that the view has a finding about. */
    private List<Finding> ofSilentEndpoints(Diagnosis view) throws ConfigException {
        List<String> known = view.getMembersList().stream()
                .filter(member -> member.getState() == State.DOWN || member.getState() == State.STUCK)
                .flatMap(member -> member.getClientUrlsList().stream())
                .toList();
        List<Finding> findings = new ArrayList<>();
        for (Map.Entry<String, Status> failure : failures.entrySet()) {
            String endpoint = failure.getKey();
            if (!lacksCall(failure.getValue())
                    && !known.contains(cluster.url(endpoint).text())) {
                Status status = failure.getValue();
                findings.add(
                        failing(endpoint, "does not respond", silence(endpoint, status, trouble(endpoint, status))));
            }
        }
        return findings;
    }

    /** What can be told if only endpoints without a diagnosis respond. Empty if there are none of those. */
    private List<Finding> besideEtcd() throws ConfigException, InterruptedException {
        if (withoutDiagnosis().isEmpty()) {
            return List.of();
        }
        List<Finding> findings = new ArrayList<>(ofSilentEndpoints(Diagnosis.getDefaultInstance()));
        Finding.Builder leaderless = FindingKind.NO_LEADER.finding(Severity.CRITICAL, "No leader");
        Map<String, Reply<StatusResponse>> replies = statuses(withoutDiagnosis());
        replies.forEach((endpoint, reply) -> {
            StatusResponse status = reply.value();
            if (status != null && status.getLeader() == 0) {
                leaderless.addEvidence(endpoint + " knows none, and tells no more: it runs etcd");
            }
        });
        if (leaderless.getEvidenceCount() == replies.size()) {
            findings.add(leaderless.build());
        }
        return findings;
    }

    /** What the status tells about endpoints that have no diagnosis: etcd, and proxies. */
    private List<Finding> ofEtcd(Diagnosis view) throws InterruptedException {
        List<Finding> findings = new ArrayList<>();
        statuses(withoutDiagnosis()).forEach((endpoint, reply) -> {
            StatusResponse status = reply.value();
            if (status != null && !Views.has(view, status.getHeader().getMemberId())) {
                findings.add(FindingKind.SEVERAL_CLUSTERS
                        .finding(Severity.CRITICAL, "The endpoints belong to different clusters")
                        .addEvidence(endpoint + " is no member of the cluster shown below")
                        .build());
            }
        });
        return findings;
    }

    /**
     * A linearizable read shows what an idle member has had no occasion to measure.
     *
     * @param permitted false if Cairn would refuse it for lack of a login, and audit that
     */
    private List<Finding> ofReads(boolean permitted) throws InterruptedException {
        List<String> endpoints = new ArrayList<>(withoutDiagnosis());
        if (permitted) {
            endpoints.addAll(views.keySet());
            endpoints.removeAll(waiting);
        }
        List<Finding> findings = new ArrayList<>();
        askAll(
                        endpoints,
                        channel -> KVGrpc.newFutureStub(channel)
                                .withDeadlineAfter(PROBE_LIMIT)
                                .range(PROBE))
                .forEach((endpoint, reply) -> {
                    if (NOT_SERVING.contains(reply.status().getCode())) {
                        findings.add(failing(endpoint, "serves no linearizable read", reason(reply.status())));
                    }
                });
        return findings;
    }

    private static Finding failing(String endpoint, String what, String reason) {
        return FindingKind.ENDPOINT_FAILING
                .finding(Severity.WARNING, "The endpoint " + endpoint + " " + what)
                .addEvidence(reason)
                .build();
    }

    private static String reason(Status status) {
        return status.getCode() == Status.Code.DEADLINE_EXCEEDED
                ? "no response in time"
                : Texts.printable(ClusterConnection.reason(status));
    }

    private TlsTrouble trouble(String endpoint, Status status) throws ConfigException {
        return status.getCode() == Status.Code.DEADLINE_EXCEEDED || lacksCall(status)
                ? TlsTrouble.NONE
                : TlsTrouble.of(cluster.url(endpoint), cluster.hasCertificate(), status);
    }

    private String silence(String endpoint, Status status, TlsTrouble trouble) {
        if (trouble != TlsTrouble.NONE) {
            return trouble.mend() + ": " + reason(status);
        }
        if (isOverloaded(endpoint)) {
            return "it runs, but is too busy to respond in time; try a longer --command-timeout";
        }
        if (isLate(endpoint) && cluster.lacksAddress(endpoint)) {
            return "DNS has not resolved its name in time; check the name servers of this machine";
        }
        String reason = reason(status);
        return status.getCode() == Status.Code.UNAVAILABLE
                        && CLOSED.matcher(reason).find()
                ? "it accepts the connection and closes it (" + reason + "); check that this is a port for clients,"
                        + " and look for the reason in the member's log"
                : reason;
    }

    private Diagnosis withLogin(ManagedChannel channel, Diagnosis anonymous) throws ConfigException, CommandException {
        if (!cluster.hasUser() || anonymous.getDetail() == Diagnosis.Detail.ROOT) {
            return anonymous;
        }
        if (anonymous.getLeader() == 0) {
            notes.println("Not logged in: a login needs a leader. A client certificate does not.");
            return anonymous;
        }
        try {
            return cluster.call(channel, admin -> admin.diagnose(NoArguments.getDefaultInstance()));
        } catch (StatusRuntimeException e) {
            if (e.getStatus().getCode() == Status.Code.INVALID_ARGUMENT) {
                // A wrong name or password.
                throw e;
            }
            notes.println("Not logged in: " + reason(e.getStatus()));
            return anonymous;
        } catch (CommandException e) {
            // Monitors know only the statuses 0 to 3.
            throw new CommandException(String.valueOf(e.getMessage()), CommandException.FAILURE);
        }
    }

    /** @throws CommandException if an endpoint has responded, but not with a diagnosis, or the options are wrong */
    private Diagnosis unreachable() throws CommandException, ConfigException {
        List<String> reasons = new ArrayList<>();
        boolean responded = false;
        for (Map.Entry<String, Status> failure : failures.entrySet()) {
            Status.Code code = failure.getValue().getCode();
            TlsTrouble trouble = trouble(failure.getKey(), failure.getValue());
            if (trouble == TlsTrouble.EXPIRED) {
                return only(FindingKind.EXPIRING_CERTIFICATE
                        .finding(Severity.CRITICAL, "The certificate of " + failure.getKey() + " is not valid now")
                        .addEvidence(trouble.mend()));
            }
            responded |= trouble != TlsTrouble.NONE
                    || (code != Status.Code.DEADLINE_EXCEEDED && code != Status.Code.UNAVAILABLE);
            reasons.add(failure.getKey() + ": " + silence(failure.getKey(), failure.getValue(), trouble));
        }
        if (responded) {
            throw new CommandException(
                    cluster.expiredCertificate().orElse(String.join("; ", reasons)), CommandException.FAILURE);
        }
        boolean overloaded = failures.keySet().stream().anyMatch(this::isOverloaded);
        return only(FindingKind.UNREACHABLE
                .finding(Severity.CRITICAL, overloaded ? "The members are too busy to respond" : "No endpoint responds")
                .addAllEvidence(reasons));
    }

    private static Diagnosis only(Finding.Builder finding) {
        return Diagnosis.newBuilder().addFindings(finding).build();
    }
}
