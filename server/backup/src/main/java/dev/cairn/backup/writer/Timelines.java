package dev.cairn.backup.writer;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cairn.backup.archive.Marker;
import dev.cairn.backup.archive.Position;
import dev.cairn.mvcc.AppliedState;
import dev.cairn.mvcc.store.SharedStore;
import dev.cairn.proto.cairnpb.BackupHistory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The timelines that led to the state of this member, up to the last {@link #TIMELINES_MAX}.
 *
 * <p>The writer of a term draws the ID of its timeline, and members tell each other the timelines that they know. Each
 * member records where a term ended in its own log.
 *
 * <p>A member that skips the end of a term by installing a snapshot records too early an end. For example, it has
 * applied term 5 up to index 100, the term ends at index 150, and the snapshot is from term 6. Until a peer corrects
 * the end, the files of term 5 beyond index 100 look like a fork. That error is on the safe side: the member may
 * mistake an ancestor for a fork, but never a fork for an ancestor.
 *
 * <p><b>Threads.</b> The apply loop calls {@link #applied}, and any thread calls the rest. The apply loop itself writes
 * the file at the end of each timeline. So after a crash, the store is never beyond an end that the file lacks.
 */
public final class Timelines {
    private static final int TIMELINES_MAX = 256;

    private final SharedStore store;
    private final LongSupplier random;

    /** Its monitor is taken before that of {@link #byTerm}. */
    @GuardedBy("file")
    private final TimelineFile file;

    /** Its monitor is held only briefly. */
    @GuardedBy("byTerm")
    private final NavigableMap<Long, Timeline> byTerm = new TreeMap<>();

    @GuardedBy("file")
    private List<Timeline> written;

    /** The term of the last applied entry. It changes under the lock of {@link #byTerm}. */
    private volatile long term;

    /** An applied index that belongs to {@link #term}. */
    private volatile long indexInTerm;

    // Confined to the apply loop.
    private long lastIndex;
    private long lastRevision;

    /**
     * Reads the file. Call it before the first entry is applied.
     *
     * @param log the directory of the log
     * @param applied the last entry in the store
     */
    public Timelines(Path log, long directoryId, SharedStore store, AppliedState applied, LongSupplier random) {
        this.store = store;
        this.random = random;
        this.file = new TimelineFile(log, directoryId);
        term = applied.term();
        lastIndex = applied.index();
        lastRevision = store.currentRevision();
        indexInTerm = lastIndex;
        written = file.read();
        // In a copy of a running member's directory, the file can be newer than the store. Drop the terms that the
        // store has not reached, so that the copy does not reuse the original's ID for its next term.
        for (Timeline each : written) {
            if (each.term() <= term) {
                byTerm.put(each.term(), each);
            }
        }
        byTerm.computeIfPresent(
                term, (key, each) -> new Timeline(term, each.id(), new Position(lastIndex, lastRevision)));
    }

    /** Notes an applied entry or an installed snapshot. */
    public void applied(long index, long entryTerm) {
        if (entryTerm != term) {
            synchronized (byTerm) {
                extendCurrent();
                indexInTerm = index;
                term = entryTerm;
            }
            persist();
        }
        lastIndex = index;
        lastRevision = store.currentRevision();
    }

    @GuardedBy("byTerm")
    private void extendCurrent() {
        Position last = new Position(lastIndex, lastRevision);
        byTerm.computeIfPresent(
                term, (key, each) -> new Timeline(key, each.id(), each.end().max(last)));
    }

    /**
     * Records how far the current timeline has got, in case the member is next started without backups. Call it after
     * the last entry is applied.
     */
    public void close() {
        synchronized (byTerm) {
            extendCurrent();
        }
        persist();
    }

    /** The term of the last applied entry. */
    long term() {
        return term;
    }

    /** The timeline of {@link #term}; null if it has none. */
    @Nullable
    public Timeline current() {
        synchronized (byTerm) {
            return byTerm.get(term);
        }
    }

    /** The ID of the last timeline that this member has reached; 0 if there is none. */
    public long last() {
        Timeline latest = latest();
        return latest == null ? 0 : latest.id();
    }

    /** The last timeline that this member has reached; null if there is none. */
    @Nullable
    Timeline latest() {
        synchronized (byTerm) {
            Map.Entry<Long, Timeline> last = byTerm.floorEntry(term);
            return last == null ? null : last.getValue();
        }
    }

    /** Where a timeline has ended; {@link Position#OPEN} if it has not. */
    public Position end(Timeline timeline) {
        synchronized (byTerm) {
            return timeline.term() == term
                    ? Position.OPEN
                    : byTerm.getOrDefault(timeline.term(), timeline).end();
        }
    }

    /**
     * Draws an ID for the given term. Does nothing unless that term is the current one, has no ID yet, and has an entry
     * that is durable in the store.
     */
    public void draw(long wanted) {
        synchronized (byTerm) {
            // The store must be durable in this term, because after a crash the constructor drops the IDs of terms that
            // the store has not reached.
            if (wanted == term && !byTerm.containsKey(term) && store.flusher().durableIndex() >= indexInTerm) {
                long id = random.getAsLong();
                add(new Timeline(term, id == 0 ? 1 : id, Position.ZERO));
            }
        }
    }

    /**
     * Merges the timelines that a member of the same bootstrap reports, up to the term {@code termMax}. The end of a
     * known timeline can move forward, but its ID never changes.
     */
    void learn(BackupHistory history, long termMax) {
        synchronized (byTerm) {
            for (BackupHistory.Timeline reported : history.getTimelinesList()) {
                Position end =
                        new Position(Math.max(0, reported.getEndIndex()), Math.max(0, reported.getEndRevision()));
                Timeline known = byTerm.getOrDefault(
                        reported.getTerm(), new Timeline(reported.getTerm(), reported.getId(), end));
                if (reported.getTerm() > 0
                        && reported.getTerm() <= termMax
                        && reported.getId() != 0
                        && known.id() == reported.getId()) {
                    add(new Timeline(known.term(), known.id(), known.end().max(end)));
                }
            }
        }
    }

    @GuardedBy("byTerm")
    private void add(Timeline timeline) {
        byTerm.put(timeline.term(), timeline);
        if (byTerm.size() > TIMELINES_MAX) {
            byTerm.pollFirstEntry();
        }
    }

    private List<Timeline> all() {
        synchronized (byTerm) {
            return List.copyOf(byTerm.values());
        }
    }

    /** Writes the file if anything has changed, and returns whether all timelines are durable. */
    boolean persist() {
        synchronized (file) {
            List<Timeline> now = all();
            if (!now.equals(written) && file.write(now)) {
                written = now;
            }
            return now.equals(written);
        }
    }

    /** What this member tells its peers. */
    BackupHistory history(long bootstrapId, long memberId) {
        BackupHistory.Builder history =
                BackupHistory.newBuilder().setBootstrapId(bootstrapId).setMemberId(memberId);
        all().forEach(each -> history.addTimelinesBuilder()
                .setTerm(each.term())
                .setId(each.id())
                .setEndIndex(each.end().index())
                .setEndRevision(each.end().revision()));
        return history.build();
    }

    /**
     * The edge markers of all timelines up to and including this one, oldest first. Each marker names the previous
     * known timeline as the parent. The list is empty if the ID is unknown.
     */
    public List<Marker.Edge> edgesTo(long id) {
        List<Marker.Edge> edges = new ArrayList<>();
        Timeline parent = new Timeline(0, 0, Position.ZERO);
        for (Timeline each : all()) {
            edges.add(new Marker.Edge(each.id(), parent.id(), parent.end()));
            if (each.id() == id) {
                return edges;
            }
            parent = each;
        }
        return List.of();
    }

    /** The term of each timeline that a stopped member knows, by its ID. Empty if the member has had no backups. */
    public static Map<Long, Long> storedTerms(Path log, long directoryId) {
        return new TimelineFile(log, directoryId)
                .read().stream().collect(Collectors.toMap(Timeline::id, Timeline::term, Math::max));
    }
}
