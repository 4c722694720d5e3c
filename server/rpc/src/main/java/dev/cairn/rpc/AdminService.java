package dev.cairn.rpc;

import com.google.protobuf.ByteString;
import dev.cairn.admin.accounting.KeyExplorer;
import dev.cairn.admin.accounting.UsageReport;
import dev.cairn.admin.audit.RecentAudit;
import dev.cairn.admin.diagnosis.MetricSamples;
import dev.cairn.auth.AuthInfo;
import dev.cairn.auth.Operation;
import dev.cairn.member.access.Access;
import dev.cairn.member.apply.RevisionTimes;
import dev.cairn.member.request.EtcdErrors;
import dev.cairn.member.request.MemberReports;
import dev.cairn.member.request.MemberStatus;
import dev.cairn.member.request.Proposer;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.accounting.PrefixQuotas;
import dev.cairn.mvcc.store.SharedStore;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.cairnpb.AdminGrpc;
import dev.cairn.proto.cairnpb.AuditTailRequest;
import dev.cairn.proto.cairnpb.AuditTailResponse;
import dev.cairn.proto.cairnpb.Author;
import dev.cairn.proto.cairnpb.BrowseRequest;
import dev.cairn.proto.cairnpb.ClientsResponse;
import dev.cairn.proto.cairnpb.Diagnosis;
import dev.cairn.proto.cairnpb.EventsResponse;
import dev.cairn.proto.cairnpb.HistoryRequest;
import dev.cairn.proto.cairnpb.HistoryResponse;
import dev.cairn.proto.cairnpb.IdentityResponse;
import dev.cairn.proto.cairnpb.KeyVersion;
import dev.cairn.proto.cairnpb.KeysResponse;
import dev.cairn.proto.cairnpb.MemberOverview;
import dev.cairn.proto.cairnpb.MemberUrls;
import dev.cairn.proto.cairnpb.MembersComparison;
import dev.cairn.proto.cairnpb.NoArguments;
import dev.cairn.proto.cairnpb.OverviewResponse;
import dev.cairn.proto.cairnpb.PrefixQuota;
import dev.cairn.proto.cairnpb.QuotaListResponse;
import dev.cairn.proto.cairnpb.QuotaUsage;
import dev.cairn.proto.cairnpb.ReportRequest;
import dev.cairn.proto.cairnpb.RevisionTimesResponse;
import dev.cairn.proto.cairnpb.SearchRequest;
import dev.cairn.proto.cairnpb.TimelineRequest;
import dev.cairn.proto.cairnpb.TimelineResponse;
import dev.cairn.proto.cairnpb.UsageRequest;
import dev.cairn.proto.cairnpb.UsageResponse;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import io.grpc.Context;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * {@code cairnpb.Admin}: accounting, quotas, the intended members, and what the console shows. Thread-safe; no call
 * blocks.
 */
public final class AdminService extends AdminGrpc.AdminImplBase {
    private static final int TEXT_BYTES_MAX = 256;

    /** The member that serves. */
    public record Local(
            long id,
            String name,
            SharedStore store,
            MemberStatus status,
            Proposer proposer,
            Access access,
            RevisionTimes times) {}

    private final Local member;
    private final SharedStore store;
    private final MemberReports reports;
    private final RecentAudit audit;
    private final MetricSamples timeline;
    private final DiagnosisCalls diagnosis;
    private final IntendedMembersCalls intended;
    private final Executor pages;
    private final Executor scans;

    /**
     * @param pages runs reads of a fraction of a second
     * @param scans runs reads of the whole store
     */
    public AdminService(
            Local member,
            MemberReports reports,
            RecentAudit audit,
            MetricSamples timeline,
            DiagnosisCalls diagnosis,
            IntendedMembersCalls intended,
            Executor pages,
            Executor scans) {
        this.member = member;
        this.store = member.store();
        this.reports = reports;
        this.audit = audit;
        this.timeline = timeline;
        this.diagnosis = diagnosis;
        this.intended = intended;
        this.pages = pages;
        this.scans = scans;
    }

