package dev.cairn.etcdutl;

import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.archive.BackupDirectory.Full;
import dev.cairn.backup.destination.BackupSource;
import dev.cairn.backup.destination.Branch;
import dev.cairn.backup.destination.BranchChoice;
import dev.cairn.backup.destination.Coverage;
import dev.cairn.etcdutl.print.ProgressLine;
import dev.cairn.files.Directories;
import dev.cairn.json.JsonWriter;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code etcdutl backup list}: the points that can be restored, and the gaps between them. */
@Command(
        name = "list",
        description = {
            "Lists the full backups of each branch, the revisions that can be restored, and the gaps.",
            "Reads the archive, and a full backup only to tell several branches apart.",
            "In a bucket, it reads the oldest 1000 and the newest 3000 segments, and judges the rest by their names."
        },
        mixinStandardHelpOptions = true)
final class BackupListCommand implements Callable<Integer> {
    @CommandLine.Spec
    private CommandLine.Model.CommandSpec spec = CommandLine.Model.CommandSpec.create();

    @Mixin
    private BackupOptions options = new BackupOptions();

    @Override
    public Integer call() throws Exception {
        boolean asJson = Main.of(spec).output().choosesJson();
        PrintWriter out = spec.commandLine().getOut();
        BackupSource backups = options.backups();
        JsonWriter json = new JsonWriter().beginArray();
        List<String> lines = new ArrayList<>();
        Path scratch = options.scratch();
        try (ProgressLine progress = new ProgressLine(spec.commandLine().getErr())) {
            BranchChoice selection = backups.open(scratch, progress);
            for (Branch branch : selection.branches()) {
                Coverage coverage = selection.coverage(branch);
                List<String> damage =
                        coverage.damage().stream().map(selection::describe).toList();
                if (asJson) {
                    write(json, selection.placeOf(branch), branch, coverage, damage);
                } else {
                    lines.add(selection.placeOf(branch));
                    lines.add((branch.abandoned() ? "  abandoned    " : "  branch       ")
                            + BackupDirectory.hex(branch.id())
                            + (selection.branches().size() > 1 ? ", " + selection.summary(branch) : ""));
                    selection.placesOf(branch).stream().skip(1).forEach(place -> lines.add("  also needs   " + place));
                    print(lines::add, branch, coverage, damage);
                }
            }
        } finally {
            Directories.deleteTree(scratch);
        }
        lines.forEach(out::println);
        if (asJson) {
            out.println(json.endArray());
        }
        return 0;
    }

    /** The first and last revision of each gap, including one after the last range. */
    private static List<List<Long>> gaps(Branch branch, Coverage coverage) {
        List<List<Long>> gaps = new ArrayList<>();
        List<Coverage.Range> ranges = coverage.ranges();
        for (int i = 0; i < ranges.size(); i++) {
            long end = i + 1 < ranges.size()
                    ? ranges.get(i + 1).first() - 1
                    : branch.files().highestRevision();
            if (ranges.get(i).last() < end) {
                gaps.add(List.of(ranges.get(i).last() + 1, end));
            }
        }
        return gaps;
    }

    private static void print(Consumer<String> out, Branch branch, Coverage coverage, List<String> damage) {
        for (Full full : branch.files().fulls()) {
            out.accept("  full backup  revision " + full.revision() + ", "
                    + full.file().getFileName());
        }
        for (Coverage.Range range : coverage.ranges()) {
            out.accept("  restorable   revisions " + range.first() + " to " + range.last() + ", from " + range.from()
                    + " to " + range.until());
        }
        gaps(branch, coverage)
                .forEach(gap -> out.accept("  gap          revisions " + gap.get(0) + " to " + gap.get(1)));
        damage.forEach(text -> out.accept("  damaged      " + text));
    }

    private static void write(JsonWriter json, String place, Branch branch, Coverage coverage, List<String> damage) {
        json.beginObject()
                .field("place", place)
                .field("branch", BackupDirectory.hex(branch.id()))
                .field("abandoned", branch.abandoned())
                .name("fullBackups")
                .beginArray();
        for (Full full : branch.files().fulls()) {
            json.beginObject()
                    .field("name", String.valueOf(full.file().getFileName()))
                    .field("revision", full.revision())
                    .field("time", full.time().toString())
                    .endObject();
        }
        json.endArray().name("restorable").beginArray();
        for (Coverage.Range range : coverage.ranges()) {
            json.beginObject()
                    .field("first", range.first())
                    .field("last", range.last())
                    .field("from", range.from().toString())
                    .field("until", range.until().toString())
                    .endObject();
        }
        json.endArray().name("gaps").beginArray();
        for (List<Long> gap : gaps(branch, coverage)) {
            json.beginObject()
                    .field("first", gap.get(0))
                    .field("last", gap.get(1))
                    .endObject();
        }
        json.endArray().name("damaged").strings(damage).endObject();
    }
}
