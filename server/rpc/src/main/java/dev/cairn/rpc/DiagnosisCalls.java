package dev.cairn.rpc;

import dev.cairn.admin.diagnosis.ClientLoads;
import dev.cairn.admin.diagnosis.Doctor;
import dev.cairn.admin.diagnosis.EventLog;
import dev.cairn.admin.diagnosis.LargestPrefixes;
import dev.cairn.admin.diagnosis.MetricSamples;
import dev.cairn.admin.diagnosis.Texts;
import dev.cairn.auth.Operation;
import dev.cairn.loops.NanoClock;
import dev.cairn.loops.SharedResult;
import dev.cairn.member.access.Access;
import dev.cairn.member.access.CallerIdentity;
import dev.cairn.member.request.Completion;
import dev.cairn.member.request.MemberReports;
import dev.cairn.proto.cairnpb.ClientsResponse;
import dev.cairn.proto.cairnpb.Diagnosis;
import dev.cairn.proto.cairnpb.Diagnosis.Detail;
import dev.cairn.proto.cairnpb.EventsResponse;
import dev.cairn.proto.cairnpb.MemberOverview;
import dev.cairn.proto.cairnpb.NoArguments;
import dev.cairn.proto.cairnpb.ReportRequest;
import dev.cairn.proto.cairnpb.TimelineRequest;
import dev.cairn.proto.cairnpb.TimelineResponse;
import dev.cairn.proto.cairnpb.UsageResponse;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * The calls of {@code cairnpb.Admin} that combine the reports of all members. Thread-safe; no call blocks or needs a
 * quorum.
 *
 * <p>Callers share their requests to other members, because a diagnosis needs no login and must not multiply into a
 * flood of them.
 */
public final class DiagnosisCalls {
    private static final long SHARED_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** Consoles ask for this much of the timeline, or less, each time after the first. */
    private static final long RECENT_MILLIS = 60_000;

    private final long memberId;
    private final Access access;
    private final LargestPrefixes prefixes;
    private final SharedResult<List<MemberOverview>> vitals;
    private final SharedResult<List<MemberOverview>> clients;
    private final SharedResult<List<MemberOverview>> events;
    private final SharedResult<List<MemberOverview>> recentSamples;
    private final SharedResult<List<MemberOverview>> allSamples;

    public DiagnosisCalls(long memberId, Access access, MemberReports reports, LargestPrefixes prefixes) {
        this.memberId = memberId;
        this.access = access;
        this.prefixes = prefixes;
        vitals = new SharedResult<>(() -> reports.ask(Doctor.REQUEST), took -> SHARED_NANOS, NanoClock.SYSTEM);
        clients = shared(reports, ReportRequest.newBuilder().setClients(ClientLoads.ROWS_MAX));
        events = shared(reports, ReportRequest.newBuilder().setEvents(true));
        recentSamples = shared(reports, samplesOfLast(RECENT_MILLIS));
        allSamples = shared(reports, samplesOfLast(0));
    }

    private static ReportRequest.Builder samplesOfLast(long millis) {
        return ReportRequest.newBuilder()
                .setTimeline(TimelineRequest.newBuilder().setLastMillis(millis));
    }

    private static SharedResult<List<MemberOverview>> shared(MemberReports reports, ReportRequest.Builder request) {
        ReportRequest built = request.build();
        return new SharedResult<>(() -> reports.ask(built), took -> SHARED_NANOS, NanoClock.SYSTEM);
    }

    public CompletionStage<Diagnosis> diagnose(Detail detail) {
        return vitals.get().thenCompose(rows -> {
            CompletionStage<UsageResponse> usage = detail == Detail.ROOT && Doctor.needsUsage(rows)
                    ? prefixes.get()
                    : CompletableFuture.completedFuture(UsageResponse.getDefaultInstance());
            return usage.thenApply(largest -> Doctor.diagnose(memberId, rows, largest, detail));
        });
    }

    /** The caller sees what the calls for events and clients would show it. */
    void diagnose(StreamObserver<Diagnosis> call) {
        CallerIdentity caller = Caller.current().credentials();
        Consumer<Detail> answer = detail -> answer(call, diagnose(detail));
        ifPermitted(
                Operation.EVENTS,
                caller,
                () -> ifPermitted(
                        Operation.CLIENTS, caller, () -> answer.accept(Detail.ROOT), () -> answer.accept(Detail.USER)),
                () -> answer.accept(Detail.PUBLIC));
    }

    private void ifPermitted(Operation operation, CallerIdentity caller, Runnable then, Runnable otherwise) {
        access.check(
                operation,
                NoArguments.getDefaultInstance(),
                caller,
                Completion.of(who -> then.run(), error -> otherwise.run()));
    }

    void timeline(TimelineRequest request, StreamObserver<TimelineResponse> call) {
        boolean recent = request.getLastMillis() > 0 && request.getLastMillis() <= RECENT_MILLIS;
        answer(call, (recent ? recentSamples : allSamples).get().thenApply(rows -> timelines(rows, request)));
    }

    private static TimelineResponse timelines(List<MemberOverview> rows, TimelineRequest request) {
        TimelineResponse.Builder response = TimelineResponse.newBuilder();
        for (MemberOverview row : rows) {
            response.addMembersBuilder()
                    .setId(row.getId())
                    .setName(Texts.name(row))
                    .addAllSamples(MetricSamples.select(row.getReport().getSamplesList(), request));
        }
        return response.build();
    }

    void clients(StreamObserver<ClientsResponse> call) {
        answer(call, clients.get().thenApply(ClientLoads::ofCluster));
    }

    void events(StreamObserver<EventsResponse> call) {
        answer(
                call,
                events.get()
                        .thenApply(rows -> EventsResponse.newBuilder()
                                .addAllEvents(EventLog.merge(rows))
                                .build()));
    }

    private static <R> void answer(StreamObserver<R> call, CompletionStage<R> response) {
        response.whenComplete((value, failure) -> {
            if (failure == null) {
                Calls.answer(call, value);
            } else {
                Calls.refuse(
                        call,
                        Status.INTERNAL.withDescription(failure.toString()).asRuntimeException());
            }
        });
    }
}