    private interface Read<R> {
        R run() throws KvException;
    }

    @Override
    public void usage(UsageRequest request, StreamObserver<UsageResponse> call) {
        Context context = Context.current();
        if (fits(request.getPrefix(), PrefixQuotas.PREFIX_BYTES_MAX, call)
                && fits(request.getSeparator(), TEXT_BYTES_MAX, call)) {
            KeyRange range = KeyRange.ofPrefix(request.getPrefix());
            Runnable scan = context.wrap(() -> read(
                    Operation.USAGE,
                    range,
                    scans,
                    () -> UsageReport.of(store, request, context::isCancelled),
                    call,
                    usage -> Calls.answer(call, usage)));
            // A small prefix does not wait for the scans of large ones.
            read(
                    Operation.USAGE,
                    range,
                    pages,
                    () -> UsageReport.ifSmall(store, request),
                    call,
                    small -> small.ifPresentOrElse(usage -> Calls.answer(call, usage), scan));
        }
    }

    @Override
    public void browse(BrowseRequest request, StreamObserver<KeysResponse> call) {
        if (fits(request.getSeparator(), TEXT_BYTES_MAX, call)) {
            read(
                    Operation.BROWSE,
                    KeyRange.ofPrefix(request.getPrefix()),
                    () -> KeyExplorer.browse(store, request),
                    call);
        }
    }

    @Override
    public void search(SearchRequest request, StreamObserver<KeysResponse> call) {
        if (fits(request.getText(), TEXT_BYTES_MAX, call)) {
            read(
                    Operation.SEARCH,
                    KeyRange.ofPrefix(request.getPrefix()),
                    () -> KeyExplorer.search(store, request),
                    call);
        }
    }

    @Override
    public void history(HistoryRequest request, StreamObserver<HistoryResponse> call) {
        if (request.getKey().isEmpty()) {
            Calls.refuse(call, EtcdError.EMPTY_KEY);
            return;
        }
        read(
                Operation.HISTORY,
                KeyRange.single(request.getKey()),
                pages,
                () -> KeyExplorer.history(store, request.getKey()),
                call,
                history -> {
                    ReportRequest.Builder wanted = ReportRequest.newBuilder();
                    history.getVersionsList().forEach(version -> wanted.addAuthorRevisions(version.getRevision()));
                    reports.ask(wanted.build())
                            .thenAccept(members -> Calls.answer(call, withAuthors(history, members)));
                });
    }

    private static HistoryResponse withAuthors(HistoryResponse history, List<MemberOverview> members) {
        Map<Long, List<Author>> authors = members.stream()
                .flatMap(each -> each.getReport().getAuthorsList().stream())
                .collect(Collectors.groupingBy(Author::getRevision));
        HistoryResponse.Builder result = history.toBuilder();
        for (int i = 0; i < history.getVersionsCount(); i++) {
            KeyVersion.Builder version = result.getVersionsBuilder(i);
            long endedLease = version.getDeleted() && i + 1 < history.getVersionsCount()
                    ? history.getVersions(i + 1).getLease()
                    : 0;
            for (Author author : authors.getOrDefault(version.getRevision(), List.of())) {
                if (author.getLease() == 0 || (author.getLease() == endedLease && !version.hasAuthor())) {
                    version.setAuthor(author);
                }
            }
        }
        return result.build();
    }

    /** Reads if the caller may read the whole range, and still may afterwards. */
    private <R> void read(
            Operation operation,
            KeyRange range,
            Executor threads,
            Read<R> read,
            StreamObserver<?> call,
            Consumer<R> then) {
        RangeRequest keys = requestOf(range);
        Context context = Context.current();
        Consumer<AuthInfo> permitted = who -> Calls.runOn(threads, call, context, () -> {
            try {
                R result = read.run();
                if (member.access().isStale(who)) {
                    Calls.refuse(call, EtcdError.AUTH_OLD_REVISION);
                } else {
                    then.accept(result);
                }
            } catch (KvException e) {
                Calls.refuse(call, EtcdErrors.of(e));
            }
        });
        member.access().check(operation, keys, Caller.current().credentials(), Calls.continuing(call, permitted));
    }

