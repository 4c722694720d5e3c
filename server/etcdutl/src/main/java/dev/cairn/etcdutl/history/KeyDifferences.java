package dev.cairn.etcdutl.history;

import com.github.difflib.DiffUtils;
import com.github.difflib.UnifiedDiffUtils;
import com.google.protobuf.ByteString;
import dev.cairn.backup.archive.Target;
import dev.cairn.etcdutl.history.ChangeSink.Commit;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.mvcc.KeyText;
import dev.cairn.proto.mvccpb.KeyValue;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Gives each change of one key as a unified diff of its lines. Bytes that are no text appear as {@code %XX}. */
public final class KeyDifferences implements ChangeSink {
    private static final int CONTEXT_LINES = 3;

    /** The time for a diff grows with the square of this. Longer values are shown as replaced. */
    private static final int LINES_MAX = 10_000;

    /** Gets the changes. */
    public interface Printer extends Bursts.Printer {
        void difference(Bursts.Line change, List<String> diff);
    }

    private final Past past;
    private final Printer printer;

    /** Null while the value before the next change is not known. */
    private @Nullable List<String> lines;

    public KeyDifferences(Past past, Printer printer) {
        this.past = past;
        this.printer = printer;
    }

    @Override
    public void commit(Commit commit) {
        List<String> diff = new ArrayList<>();
        List<String> before = lines == null ? linesBefore(commit, diff) : lines;
        List<String> after = linesOf(commit.last());
        lines = after;
        if (before.size() + after.size() > LINES_MAX) {
            before.forEach(line -> diff.add("-" + line));
            after.forEach(line -> diff.add("+" + line));
        } else {
            UnifiedDiffUtils.generateUnifiedDiff("", "", before, DiffUtils.diff(before, after), CONTEXT_LINES).stream()
                    // The names of the files.
                    .skip(2)
                    .forEach(diff::add);
        }
        printer.difference(
                new Bursts.Line(
                        commit.time(),
                        commit.revision(),
                        commit.revision(),
                        commit.puts(),
                        commit.deletions(),
                        commit.keys(),
                        true),
                diff);
    }

    private List<String> linesBefore(Commit commit, List<String> diff) {
        if (commit.last().getVersion() == 1) {
            return List.of();
        }
        try (Past.State state = past.at(new Target.AtRevision(commit.revision() - 1), KeyRange.single(commit.keys()))) {
            return linesOf(Objects.requireNonNullElse(state.keys().read().next(), KeyValue.getDefaultInstance()));
        } catch (IOException e) {
            diff.add("The value before is unknown: " + e.getMessage());
            return List.of();
        }
    }

    private static List<String> linesOf(KeyValue version) {
        return version.getVersion() == 0
                ? List.of()
                : Stream.of(KeyText.raw(version.getValue()).split("\n", -1))
                        .map(line -> KeyText.of(ByteString.copyFrom(line, StandardCharsets.ISO_8859_1)))
                        .toList();
    }

    @Override
    public void gap(long first, long last) {
        lines = null;
        printer.gap(first, last);
    }

    @Override
    public void end() {}
}
