package dev.cairn.backup.schedule;

import dev.cairn.backup.archive.BackupDirectory;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks whether a destination also has the backups of another cluster, and logs a warning for each new finding. One
 * thread calls {@link #update}; any thread calls the rest.
 */
final class ForkNotice {
    private static final Logger LOG = LoggerFactory.getLogger(ForkNotice.class);

    /** How often the other directories are listed. In a bucket, each of them costs several requests. */
    private static final long SIBLINGS_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final BackupHost host;
    private final String place;
    private volatile String text = "";

    // Confined to the thread that calls update.
    private List<String> rivals = List.of();
    private long nextSiblingsNanos;
    private boolean wasAbandoned;

    ForkNotice(BackupHost host, String place) {
        this.host = host;
        this.nextSiblingsNanos = host.nanos().nanos();
        this.place = place;
    }

    /** @param removal removes a marker from the destination */
    void update(
            BackupBranches survey,
            Timeline timeline,
            BackupBranches.Marking removal,
            BackupBranches.Siblings siblings) {
        long now = host.nanos().nanos();
        try {
            if (survey.revive(host, timeline, removal)) {
                wasAbandoned = true;
                nextSiblingsNanos = now;
            }
            if (now - nextSiblingsNanos >= 0 || !rivals.isEmpty()) {
                nextSiblingsNanos = now + SIBLINGS_NANOS;
                // Clusters with different IDs may share a destination on purpose, so look only at directories with this
                // cluster's ID. But look at all if this cluster was abandoned for another one, or may have replaced
                // one.
                String cluster = wasAbandoned || wasRestored()
                        ? ""
                        : BackupDirectory.hex(host.identity().clusterId());
                String own = survey.found().directory().name();
                rivals = survey.rivals(
                        siblings.list(name -> name.startsWith(cluster) && !name.equals(own)), host.timelines());
            }
        } catch (IOException e) {
            // A missing permission or another cluster's files must not stop the backups of this one.
            LOG.atDebug()
                    .setMessage("failed to look for other clusters")
                    .setCause(e)
                    .log();
        }
        String next = survey.fork()
                .or(() -> rivals.stream().findFirst().map(rival -> "another cluster has written " + rival))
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

    void clear() {
        text = "";
    }

    /** Describes the fork; empty if there is none. */
    String text() {
        return text;
    }
}
