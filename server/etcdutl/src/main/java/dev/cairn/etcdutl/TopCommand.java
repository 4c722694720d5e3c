package dev.cairn.etcdutl;

import dev.cairn.admin.accounting.UsageReport;
import dev.cairn.etcdutl.print.TextTable;
import dev.cairn.json.JsonEscapes;
import dev.cairn.json.JsonWriter;
import dev.cairn.mvcc.KeyText;
import dev.cairn.proto.cairnpb.PrefixUsage;
import dev.cairn.proto.cairnpb.UsageRequest;
import dev.cairn.proto.cairnpb.UsageResponse;
import dev.cairn.telemetry.logging.HumanBytes;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code etcdutl top}: prints what the prefixes of a running cluster take and do. */
@Command(
        name = "top",
        description = "Prints keys, bytes and rates of the largest prefixes of a running cluster.",
        mixinStandardHelpOptions = true)
final class TopCommand implements Callable<Integer> {
    private static final List<String> TITLES =
            List.of("PREFIX", "KEYS", "BYTES", "HISTORY", "LEASED KEYS", "WRITES/S", "READS/S");
    private static final String CLEAR_SCREEN = "\033[H\033[2J";
    private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** A live view keeps the member's scans to a fifth of one core. */
    private static final int PAUSE_FACTOR = 4;

    @CommandLine.Spec
    private CommandLine.Model.CommandSpec spec = CommandLine.Model.CommandSpec.create();

    @CommandLine.Mixin
    private ClusterConnection cluster = new ClusterConnection();

    @Parameters(paramLabel = "PREFIX", arity = "0..1", description = "Only keys with this prefix; %%XX is a byte.")
    private String prefix = "";

    @Option(names = "--separator", description = "Separates the levels of keys (default: /).")
    private String separator = "/";

    @Option(names = "--depth", description = "Levels below the prefix (default: 1).")
    private int depth = 1;

    @Option(names = "--limit", description = "Number of rows (default: 20).")
    private int limit = 20;

    @Option(names = "--sort-by", paramLabel = "FIGURE", description = "bytes (default), keys, writes or reads.")
    private String order = "bytes";

    @Option(names = "--live", description = "Repeat until interrupted; as JSON, one line each time.")
    private boolean live;

    @Override
    public Integer call() throws Exception {
        boolean json = Main.of(spec).output().choosesJson();
        if (depth < 1
                || limit < 1
                || limit > UsageReport.ROWS_MAX
                || separator.isEmpty()
                || !order.matches("(?i)bytes|keys|writes|reads")) {
            throw new CommandException(
                    "expected a separator, --depth from 1, --limit from 1 to " + UsageReport.ROWS_MAX
                            + ", and --sort-by bytes, keys, writes or reads",
                    CommandException.BAD_ARGUMENTS);
        }
        UsageRequest request = UsageRequest.newBuilder()
                .setPrefix(KeyText.parse(prefix))
                .setSeparator(KeyText.parse(separator))
                .setDepth(depth)
                .setLimit(limit)
                .setOrder(UsageRequest.Order.valueOf(order.toUpperCase(Locale.ROOT)))
                .build();
        PrintWriter out = spec.commandLine().getOut();
        while (true) {
            long startNanos = System.nanoTime();
            UsageResponse usage = cluster.callCairn(admin -> admin.usage(request));
            if (json) {
                out.println(json(usage));
            } else {
                print(out, usage);
            }
            if (!live || System.out.checkError()) {
                return 0;
            }
            TimeUnit.NANOSECONDS.sleep(Math.max(INTERVAL_NANOS, PAUSE_FACTOR * (System.nanoTime() - startNanos)));
        }
    }

    private void print(PrintWriter out, UsageResponse usage) {
        if (live && Boolean.getBoolean("cairn.terminal")) {
            out.print(CLEAR_SCREEN);
        }
        List<List<String>> rows = new ArrayList<>();
        usage.getGroupsList()
                .forEach(group -> rows.add(row(
                        group.getPrefix().isEmpty() ? "(no separator)" : KeyText.of(group.getPrefix()), group, usage)));
        rows.add(row("(total)", usage.getTotal(), usage));
        TextTable.print(out, TITLES, rows, 1);
        if (usage.getIncomplete()) {
            out.println("There are too many prefixes to rank all; use a longer prefix or a smaller --depth.");
        }
    }

    private static List<String> row(String name, PrefixUsage group, UsageResponse usage) {
        return List.of(
                name,
                Long.toString(group.getKeys()),
                HumanBytes.text(group.getBytes()),
                HumanBytes.text(group.getHistoryBytes()),
                Long.toString(group.getLeasedKeys()),
                Double.toString(rate(group.getWrites(), usage)),
                Double.toString(rate(group.getReads(), usage)));
    }

    private static String json(UsageResponse usage) {
        JsonWriter json = new JsonWriter(JsonEscapes.PLAIN).beginObject();
        json.field("revision", usage.getRevision()).field("incomplete", usage.getIncomplete());
        write(json.name("total"), usage.getTotal(), usage);
        json.name("groups").beginArray();
        usage.getGroupsList().forEach(group -> write(json, group, usage));
        return json.endArray().endObject().toString();
    }

    private static void write(JsonWriter json, PrefixUsage group, UsageResponse usage) {
        json.beginObject();
        json.field("prefix", KeyText.of(group.getPrefix()));
        json.field("keys", group.getKeys());
        json.field("bytes", group.getBytes());
        json.field("history_bytes", group.getHistoryBytes());
        json.field("leased_keys", group.getLeasedKeys());
        json.name("writes_per_second").raw(Double.toString(rate(group.getWrites(), usage)));
        json.name("reads_per_second").raw(Double.toString(rate(group.getReads(), usage)));
        json.endObject();
    }

    /** For each second, with one decimal. */
    private static double rate(long count, UsageResponse usage) {
        return Math.round(count * 1e4 / usage.getWindowMillis()) / 10.0;
    }
}
