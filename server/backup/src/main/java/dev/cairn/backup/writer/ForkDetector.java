package dev.cairn.backup.writer;

import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.archive.Marker;
import dev.cairn.backup.archive.Position;
import dev.cairn.backup.destination.Destination;
import dev.cairn.member.request.Completion;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects that a destination also has the backups of another cluster, writes the markers that only the running writer
 * can write, and logs each new finding. One thread calls {@link #check}; any thread calls the rest.
 */
public final class ForkDetector {
    private static final Logger LOG = LoggerFactory.getLogger(ForkDetector.class);

    /** How often the other directories are listed. In a bucket, each of them costs several requests. */
    private static final long SIBLINGS_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** How long the writer waits for the confirmation that its term has not ended. */
    private static final long CONFIRM_SECONDS = 10;

    private final BackupHost host;
    private final String place;
    private final boolean listsSiblings;
    private volatile String text = "";

    // Confined to the thread that calls check.
    private List<String> otherDirectories = List.of();
    private long nextSiblingsNanos;
    private boolean wasAbandoned;

    /** @param listsSiblings whether to look for other clusters in the directories of other bootstraps too */
    public ForkDetector(BackupHost host, String place, boolean listsSiblings) {
        this.host = host;
        this.place = place;
        this.listsSiblings = listsSiblings;
        this.nextSiblingsNanos = host.nanos().nanos();
    }

    /**
     * Checks a new listing.
     *
     * @return false if the listing must not be acted on, because the member could not confirm that it still writes
     *     this timeline, or has just found a copy of itself
     */
    public boolean check(Destination destination, Timeline timeline) throws IOException {
        if (!markConflicts(destination, timeline)) {
            return false;
        }
        try {
            reviveIfAbandoned(destination, timeline);
            listSiblingsIfDue(destination);
        } catch (IOException e) {
            // A missing permission or another cluster's files must not stop the backups of this one.
            LOG.atDebug()
                    .setMessage("failed to look for other clusters")
                    .setCause(e)
                    .log();
        }
        report(destination);
        return true;
    }

    /**
     * Writes conflict markers for the two kinds of fork that only the running writer can detect.
     *
     * <ul>
     *   <li>Another timeline descends from the writer's timeline, although that has not ended. The other timeline then
     *       belongs to a clone.
     *   <li>A file of the writer's timeline is ahead of the writer's store. A copy of this process has then written the
     *       file.
     * </ul>
     */
    private boolean markConflicts(Destination destination, Timeline timeline) throws IOException {
        List<Long> conflicting = new ArrayList<>(destination.unmarkedDescendants());
        if (conflicting.isEmpty() && !isAheadOfStore(destination)) {
            return true;
        }
        // A leader that was deposed or paused would see the same, caused by its true successor.
        if (!confirmTerm(timeline)) {
            return false;
        }
        if (isAheadOfStore(destination)) {
            conflicting.add(timeline.id());
        }
        for (long other : conflicting) {
            destination.mark(new Marker.Conflict(timeline.id(), other));
        }
        return !isAheadOfStore(destination);
    }

    private boolean isAheadOfStore(Destination destination) {
        return destination.isAheadOf(
                new Position(host.status().appliedIndex(), host.store().currentRevision()));
    }

    /** Waits for a linearizable read, and returns whether the term of the timeline is still the current one. */
    private boolean confirmTerm(Timeline timeline) {
        CompletableFuture<Boolean> done = new CompletableFuture<>();
        host.reads().await(Completion.of(index -> done.complete(true), error -> done.complete(false)));
        try {
            return done.get(CONFIRM_SECONDS, TimeUnit.SECONDS) && host.status().term() == timeline.term();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        } catch (ExecutionException | TimeoutException e) {
            return false;
        }
    }

    /**
     * Removes the marker that abandons this cluster's branch, if the cluster still runs. That happens when the operator
     * chose a restore that was only a restore drill. With the marker in place, the next restore would return the other
     * cluster's data without asking.
     */
    private void reviveIfAbandoned(Destination destination, Timeline timeline) throws IOException {
        if (destination.isAbandoned() && confirmTerm(timeline)) {
            destination.unmarkAbandoned();
            wasAbandoned = true;
            nextSiblingsNanos = host.nanos().nanos();
        }
    }

    private void listSiblingsIfDue(Destination destination) throws IOException {
        long now = host.nanos().nanos();
        if (listsSiblings && (now - nextSiblingsNanos >= 0 || !otherDirectories.isEmpty())) {
            nextSiblingsNanos = now + SIBLINGS_NANOS;
            // Clusters with different IDs may share a destination on purpose, so look only at directories with this
            // cluster's ID. But look at all if this cluster was abandoned for another one, or may have replaced one.
            String prefix = wasAbandoned || wasRestored()
                    ? ""
                    : BackupDirectory.hex(host.identity().clusterId());
            otherDirectories = destination.directoriesOfOtherClusters(name -> name.startsWith(prefix));
        }
    }

    private void report(Destination destination) {
        String next = destination
                .fork()
                .or(() -> otherDirectories.stream().findFirst().map(name -> "another cluster has written " + name))
                .map(fork -> place + ": " + fork)
                .orElse("");
        boolean changed = !text.equals(next);
        text = next;
        if (changed && !next.isEmpty()) {
            LOG.atWarn()
                    .setMessage("found the backups of another cluster; choose a branch")
                    .addKeyValue("fork", next)
                    .log();
        }
    }

    /** A log entry makes at most one revision. Only a restore, which begins a new log, leaves more revisions. */
    private boolean wasRestored() {
        return host.store().currentRevision() - 1 > host.status().committedIndex();
    }

    public void clear() {
        text = "";
    }

    /** Describes the fork; empty if there is none. */
    public String text() {
        return text;
    }
}
