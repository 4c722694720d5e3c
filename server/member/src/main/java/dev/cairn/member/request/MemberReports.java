package dev.cairn.member.request;

import dev.cairn.proto.cairnpb.MemberOverview;
import dev.cairn.proto.cairnpb.ReportRequest;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** Asks all members about themselves. Thread-safe; never blocks. */
public interface MemberReports {
    /** Completes normally within seconds, with one row for each member, including those that do not respond. */
    CompletionStage<List<MemberOverview>> ask(ReportRequest request);
}
