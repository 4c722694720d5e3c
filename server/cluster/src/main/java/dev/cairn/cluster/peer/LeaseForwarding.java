package dev.cairn.cluster.peer;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import dev.cairn.failpoint.FailPoint;
import dev.cairn.lease.LeaseException;
import dev.cairn.lease.Lessor;
import dev.cairn.lease.Renewal;
import dev.cairn.member.lease.HeldRenewals;
import dev.cairn.member.lease.LeaseRenewals;
import dev.cairn.member.lease.TimeToLives;
import dev.cairn.member.request.Completion;
import dev.cairn.member.request.ReadGate;
import dev.cairn.memory.MemoryAccount;
import dev.cairn.memory.ResponseReservation;
import dev.cairn.mvcc.KvException;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveResponse;
import dev.cairn.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cairn.proto.etcdserverpb.LeaseTimeToLiveResponse;
import dev.cairn.proto.etcdserverpb.ResponseHeader;
import dev.cairn.proto.leasepb.LeaseInternalRequest;
import dev.cairn.proto.leasepb.LeaseInternalResponse;
import dev.cairn.transport.http.HttpConnection;
import dev.cairn.transport.http.HttpRequest;
import dev.cairn.transport.http.HttpResponse;
import dev.cairn.transport.http.Router;
import java.time.Duration;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Handles the lease requests that followers forward to the leader: renewals and time to live, which only the leader's
 * lessor knows. The responses have no header; the follower adds its own. Thread-safe.
 */
public final class LeaseForwarding {
    static final String RENEW = "/leases";
    static final String TIME_TO_LIVE = "/leases/internal";

    static final String NOT_FOUND = "lease not found";

    /** Only Cairn has this path; see {@link HeldRenewals}. */
    static final String HELD = "/leases/held";

    /** The status for keys that do not fit into the memory for responses. A follower of etcd repeats the request. */
    static final int TOO_LARGE = 507;

    /** The keys are held in a list, and encoded. */
    private static final int COPIES = 2;

    private static final int BODY_BYTES_MAX = 64 << 10;

    /**
     * The time in which the leader must apply all committed entries. After that the request fails and the follower
     * repeats it.
     */
    private static final Duration APPLY_LIMIT = Duration.ofSeconds(1);

    private final Lessor lessor;
    private final ReadGate reads;
    private final LeaseRenewals renewals;
    private final Runnable onHeld;
    private final Executor readers;
    private final MemoryAccount responses;

    /**
     * @param onHeld runs for each report of a follower that holds renewals up
     * @param readers runs long reads
     */
    public LeaseForwarding(
            Lessor lessor,
            ReadGate reads,
            LeaseRenewals renewals,
            Runnable onHeld,
            Executor readers,
            MemoryAccount responses) {
        this.responses = responses;
        this.readers = readers;
        this.lessor = lessor;
        this.reads = reads;
        this.renewals = renewals;
        this.onHeld = onHeld;
    }

    public void addTo(Router router) {
        router.any(HELD, request -> handlePost(request, LeaseForwarding.this::held));
        router.any(RENEW, request -> handlePost(request, LeaseForwarding.this::renew));
        router.any(TIME_TO_LIVE, request -> handlePost(request, LeaseForwarding.this::timeToLive));
    }

    private interface Page {
        CompletionStage<HttpResponse> answer(HttpRequest request) throws InvalidProtocolBufferException;
    }

    private static CompletionStage<HttpResponse> handlePost(HttpRequest request, Page page) {
        if (!request.method().equals("POST")) {
            return error(405, "Method Not Allowed");
        }
        if (request.body().length > BODY_BYTES_MAX) {
            return error(413, "request body too large");
        }
        try {
            return page.answer(request);
        } catch (InvalidProtocolBufferException e) {
            return error(400, "error unmarshalling request");
        }
    }

    private CompletionStage<HttpResponse> renew(HttpRequest http) throws InvalidProtocolBufferException {
        long lease = LeaseKeepAliveRequest.parseFrom(http.body()).getID();
        FailPoint.BEFORE_SERVE_HTTP_LEASE_RENEW.hit();
        CompletableFuture<Renewal> outcome = new CompletableFuture<>();
        renewals.renew(lease, Completion.of(outcome::complete, error -> outcome.cancel(false)));
        return outcome.thenCompose(renewal -> respond(lease, renewal)).exceptionallyCompose(failure -> late());
    }

