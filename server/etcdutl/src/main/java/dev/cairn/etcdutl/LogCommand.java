package dev.cairn.etcdutl;

import com.google.protobuf.ByteString;
import dev.cairn.backup.archive.Target;
import dev.cairn.etcdutl.history.Bursts;
import dev.cairn.etcdutl.history.ChangeReader;
import dev.cairn.etcdutl.history.ChangeSink;
import dev.cairn.etcdutl.history.KeyDifferences;
import dev.cairn.etcdutl.history.TypedTime;
import dev.cairn.etcdutl.history.WriteTime;
import dev.cairn.json.JsonEscapes;
import dev.cairn.json.JsonWriter;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.mvcc.KeyText;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code etcdutl log}: prints what has changed when. */
@Command(
        name = "log",
        description = "Lists what has changed below a prefix, and when. A large transaction or a burst is one line.",
        footer = "A POINT is a revision, or a time such as " + TypedTime.FORMS + ".",
        mixinStandardHelpOptions = true)
final class LogCommand implements Callable<Integer>, KeyDifferences.Printer {
    private static final String COLUMNS = "%-29s  %-15s  %7s  %9s  %s%n";

    @CommandLine.Spec
    private CommandLine.Model.CommandSpec spec = CommandLine.Model.CommandSpec.create();

    @CommandLine.Mixin
    private ClusterConnection cluster = new ClusterConnection();

    @CommandLine.Mixin
    private PastOptions sources = new PastOptions();

    @Parameters(paramLabel = "PREFIX", arity = "0..1", description = "Only keys with this prefix; %%XX is a byte.")
    private String prefix = "";

    @Option(
            names = "--since",
            paramLabel = "POINT",
            description = "The first change (default: the oldest in the history).")
    private Optional<String> since = Optional.empty();

    @Option(names = "--until", paramLabel = "POINT", description = "The last change (default: the newest).")
    private Optional<String> until = Optional.empty();

    @Option(
            names = "--depth",
            description = "Levels below the prefix that a burst shares (default: 1); 0 for no bursts.")
    private int depth = 1;

    @Option(names = "--diff", description = "Takes PREFIX as one key, and shows how its value has changed.")
    private boolean diff;

    private boolean json;
    private boolean hasTitles;
    private boolean hasGap;

    @Override
    public Integer call() throws Exception {
        json = Main.of(spec).output().choosesJson();
        ByteString keys = PastOptions.keys(prefix);
        if (depth < 0 || (diff && keys.isEmpty())) {
            throw new CommandException(
                    diff ? "--diff needs a key" : "--depth must not be negative", CommandException.BAD_ARGUMENTS);
        }
        Target start = point("--since", since);
        Target end = point("--until", until);
        if (isBefore(end, start)) {
            throw new CommandException("--until is before --since", CommandException.BAD_ARGUMENTS);
        }
        PrintWriter err = spec.commandLine().getErr();
        return sources.run(cluster, keys, (_, _, _) -> {}, past -> {
            ChangeSink sink = diff ? new KeyDifferences(past, this) : new Bursts(keys, depth, this);
            if (start instanceof Target.AtRevision(long first) && first > past.revision() && !past.isForeign()) {
                throw new IOException(
                        "the cluster has not reached revision " + first + ": it is at " + past.revision());
            }
            ChangeReader reader = new ChangeReader(
                    past,
                    PastOptions.watch(cluster),
                    diff ? KeyRange.single(keys) : KeyRange.ofPrefix(keys),
                    end,
                    sink);
            long oldest = reader.read(start);
            if (!hasTitles) {
                err.println("Nothing has changed in that period.");
            }
            if (start == null && oldest > 1) {
                err.println("The history begins after revision " + oldest + ". For earlier changes, add --since"
                        + (past.backups() == null ? " and --backups." : "."));
            }
            if (hasGap && past.backups() != null && !past.isForeign()) {
                err.println(
                        "For changes from before a restore or a recovery, add the --branch that 'etcdutl backup list'"
                                + " shows as abandoned.");
            }
            if (!reader.trouble().isEmpty()) {
                err.println("The backups lack times or changes: " + reader.trouble());
            }
            return 0;
        });
    }

    private static boolean isBefore(@Nullable Target one, @Nullable Target other) {
        return (one instanceof Target.AtRevision(long revision)
                        && other instanceof Target.AtRevision(long later)
                        && revision < later)
                || (one instanceof Target.AtTime(Instant time)
                        && other instanceof Target.AtTime(Instant then)
                        && time.isBefore(then));
    }

    private static @Nullable Target point(String flag, Optional<String> text) throws CommandException {
        if (text.isEmpty()) {
            return null;
        }
        return text.get().matches("\\d{1,18}")
                ? new Target.AtRevision(Math.max(1, Long.parseLong(text.get())))
                : PastOptions.time(flag, text.get());
    }

    @Override
    public void line(Bursts.Line line) {
        difference(line, List.of());
    }

    @Override
    public void difference(Bursts.Line line, List<String> lines) {
        WriteTime time = line.time();
        if (json) {
            out().println(new JsonWriter(JsonEscapes.PLAIN)
                    .beginObject()
                    .optional("time", time == null ? "" : time.latest().toString())
                    .optional(
                            "earliest_time",
                            time == null || time.isPrecise()
                                    ? ""
                                    : time.earliest().toString())
                    .field("first_revision", line.first())
                    .field("last_revision", line.last())
                    .field("puts", line.puts())
                    .field("deletions", line.deletions())
                    .field(line.isOneKey() ? "key" : "prefix", KeyText.of(line.keys()))
                    .optional("diff", lines)
                    .endObject());
        } else {
            out().printf(
                            COLUMNS,
                            time == null ? "unknown" : (time.isPrecise() ? "" : "by ") + TypedTime.text(time.latest()),
                            revisions(line.first(), line.last()),
                            line.puts(),
                            line.deletions(),
                            KeyText.of(line.keys()) + (line.isOneKey() ? "" : "*"));
            lines.forEach(each -> out().println("    " + each));
        }
    }

    @Override
    public void gap(long first, long last) {
        hasGap = true;
        if (json) {
            out().println(new JsonWriter()
                    .beginObject()
                    .field("first_revision", first)
                    .field("last_revision", last)
                    .field("missing", true)
                    .endObject());
        } else {
            out().printf(COLUMNS, "unknown", revisions(first, last), "?", "?", "(compacted, and not in the archive)");
        }
    }

    private static String revisions(long first, long last) {
        return first == last ? Long.toString(first) : first + "-" + last;
    }

    /** Prints the titles before the first line. */
    private PrintWriter out() {
        PrintWriter out = spec.commandLine().getOut();
        if (!hasTitles && !json) {
            out.printf(COLUMNS, "TIME", "REVISIONS", "PUTS", "DELETIONS", "KEYS");
        }
        hasTitles = true;
        return out;
    }
}
