package dev.cairn.etcdutl;

import dev.cairn.etcdutl.print.TextTable;
import dev.cairn.json.JsonEscapes;
import dev.cairn.json.JsonWriter;
import dev.cairn.mvcc.KeyText;
import dev.cairn.mvcc.accounting.QuotaRules;
import dev.cairn.proto.cairnpb.NoArguments;
import dev.cairn.proto.cairnpb.PrefixQuota;
import dev.cairn.proto.cairnpb.QuotaUsage;
import dev.cairn.telemetry.logging.HumanBytes;
import java.io.PrintWriter;
import java.math.BigDecimal;
import java.util.List;
import java.util.Locale;
import java.util.function.LongFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code etcdutl quota}: sets, lists and deletes the quotas of prefixes. */
@Command(
        name = "quota",
        description = "Limits the keys, bytes and history of prefixes in a running cluster.",
        mixinStandardHelpOptions = true,
        synopsisSubcommandLabel = "COMMAND")
final class QuotaCommand {
    private static final List<String> TITLES = List.of(
            "PREFIX",
            "KEYS",
            "SOFT KEYS",
            "MAX KEYS",
            "BYTES",
            "SOFT BYTES",
            "MAX BYTES",
            "MARGIN",
            "HISTORY",
            "MAX HISTORY");
    private static final Pattern SIZE = Pattern.compile("([0-9]{1,18}(?:\\.[0-9]+)?) ?(?:([KMGT])(I?))?B?");

    @CommandLine.Spec
    private CommandLine.Model.CommandSpec spec = CommandLine.Model.CommandSpec.create();

    /** Reads sizes such as 500, 10MB and 1.5GiB. */
    static final class Size implements CommandLine.ITypeConverter<Long> {
        @Override
        public Long convert(String text) {
            Matcher size = SIZE.matcher(text.strip().toUpperCase(Locale.ROOT));
            if (!size.matches()) {
                throw new CommandLine.TypeConversionException("expected a size such as 500, 10MB or 1.5GiB");
            }
            int power = size.group(2) == null ? 0 : "KMGT".indexOf(size.group(2)) + 1;
            return new BigDecimal(size.group(1))
                    .multiply(BigDecimal.valueOf("I".equals(size.group(3)) ? 1024 : 1000)
                            .pow(power))
                    .toBigInteger()
                    .longValueExact();
        }
    }

    @Command(
            description = "Replaces the quota of a prefix. Limits that are not given are none.",
            mixinStandardHelpOptions = true)
    void set(
            @CommandLine.Mixin ClusterConnection cluster,
            @Parameters(paramLabel = "PREFIX", description = "%%XX is a byte.") String prefix,
            @Option(names = "--max-keys", paramLabel = "N", description = "Refuse more keys.") long maxKeys,
            @Option(
                            names = "--max-bytes",
                            paramLabel = "SIZE",
                            converter = Size.class,
                            description = "Refuse more bytes of keys and values.")
                    long maxBytes,
            @Option(names = "--soft-keys", paramLabel = "N", description = "Warn of more keys.") long softKeys,
            @Option(
                            names = "--soft-bytes",
                            paramLabel = "SIZE",
                            converter = Size.class,
                            description = "Warn of more bytes.")
                    long softBytes,
            @Option(
                            names = "--max-history-bytes",
                            paramLabel = "SIZE",
                            converter = Size.class,
                            description = "Refuse puts from this much history on, until a compaction.")
                    long maxHistoryBytes)
            throws Exception {
        boolean json = Main.of(spec).output().choosesJson();
        PrefixQuota quota = PrefixQuota.newBuilder()
                .setPrefix(KeyText.parse(prefix))
                .setMaxKeys(maxKeys)
                .setMaxBytes(maxBytes)
                .setSoftKeys(softKeys)
                .setSoftBytes(softBytes)
                .setMaxHistoryBytes(maxHistoryBytes)
                .build();
        if (QuotaRules.isDeletion(quota)) {
            throw new CommandException("a quota needs at least one limit above 0", CommandException.BAD_ARGUMENTS);
        }
        QuotaUsage usage = cluster.call(admin -> admin.quotaSet(quota));
        print(List.of(usage), json);
        if (maxHistoryBytes == 0) {
            spec.commandLine()
                    .getErr()
                    .println("Warning: without --max-history-bytes, rewriting the keys of this prefix can fill the"
                            + " store and stop the writes of all clients.");
        }
    }

    @Command(description = "Prints the quotas and their usage.", mixinStandardHelpOptions = true)
    void list(@CommandLine.Mixin ClusterConnection cluster) throws Exception {
        print(
                cluster.call(admin -> admin.quotaList(NoArguments.getDefaultInstance()))
                        .getQuotasList(),
                Main.of(spec).output().choosesJson());
    }

    @Command(description = "Removes the quota of a prefix, and prints it.", mixinStandardHelpOptions = true)
    void delete(@CommandLine.Mixin ClusterConnection cluster, @Parameters(paramLabel = "PREFIX") String prefix)
            throws Exception {
        boolean json = Main.of(spec).output().choosesJson();
        QuotaUsage removed = cluster.call(admin -> admin.quotaSet(
                PrefixQuota.newBuilder().setPrefix(KeyText.parse(prefix)).build()));
        if (!removed.hasQuota()) {
            throw new CommandException("prefix \"" + prefix + "\" has no quota", CommandException.FAILURE);
        }
        print(List.of(removed), json);
    }

    private void print(List<QuotaUsage> quotas, boolean json) {
        PrintWriter out = spec.commandLine().getOut();
        if (json) {
            JsonWriter all = new JsonWriter(JsonEscapes.PLAIN).beginArray();
            quotas.forEach(usage -> write(all, usage));
            out.println(all.endArray());
        } else {
            TextTable.print(out, TITLES, quotas.stream().map(QuotaCommand::row).toList(), 1);
        }
    }

    private static List<String> row(QuotaUsage usage) {
        PrefixQuota quota = usage.getQuota();
        return List.of(
                KeyText.of(quota.getPrefix()),
                Long.toString(usage.getKeys()),
                limit(quota.getSoftKeys(), Long::toString),
                limit(quota.getMaxKeys(), Long::toString),
                HumanBytes.text(usage.getBytes()),
                limit(quota.getSoftBytes(), HumanBytes::text),
                limit(quota.getMaxBytes(), HumanBytes::text),
                limit(quota.getMarginBytes(), HumanBytes::text),
                usage.hasHistoryBytes() ? HumanBytes.text(usage.getHistoryBytes()) : "-",
                limit(quota.getMaxHistoryBytes(), HumanBytes::text));
    }

    private static String limit(long limit, LongFunction<String> format) {
        return limit == 0 ? "-" : format.apply(limit);
    }

    private static void write(JsonWriter json, QuotaUsage usage) {
        json.beginObject();
        json.field("prefix", KeyText.of(usage.getQuota().getPrefix()));
        json.field("keys", usage.getKeys());
        json.field("soft_keys", usage.getQuota().getSoftKeys());
        json.field("max_keys", usage.getQuota().getMaxKeys());
        json.field("bytes", usage.getBytes());
        json.field("soft_bytes", usage.getQuota().getSoftBytes());
        json.field("max_bytes", usage.getQuota().getMaxBytes());
        json.field("margin_bytes", usage.getQuota().getMarginBytes());
        if (usage.hasHistoryBytes()) {
            json.field("history_bytes", usage.getHistoryBytes());
        }
        json.field("max_history_bytes", usage.getQuota().getMaxHistoryBytes());
        json.endObject();
    }
}