    private CompletionStage<HttpResponse> held(HttpRequest http) {
        onHeld.run();
        return completedFuture(HttpResponse.empty(200));
    }

    private static CompletionStage<HttpResponse> respond(long lease, Renewal renewal) {
        return switch (renewal.state()) {
            case RENEWED ->
                protobuf(LeaseKeepAliveResponse.newBuilder()
                        .setID(lease)
                        .setTTL(renewal.ttlSeconds())
                        .build());
            case UNKNOWN -> notFound();
            default -> notPrimary(400);
        };
    }

    private CompletionStage<HttpResponse> timeToLive(HttpRequest http) throws InvalidProtocolBufferException {
        LeaseTimeToLiveRequest request =
                LeaseInternalRequest.parseFrom(http.body()).getLeaseTimeToLiveRequest();
        HttpConnection connection = http.connection();
        if (connection != null) {
            connection.endSoonAfterInput();
        }
        return caughtUp()
                .thenComposeAsync(
                        caughtUp -> caughtUp ? timeToLive(request, connection) : late(),
                        TimeToLives.executorFor(lessor, request, readers));
    }

    private CompletionStage<HttpResponse> timeToLive(
            LeaseTimeToLiveRequest request, @Nullable HttpConnection connection) {
        FailPoint.BEFORE_LOOKUP_WHEN_FORWARD_LEASE_TIME_TO_LIVE.hit();
        try (ResponseReservation memory = ResponseReservation.urgent(responses)) {
            KvException.takeOrThrow(memory, TimeToLives.responseBytes(lessor, request, COPIES));
            return lookUp(request, () -> endIfLost(connection));
        } catch (CancellationException e) {
            return late();
        } catch (KvException e) {
            return error(TOO_LARGE, EtcdError.RESPONSE_TOO_LARGE.message());
        }
    }

    private static void endIfLost(@Nullable HttpConnection connection) {
        if (connection != null && connection.isLost()) {
            throw new CancellationException();
        }
    }

    private CompletionStage<HttpResponse> lookUp(LeaseTimeToLiveRequest request, Runnable check) {
        LeaseTimeToLiveResponse.Builder response;
        try {
            response = TimeToLives.lookUp(lessor, request, check);
        } catch (LeaseException e) {
            return notPrimary(500);
        }
        if (response == null) {
            // The keys are still being attached. The follower repeats the request soon, as etcd's followers do too, so
            // nothing waits here.
            return late();
        }
        if (response.getGrantedTTL() == 0) {
            return notFound();
        }
        return protobuf(LeaseInternalResponse.newBuilder()
                .setLeaseTimeToLiveResponse(response.setHeader(ResponseHeader.getDefaultInstance()))
                .build());
    }

    /**
     * Completes with true when all entries that were committed at the time of the call are applied. A member that is
     * not the leader completes immediately, because it only has to say so.
     */
    private CompletableFuture<Boolean> caughtUp() {
        CompletableFuture<Boolean> caughtUp = new CompletableFuture<>();
        if (!lessor.isPrimary()) {
            caughtUp.complete(true);
            return caughtUp;
        }
        reads.await(Completion.of(index -> caughtUp.complete(true), error -> caughtUp.complete(false)));
        return caughtUp.completeOnTimeout(false, APPLY_LIMIT.toNanos(), TimeUnit.NANOSECONDS);
    }

    private static CompletionStage<HttpResponse> late() {
        return error(408, "waiting for node to catch up its applied index has timed out");
    }

    private static CompletionStage<HttpResponse> notFound() {
        return error(404, NOT_FOUND);
    }

    private static CompletionStage<HttpResponse> notPrimary(int status) {
        return error(status, "not a primary lessor");
    }

    private static CompletionStage<HttpResponse> error(int status, String text) {
        return completedFuture(HttpResponse.plain(status, text + "\n"));
    }

    private static CompletionStage<HttpResponse> protobuf(MessageLite message) {
        return completedFuture(HttpResponse.of(200, "application/protobuf", message.toByteArray()));
    }
}
