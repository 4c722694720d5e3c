package dev.cairn.mvcc.accounting;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.mvcc.KeyText;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.Table;
import dev.cairn.mvcc.Tables;
import dev.cairn.mvcc.format.KeyState;
import dev.cairn.mvcc.view.RangeCursor;
import dev.cairn.mvcc.view.ReadView;
import dev.cairn.mvcc.view.StoreState;
import dev.cairn.proto.cairnpb.PrefixQuota;
import dev.cairn.proto.cairnpb.QuotaUsage;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Limits on the live keys under a prefix, on the bytes of those keys and their values, and on their history. Confined
 * to the apply loop, except for the public methods without parameters.
 *
 * <p>Only the limits are stored, as {@link QuotaRows}, so snapshots and backups carry them. The usage
 * is counted when a quota is set or loaded, and follows each write and compaction. Both depend on the log alone, so all
 * members refuse the same writes.
 */
public final class PrefixQuotas {
    public static final int QUOTAS_MAX = 1000;
    public static final int PREFIX_BYTES_MAX = 1024;

    private final StoreState state;

    /** Replaced as a whole. */
    private volatile NavigableMap<ByteString, Account> accounts = new TreeMap<>(KeyRange.KEY_ORDER);

    /** Replaced as a whole. */
    private volatile List<PrefixQuota> suspended = List.of();

    /** A quota and its usage. */
    static final class Account {
        final KeyRange range;
        volatile PrefixQuota quota;
        final AtomicLong keys = new AtomicLong();
        final AtomicLong bytes = new AtomicLong();

        /** Whether an entry has exempted Kubernetes' compaction key from the limit on history. */
        volatile boolean exempting;

        /** Null unless the quota limits history. */
        volatile @Nullable HistoryCounter history;

        /** The quota with the longest prefix that this one's begins with. */
        @Nullable
        Account enclosing;

        private Account(PrefixQuota quota) {
            this.quota = quota;
            this.range = KeyRange.ofPrefix(quota.getPrefix());
        }

        private boolean lacksExemption() {
            return !exempting && QuotaRules.needsExemption(quota);
        }

        private QuotaUsage usage() {
            QuotaUsage.Builder usage =
                    QuotaUsage.newBuilder().setQuota(quota).setKeys(keys.get()).setBytes(bytes.get());
            HistoryCounter counter = history;
            return (counter == null ? usage : usage.setHistoryBytes(counter.bytes())).build();
        }
    }

    PrefixQuotas(StoreState state) {
        this.state = state;
    }

    /** Whether no quota is in force. */
    public boolean isEmpty() {
        return accounts.isEmpty();
    }

    /** Whether {@link #addExemptions} would change a quota. */
    public boolean lacksExemptions() {
        return accounts.values().stream().anyMatch(Account::lacksExemption);
    }

    /** In the order of the prefixes. */
    public List<QuotaUsage> list() {
        return accounts.values().stream().map(Account::usage).toList();
    }

    /** The quotas that came with a backup and have not been set since. They refuse nothing. */
    public List<PrefixQuota> suspended() {
        return suspended;
    }

    public void restore(Tables tables) {
        NavigableMap<ByteString, Account> loaded = new TreeMap<>(KeyRange.KEY_ORDER);
        List<PrefixQuota> waiting = new ArrayList<>();
        tables.forEach(Table.CLUSTER, (row, value) -> {
            if (row.startsWith(QuotaRows.IN_FORCE)) {
                PrefixQuota quota = parse(row, value);
                Account account = counted(quota);
                limit(account, quota);
                account.exempting = QuotaRows.isExempting(value);
                loaded.put(quota.getPrefix(), account);
            } else if (row.startsWith(QuotaRows.SUSPENDED)) {
                waiting.add(parse(row, value));
            }
        });
        // A release that knows no suspended quotas leaves their rows when it sets one.
        waiting.removeIf(quota -> loaded.containsKey(quota.getPrefix()));
        publish(loaded);
        suspended = List.copyOf(waiting);
    }

    private PrefixQuota parse(ByteString row, ByteString value) {
        try {
            return QuotaRows.decode(value);
        } catch (InvalidProtocolBufferException e) {
            throw state.failure().damaged("invalid row " + KeyText.of(row) + " in bucket cluster");
        }
    }

    /** Also drops the suspended quota of the prefix, whatever the result. */
    public QuotaUsage set(PrefixQuota quota, Tables tables) throws KvException {
        ByteString prefix = quota.getPrefix();
        tables.delete(Table.CLUSTER, QuotaRows.SUSPENDED.concat(prefix));
        try {
            return replace(quota, tables);
        } finally {
            // Last, so that other threads never find the quota in neither list.
            suspended = suspended.stream()
                    .filter(other -> !other.getPrefix().equals(prefix))
                    .toList();
        }
    }

    private QuotaUsage replace(PrefixQuota quota, Tables tables) throws KvException {
        ByteString row = QuotaRows.IN_FORCE.concat(quota.getPrefix());
        NavigableMap<ByteString, Account> changed = new TreeMap<>(accounts);
        if (QuotaRules.isDeletion(quota)) {
            Account removed = changed.remove(quota.getPrefix());
            tables.delete(Table.CLUSTER, row);
            publish(changed);
            return removed == null ? QuotaUsage.getDefaultInstance() : removed.usage();
        }
        if (changed.size() >= QUOTAS_MAX && !changed.containsKey(quota.getPrefix())) {
            throw new KvException(KvException.Reason.QUOTA_EXCEEDED, "a cluster has at most " + QUOTAS_MAX + " quotas");
        }
        Account account = changed.computeIfAbsent(quota.getPrefix(), prefix -> counted(quota));
        save(account, quota, tables);
        publish(changed);
        return account.usage();
    }

