package dev.cairn.etcdutl;

import dev.cairn.admin.diagnosis.DiagnosisText;
import dev.cairn.admin.diagnosis.Texts;
import dev.cairn.etcdutl.print.TextTable;
import dev.cairn.json.JsonEscapes;
import dev.cairn.json.JsonWriter;
import dev.cairn.proto.cairnpb.Diagnosis;
import dev.cairn.proto.cairnpb.Finding;
import dev.cairn.proto.cairnpb.MemberOverview;
import dev.cairn.proto.cairnpb.MemberReport;
import dev.cairn.proto.cairnpb.Vitals;
import dev.cairn.telemetry.logging.HumanBytes;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/** {@code etcdutl doctor}: prints what is wrong with a running cluster, and what to do. */
@Command(
        name = "doctor",
        description = "Says what is wrong with a running cluster and what to do. Needs no quorum.",
        footer = "Exit status: 0 no action is needed, 1 no diagnosis, 2 warning, 3 critical.",
        mixinStandardHelpOptions = true)
final class DoctorCommand implements Callable<Integer> {
    private static final int WARNING = 2;
    private static final int CRITICAL = 3;
    private static final List<String> TITLES =
            List.of("MEMBER", "ROLE", "STATE", "VERSION", "UPTIME", "APPLIED", "STORE", "MEMORY", "DISK FREE");

    @CommandLine.Spec
    private CommandLine.Model.CommandSpec spec = CommandLine.Model.CommandSpec.create();

    @CommandLine.Mixin
    private ClusterConnection cluster = new ClusterConnection(Duration.ofSeconds(7));

    @Override
    public Integer call() throws Exception {
        boolean json = Main.of(spec).output().choosesJson();
        Diagnosis diagnosis = DiagnosisQuery.ask(cluster, spec.commandLine().getErr());
        PrintWriter out = spec.commandLine().getOut();
        if (json) {
            out.println(json(diagnosis));
        } else {
            print(out, diagnosis);
        }
        return switch (DiagnosisText.worst(diagnosis)) {
            case NOTICE -> 0;
            case WARNING -> WARNING;
            case CRITICAL, UNRECOGNIZED -> CRITICAL;
        };
    }

    private static void print(PrintWriter out, Diagnosis diagnosis) {
        out.print(DiagnosisText.of(diagnosis));
        if (diagnosis.getMembersCount() > 0) {
            List<List<String>> rows = diagnosis.getMembersList().stream()
                    .map(member -> row(diagnosis, member))
                    .toList();
            TextTable.print(out, TITLES, rows, 4);
            if (diagnosis.getDetail() == Diagnosis.Detail.PUBLIC) {
                out.println("Without a login, names, figures, clients and prefixes are not shown.");
            } else if (diagnosis.getDetail() == Diagnosis.Detail.USER) {
                out.println("Without the role root, clients and prefixes are not shown.");
            }
        }
        out.flush();
    }

    private static List<String> row(Diagnosis diagnosis, MemberOverview member) {
        MemberReport report = member.getReport();
        Vitals vitals = report.getVitals();
        return List.of(
                Texts.name(member),
                role(diagnosis, member),
                word(member.getState()),
                Texts.printable(release(member)),
                report.hasVitals() ? Texts.duration(Duration.ofMillis(vitals.getUptimeMillis())) : "",
                member.hasReport() ? Long.toString(report.getAppliedIndex()) : "",
                bytes(report.getDbBytesInUse()),
                bytes(vitals.getResidentBytes()),
                vitals.getDiskBytes() == 0 ? "" : HumanBytes.text(vitals.getDiskFreeBytes()));
    }

    /** Without a login there is no report, but only Cairn has an instance. */
    private static String release(MemberOverview member) {
        if (member.hasReport()) {
            return member.getReport().getRelease();
        }
        return member.getInstance() == 0 ? member.getVersion() : "Cairn";
    }

    private static String role(Diagnosis diagnosis, MemberOverview member) {
        return member.getId() == diagnosis.getLeader() ? "leader" : member.getLearner() ? "learner" : "voter";
    }

    private static String bytes(long count) {
        return count == 0 ? "" : HumanBytes.text(count);
    }

    private static String word(Enum<?> value) {
        return value.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    private static String json(Diagnosis diagnosis) {
        JsonWriter json = new JsonWriter(JsonEscapes.PLAIN).beginObject();
        json.field("action_needed", DiagnosisText.worst(diagnosis) != Finding.Severity.NOTICE);
        json.field("detail", word(diagnosis.getDetail())).field("term", diagnosis.getTerm());
        json.name("findings").beginArray();
        diagnosis.getFindingsList().forEach(finding -> write(json, finding));
        json.endArray().name("members").beginArray();
        diagnosis.getMembersList().forEach(member -> write(json, diagnosis, member));
        return json.endArray().endObject().toString();
    }

    private static void write(JsonWriter json, Finding finding) {
        json.beginObject();
        json.field("kind", finding.getKind()).field("severity", word(finding.getSeverity()));
        json.field("summary", finding.getSummary());
        json.name("members")
                .strings(
                        finding.getMembersList().stream().map(Long::toHexString).toList());
        json.name("evidence").strings(finding.getEvidenceList());
        json.field("advice", finding.getAdvice()).field("runbook", DiagnosisText.link(finding));
        json.endObject();
    }

    private static void write(JsonWriter json, Diagnosis diagnosis, MemberOverview member) {
        MemberReport report = member.getReport();
        json.beginObject();
        json.field("id", Long.toHexString(member.getId())).field("name", Texts.name(member));
        json.field("role", role(diagnosis, member)).field("state", word(member.getState()));
        json.optional("version", member.getVersion()).optional("release", report.getRelease());
        json.optional(
                "client_urls",
                member.getClientUrlsList().stream().map(Texts::printable).toList());
        json.optional("applied_index", report.getAppliedIndex());
        json.optional("db_bytes_in_use", report.getDbBytesInUse());
        if (report.hasVitals()) {
            json.field("uptime_seconds", report.getVitals().getUptimeMillis() / 1000);
            json.field("resident_bytes", report.getVitals().getResidentBytes());
            json.field("disk_free_bytes", report.getVitals().getDiskFreeBytes());
        }
        json.endObject();
    }
}
