package dev.cairn.admin.accounting;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.mvcc.KeyText;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.accounting.SpaceScan;
import dev.cairn.mvcc.store.SharedStore;
import dev.cairn.proto.cairnpb.PrefixUsage;
import dev.cairn.proto.cairnpb.UsageRequest;
import dev.cairn.proto.cairnpb.UsageResponse;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;

/** Sums space and rates by groups of keys. Confined to one thread, which it blocks while it scans the store. */
public final class UsageReport implements SpaceScan.Visitor {
    public static final int ROWS_MAX = 1000;

    private static final int ROWS_DEFAULT = 50;
    private static final int GROUP_PREFIX_BYTES_MAX = 1024;
    private static final int GROUP_OVERHEAD_BYTES = 200;

    /** Random keys can make a group each. Beyond this size, the report says that it is incomplete. */
    private static final long GROUPS_BYTES_MAX = 16 << 20;

    private static final int ATTEMPTS_MAX = 3;

    /** The most steps of a {@link SpaceScan} that {@link #ifSmall} takes. They cover 20,000 keys and versions. */
    private static final int SMALL_STEPS_MAX = 10;

    private final Function<ByteString, List<ByteString>> grouping;
    private final BooleanSupplier cancelled;
    private final UsageResponse.Builder response = UsageResponse.newBuilder();
    private final Map<ByteString, PrefixUsage.Builder> groups = new HashMap<>();
    private long groupsBytes;

    private UsageReport(Function<ByteString, List<ByteString>> grouping, BooleanSupplier cancelled) {
        this.grouping = grouping;
        this.cancelled = cancelled;
    }

    /**
     * The largest groups below a prefix.
     *
     * @throws KvException COMPACTED if a compaction interrupts each of the attempts
     * @throws CancellationException after the caller has given up
     */
    public static UsageResponse of(SharedStore store, UsageRequest request, BooleanSupplier cancelled)
            throws KvException {
        String separator = request.getSeparator().isEmpty() ? "/" : KeyText.raw(request.getSeparator());
        UsageReport report = count(
                store,
                request.getPrefix(),
                key -> List.of(groupOf(key, request.getPrefix().size(), separator, Math.max(1, request.getDepth()))),
                cancelled);
        report.groups.values().stream()
                .sorted(Comparator.comparingLong((PrefixUsage.Builder group) -> -figure(group, request.getOrder()))
                        .thenComparing(PrefixUsage.Builder::getPrefix, KeyRange.KEY_ORDER))
                .limit(request.getLimit() <= 0 ? ROWS_DEFAULT : Math.min(ROWS_MAX, request.getLimit()))
                .forEach(report.response::addGroups);
        return report.response.build();
    }

    /** As {@link #of(SharedStore, UsageRequest, BooleanSupplier)}, but empty if that takes more than a few steps. */
    public static Optional<UsageResponse> ifSmall(SharedStore store, UsageRequest request) throws KvException {
        int[] steps = {0};
        try {
            return Optional.of(of(store, request, () -> ++steps[0] > SMALL_STEPS_MAX));
        } catch (CancellationException e) {
            return Optional.empty();
        }
    }

    /** The total of a prefix, without groups. */
    static UsageResponse total(SharedStore store, ByteString prefix, BooleanSupplier cancelled) throws KvException {
        return count(store, prefix, key -> List.of(), cancelled).response.build();
    }

    private static UsageReport count(
            SharedStore store,
            ByteString prefix,
            Function<ByteString, List<ByteString>> grouping,
            BooleanSupplier cancelled)
            throws KvException {
        for (int attempt = 1; ; attempt++) {
            try {
                UsageReport report = new UsageReport(grouping, cancelled);
                report.response.getTotalBuilder().setPrefix(prefix);
                report.addRates(store, prefix);
                report.response.setRevision(
                        store.toleratingDamage(() -> store.scanSpace(KeyRange.ofPrefix(prefix), report)));
                return report;
            } catch (KvException e) {
                if (attempt == ATTEMPTS_MAX) {
                    throw e;
                }
            }
        }
    }

    private void addRates(SharedStore store, ByteString prefix) {
        Duration window = store.sampledWrites().forEach((key, count) -> {
            if (key.startsWith(prefix)) {
                add(key, group -> group.setWrites(group.getWrites() + count));
            }
        });
        store.sampledReads().forEach((key, count) -> {
            if (key.startsWith(prefix)) {
                add(key, group -> group.setReads(group.getReads() + count));
            }
        });
        response.setWindowMillis(Math.max(1, window.toMillis()));
    }

    /**
     * The group of a key: the prefix, followed by at most {@code depth} further levels. A separator directly after the
     * prefix does not count as a level. For example, with the prefix {@code /app}, the key {@code /app/a/b/c} is in the
     * group {@code /app/a/} at depth 1, and in {@code /app/a/b/} at any greater depth.
     */
    public static ByteString groupOf(ByteString key, int prefixBytes, String separator, long depth) {
        String text = KeyText.raw(key.substring(0, Math.min(key.size(), prefixBytes + GROUP_PREFIX_BYTES_MAX)));
        int end = text.startsWith(separator, prefixBytes) ? prefixBytes + separator.length() : prefixBytes;
        for (long level = 0; level < depth; level++) {
            int at = text.indexOf(separator, end);
            if (at < 0) {
                break;
            }
            end = at + separator.length();
        }
        return key.substring(0, end);
    }

    private static long figure(PrefixUsage.Builder group, UsageRequest.Order order) {
        return switch (order) {
            case KEYS -> group.getKeys();
            case WRITES -> group.getWrites();
            case READS -> group.getReads();
            case BYTES, UNRECOGNIZED -> group.getBytes() + group.getHistoryBytes();
        };
    }

    @Override
    public void live(ByteString key, long bytes, boolean leased) {
        add(
                key,
                group -> group.setKeys(group.getKeys() + 1)
                        .setBytes(group.getBytes() + bytes)
                        .setLeasedKeys(group.getLeasedKeys() + (leased ? 1 : 0)));
    }

    @Override
    public void history(ByteString key, long revision, long bytes) {
        add(key, group -> group.setHistoryBytes(group.getHistoryBytes() + bytes));
    }

    @Override
    public void afterStep() {
        if (cancelled.getAsBoolean()) {
            throw new CancellationException();
        }
    }

    private void add(ByteString key, Consumer<PrefixUsage.Builder> change) {
        change.accept(response.getTotalBuilder());
        for (ByteString prefix : grouping.apply(key)) {
            PrefixUsage.Builder group = groups.get(prefix);
            if (group == null && groupsBytes < GROUPS_BYTES_MAX) {
                group = PrefixUsage.newBuilder().setPrefix(KeyRange.copyOf(prefix));
                groups.put(group.getPrefix(), group);
                groupsBytes += prefix.size() + GROUP_OVERHEAD_BYTES;
            }
            if (group == null) {
                response.setIncomplete(true);
            } else {
                change.accept(group);
            }
        }
    }
}