    /** Gives a margin to each quota in force that was set without one. */
    public void addMargins(Tables tables) {
        for (Account account : accounts.values()) {
            if (QuotaRules.lacksMargin(account.quota)) {
                save(account, QuotaRules.withMargin(account.quota), tables);
            }
        }
        publish(accounts);
    }

    /** Exempts Kubernetes' compaction key from each limit on history that covers it, for as long as there is one. */
    public void addExemptions(Tables tables) {
        for (Account account : accounts.values()) {
            if (account.lacksExemption()) {
                account.exempting = true;
                write(account, tables);
            }
        }
        publish(accounts);
    }

    private void save(Account account, PrefixQuota quota, Tables tables) {
        limit(account, QuotaRules.startingAt(quota, account.bytes.get()));
        write(account, tables);
    }

    private static void write(Account account, Tables tables) {
        ByteString row = QuotaRows.IN_FORCE.concat(account.quota.getPrefix());
        tables.put(Table.CLUSTER, row, QuotaRows.encode(account.quota, account.exempting));
    }

    private void limit(Account account, PrefixQuota quota) {
        if (quota.getMaxHistoryBytes() == 0) {
            account.history = null;
            account.exempting = false;
        } else if (account.history == null) {
            HistoryCounter counter = new HistoryCounter();
            ReplacedVersions.Sink sink = (key, revision, bytes) -> counter.add(revision, bytes);
            try (ReadView view = state.open()) {
                new ReplacedVersions(view, account.range, state.compacted(), state.current(), sink)
                        .byKey(view, Long.MAX_VALUE);
            }
            account.history = counter;
        }
        account.quota = quota;
    }

    /** Reads the index only. */
    private Account counted(PrefixQuota quota) {
        Account account = new Account(quota);
        try (ReadView view = state.open();
                RangeCursor cursor = view.range(account.range, state.current())) {
            while (cursor.next()) {
                ByteString key = cursor.key();
                account.keys.incrementAndGet();
                account.bytes.addAndGet((long) key.size() + cursor.valueBytes(key));
            }
        }
        return account;
    }

    private void publish(NavigableMap<ByteString, Account> next) {
        Account before = null;
        for (Account account : next.values()) {
            account.enclosing = covering(before, account.quota.getPrefix());
            before = account;
        }
        accounts = next;
    }

    /** The quota with the longest prefix of the key. The others are reached by {@link Account#enclosing}. */
    @Nullable
    Account innermost(ByteString key) {
        Map.Entry<ByteString, Account> floor = accounts.floorEntry(key);
        return floor == null ? null : covering(floor.getValue(), key);
    }

    /** Each prefix of a key is also one of everything that sorts between the two. */
    private static @Nullable Account covering(@Nullable Account floor, ByteString key) {
        Account account = floor;
        while (account != null && !account.range.contains(key)) {
            account = account.enclosing;
        }
        return account;
    }

    /**
     * Counts a write. Call before it is added to the view.
     *
     * @param value null for a deletion
     */
    public void written(ReadView view, ByteString key, @Nullable KeyState old, @Nullable ByteString value) {
        Account first = innermost(key);
        if (first == null) {
            return;
        }
        long before = liveBytes(view, key, old);
        long after = value == null ? 0 : (long) key.size() + value.size();
        for (Account account = first; account != null; account = account.enclosing) {
            account.keys.addAndGet(Long.signum(after) - Long.signum(before));
            account.bytes.addAndGet(after - before);
        }
        addHistory(first, state.current() + 1, ReplacedVersions.bytesOf(key, before, value == null));
    }

    private static void addHistory(@Nullable Account innermost, long revision, long bytes) {
        for (Account account = innermost; account != null; account = account.enclosing) {
            HistoryCounter counter = account.history;
            if (counter != null) {
                counter.add(revision, bytes);
            }
        }
    }

    /** Takes the history up to the revision off the counters. Call while its records can still be read. */
    public void beforeCompaction(long revision) {
        boolean splitsBlock = false;
        for (Account account : accounts.values()) {
            HistoryCounter counter = account.history;
            splitsBlock |= counter != null && counter.dropBlocksBefore(revision);
        }
        if (splitsBlock) {
            long after = Math.max(state.compacted(), HistoryCounter.blockOf(revision) - 1);
            ReplacedVersions.Sink sink = (key, at, bytes) -> addHistory(innermost(key), at, -bytes);
            try (ReadView view = state.open()) {
                new ReplacedVersions(view, KeyRange.ofPrefix(ByteString.EMPTY), after, revision, sink).byRevision(view);
            }
        }
    }

    /** The bytes of key and value. Keys are never empty, so this is 0 exactly if the key does not exist. */
    static long liveBytes(ReadView view, ByteString key, @Nullable KeyState version) {
        return version == null || version.tombstone() ? 0 : (long) key.size() + view.valueBytes(key, version);
    }
}
