package dev.cairn.member.loop;

import dev.cairn.config.ServerConfig;
import dev.cairn.loops.NanoClock;
import dev.cairn.raft.DroppedEntries;
import dev.cairn.raft.MemoryRaftStorage;
import dev.cairn.raft.PeerProgress;
import dev.cairn.raft.StorageException;
import dev.cairn.raft.message.Entry;
import dev.cairn.wal.WalEntries;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Serves followers the entries that the log in memory has dropped, from the log's files.
 *
 * <ul>
 *   <li>The receiver of a snapshot needs all entries that are written while it travels; without them it would need
 *       another snapshot, and so on. Their segments are {@linkplain #firstNeeded kept} until it has caught up with the
 *       log in memory, or has been silent for half a minute.
 *   <li>Any other follower is served from the newest segments, which exist anyway. A number of
 *       {@code --snapshot-catchup-entries} below the default asks for a short log, and turns this off.
 * </ul>
 *
 * <p>Confined to the Raft loop, except for {@link #firstNeeded}. It holds one message of entries for each follower.
 */
public final class LoggedEntries implements DroppedEntries {
    private static final long SILENT_NANOS_MAX = TimeUnit.SECONDS.toNanos(30);

    /** A follower that has needed dropped entries. */
    private static final class Follower {
        /** The first entry that it lacks after its snapshot; {@link Long#MAX_VALUE} if it was sent none. */
        long needed = Long.MAX_VALUE;

        /** The files cannot serve the entries up to this index. */
        long unreadable;

        boolean reading;
        List<Entry> ready = List.of();
        long heardNanos;

        boolean gotSnapshot() {
            return needed != Long.MAX_VALUE;
        }
    }

    private final MemoryRaftStorage storage;
    private final LogReader reader;
    private final LoopLimits limits;
    private final boolean servesAll;
    private final NanoClock clock;
    private final Map<Long, Follower> followers = new TreeMap<>();

    /** The terms of the dropped entries, by the first index of each. Replaced as a whole, because reads share it. */
    private NavigableMap<Long, Long> terms = new TreeMap<>();

    private volatile long firstNeeded = Long.MAX_VALUE;

    /** @param retainedEntries the value of {@code --snapshot-catchup-entries} */
    public LoggedEntries(
            MemoryRaftStorage storage, LogReader reader, long retainedEntries, LoopLimits limits, NanoClock clock) {
        this.storage = storage;
        this.reader = reader;
        this.limits = limits;
        this.servesAll = retainedEntries >= ServerConfig.SNAPSHOT_CATCHUP_ENTRIES_DEFAULT;
        this.clock = clock;
    }

    /** The first entry whose segment must not be purged; {@link Long#MAX_VALUE} if there is none. Any thread. */
    public long firstNeeded() {
        return firstNeeded;
    }

    /** Drops the entries up to this index from memory, and remembers their terms. */
    void drop(long index) {
        try {
            long lastTerm = index < storage.firstIndex() ? 0 : storage.term(index);
            for (long at = storage.firstIndex() - 1; newestTerm() < lastTerm; at++) {
                remember(at, storage.term(at));
            }
        } catch (StorageException e) {
            throw new IllegalStateException("cannot drop the entries up to " + index, e);
        }
        storage.compact(index);
    }

    private long newestTerm() {
        return terms.isEmpty() ? 0 : terms.lastEntry().getValue();
    }

    private void remember(long index, long term) {
        if (term > newestTerm()) {
            terms = new TreeMap<>(terms);
            terms.put(index, term);
            if (terms.size() > limits.droppedTermsMax()) {
                terms.pollFirstEntry();
            }
        }
    }

    /** A snapshot has replaced the log, so the files have a gap. */
    void onRestored() {
        terms = new TreeMap<>();
    }

    @Override
    public long term(long index) {
        return index < storage.firstIndex() ? termIn(terms, index) : 0;
    }

    private static long termIn(NavigableMap<Long, Long> terms, long index) {
        Map.Entry<Long, Long> known = terms.floorEntry(index);
        return known == null ? 0 : known.getValue();
    }

    @Override
    public boolean serves(long member, long index) {
        Follower follower = follower(member);
        return term(index - 1) != 0 && index > follower.unreadable && (servesAll || index >= follower.needed);
    }

    private Follower follower(long member) {
        return followers.computeIfAbsent(member, id -> {
            Follower follower = new Follower();
            follower.heardNanos = clock.nanos();
            return follower;
        });
    }

    @Override
    public List<Entry> take(long member, long index) {
        Follower follower = follower(member);
        List<Entry> ready = follower.ready;
        follower.ready = List.of();
        if (!ready.isEmpty() && ready.getFirst().index() == index) {
            return ready;
        }
        if (!follower.reading) {
            follower.reading = true;
            NavigableMap<Long, Long> known = terms;
            var wanted = new WalEntries.Wanted(
                    index, storage.firstIndex() - 1, limits.messageBytesMax(), at -> termIn(known, at));
            int segmentsMax = follower.gotSnapshot() ? Integer.MAX_VALUE : limits.segmentsBehindMax();
            reader.submit(new LogReader.Read(member, wanted, segmentsMax));
        }
        return List.of();
    }

    @Override
    public void snapshotSent(long member, long index) {
        follower(member).needed = index + 1;
        publishNeeded();
    }

    /** Takes the results of reads, and passes on the member of each. Returns their number. */
    int takeResults(LongConsumer onRead) {
        int count = 0;
        for (LogReader.Result result; (result = reader.nextResult()) != null; count++) {
            Follower follower = follower(result.read().member());
            follower.reading = false;
            follower.ready = result.entries();
            if (result.entries().isEmpty()) {
                follower.unreadable = result.read().wanted().first();
            }
            onRead.accept(result.read().member());
        }
        return count;
    }

    /**
     * Notes how far the followers are, and forgets those that need nothing more. Call at each tick.
     *
     * @param progress of all members; empty unless this one is the leader
     */
    void update(Supplier<? extends Map<Long, PeerProgress>> progress, long nowNanos) {
        if (!followers.isEmpty()) {
            Map<Long, PeerProgress> all = progress.get();
            followers.entrySet().removeIf(each -> !update(each.getValue(), all.get(each.getKey()), nowNanos));
            publishNeeded();
        }
    }

    /** Returns whether the follower is still of interest. */
    private boolean update(Follower follower, @Nullable PeerProgress progress, long nowNanos) {
        if (progress == null) {
            return follower.reading;
        }
        boolean receives = progress.state() == PeerProgress.State.SNAPSHOT;
        if (receives || progress.recentActive()) {
            follower.heardNanos = nowNanos;
        }
        follower.needed = Math.max(follower.needed, progress.match() + 1);
        boolean lags = receives || progress.match() + 1 < storage.firstIndex();
        return follower.reading || (lags && nowNanos - follower.heardNanos < SILENT_NANOS_MAX);
    }

    private void publishNeeded() {
        firstNeeded = followers.values().stream()
                .mapToLong(follower -> follower.needed)
                .min()
                .orElse(Long.MAX_VALUE);
    }
}