    private <R> void read(Operation operation, KeyRange range, Read<R> read, StreamObserver<R> call) {
        read(operation, range, pages, read, call, result -> Calls.answer(call, result));
    }

    private static boolean fits(ByteString text, int bytesMax, StreamObserver<?> call) {
        if (text.size() > bytesMax) {
            Calls.refuse(
                    call, Status.INVALID_ARGUMENT, "argument of " + text.size() + " bytes; the limit is " + bytesMax);
        }
        return text.size() <= bytesMax;
    }

    @Override
    public void quotaList(NoArguments request, StreamObserver<QuotaListResponse> call) {
        member.access().identify(Caller.current().credentials(), Calls.answering(call, who -> {
            List<QuotaUsage> readable = store.quotas().list().stream()
                    .filter(each -> member.access()
                            .mayRead(
                                    who,
                                    requestOf(KeyRange.ofPrefix(each.getQuota().getPrefix()))))
                    .toList();
            return QuotaListResponse.newBuilder().addAllQuotas(readable).build();
        }));
    }

    private static RangeRequest requestOf(KeyRange range) {
        return RangeRequest.newBuilder()
                .setKey(range.start())
                .setRangeEnd(range.isSingle() ? ByteString.EMPTY : range.rangeEnd())
                .build();
    }

    @Override
    public void quotaSet(PrefixQuota quota, StreamObserver<QuotaUsage> call) {
        if (!fits(quota.getPrefix(), PrefixQuotas.PREFIX_BYTES_MAX, call)) {
            return;
        }
        reports.ask(ReportRequest.getDefaultInstance())
                .thenAccept(members -> QuotaChange.propose(quota, members, store.quotas(), member.proposer(), call));
    }

    @Override
    public void membersDeclare(MemberUrls request, StreamObserver<NoArguments> call) {
        intended.declare(request, call);
    }

    @Override
    public void membersCompare(MemberUrls request, StreamObserver<MembersComparison> call) {
        intended.compare(request, call);
    }

    @Override
    public void auditTail(AuditTailRequest request, StreamObserver<AuditTailResponse> call) {
        Calls.answer(
                call,
                AuditTailResponse.newBuilder()
                        .addAllLines(audit.lines(request.getConsoleOnly()))
                        .build());
    }

    @Override
    public void identity(NoArguments request, StreamObserver<IdentityResponse> call) {
        Calls.answer(
                call,
                member.access().describe(Caller.current().credentials()).toBuilder()
                        .setMember(member.name())
                        .build());
    }

    @Override
    public void diagnose(NoArguments request, StreamObserver<Diagnosis> call) {
        diagnosis.diagnose(call);
    }

    @Override
    public void revisionTimes(NoArguments request, StreamObserver<RevisionTimesResponse> call) {
        Calls.answer(call, member.times().report());
    }

    @Override
    public void timeline(TimelineRequest request, StreamObserver<TimelineResponse> call) {
        diagnosis.timeline(request, call);
    }

    @Override
    public void clients(NoArguments request, StreamObserver<ClientsResponse> call) {
        diagnosis.clients(call);
    }

    @Override
    public void events(NoArguments request, StreamObserver<EventsResponse> call) {
        diagnosis.events(call);
    }

    @Override
    public void overview(NoArguments request, StreamObserver<OverviewResponse> call) {
        reports.ask(ReportRequest.getDefaultInstance())
                .thenAccept(members -> Calls.answer(
                        call,
                        OverviewResponse.newBuilder()
                                .setMember(member.id())
                                .setLeader(member.status().leader())
                                .setRevision(store.currentRevision())
                                .setCompactRevision(Math.max(0, store.compactedRevision()))
                                .addAllMembers(members)
                                .addAllSamples(timeline.samples())
                                .build()));
    }
}
