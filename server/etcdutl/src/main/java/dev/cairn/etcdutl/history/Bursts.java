package dev.cairn.etcdutl.history;

import com.google.protobuf.ByteString;
import dev.cairn.admin.accounting.UsageReport;
import dev.cairn.etcdutl.history.ChangeSink.Commit;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * Sums changes up to lines, so that a mistake stands out from the usual traffic. Revisions are joined if they follow
 * each other closely, are below the same folder, and all delete or all do not. A large transaction stays alone.
 */
public final class Bursts implements ChangeSink {
    private static final long LARGE_CHANGES = 100;
    private static final Duration PAUSE_MAX = Duration.ofSeconds(2);
    private static final Duration LENGTH_MAX = Duration.ofMinutes(1);

    /** Stands in for the pause where times are unknown. */
    private static final long PAUSE_REVISIONS_MAX = 100;

    private static final int WAITING_MAX = 256;

    /**
     * One line.
     *
     * @param time that of the first revision; null if it is unknown
     * @param keys the longest prefix of all keys
     * @param isOneKey whether all changes are of that key
     */
    public record Line(
            @Nullable WriteTime time,
            long first,
            long last,
            long puts,
            long deletions,
            ByteString keys,
            boolean isOneKey) {}

    /** Gets the lines in the order of their first revisions. */
    public interface Printer {
        void line(Line line);

        void gap(long first, long last);
    }

    private final class Burst {
        private final ByteString folder;
        private Line line;
        private @Nullable Instant lastTime;
        private boolean isClosed;

        Burst(Commit commit) {
            folder = folderOf(commit);
            lastTime = latest(commit.time());
            long changes = commit.puts() + commit.deletions();
            line = new Line(
                    commit.time(),
                    commit.revision(),
                    commit.revision(),
                    commit.puts(),
                    commit.deletions(),
                    commit.keys(),
                    changes == 1);
            isClosed = depth == 0 || changes >= LARGE_CHANGES;
        }

        boolean isOfKind(Burst next) {
            return folder.equals(next.folder) && (line.deletions() > 0) == (next.line.deletions() > 0);
        }

        /** A line on both sides of a deletion would hide what came first. With times, single ones are usual traffic. */
        boolean endsBefore(Burst next) {
            if (next.line.deletions() > 1 && !isOfKind(next) && folder.startsWith(next.folder)) {
                return true;
            }
            Instant begun = latest(line.time());
            Instant time = next.lastTime;
            if (begun == null || lastTime == null || time == null) {
                return next.line.first() - line.last() > PAUSE_REVISIONS_MAX
                        || (folder.equals(next.folder) && !isOfKind(next));
            }
            return time.isAfter(lastTime.plus(PAUSE_MAX)) || time.isAfter(begun.plus(LENGTH_MAX));
        }

        void add(Burst next) {
            Line more = next.line;
            lastTime = next.lastTime;
            line = new Line(
                    line.time(),
                    line.first(),
                    more.last(),
                    line.puts() + more.puts(),
                    line.deletions() + more.deletions(),
                    commonPrefix(line.keys(), more.keys()),
                    line.isOneKey() && more.isOneKey() && line.keys().equals(more.keys()));
        }
    }

    private final int prefixBytes;
    private final int depth;
    private final Printer printer;

    /** A line waits until the earlier ones are closed. */
    private final Deque<Burst> waiting = new ArrayDeque<>();

    /** @param depth the levels below the prefix that make a folder; 0 for a line for each revision */
    public Bursts(ByteString prefix, int depth, Printer printer) {
        this.prefixBytes = prefix.size();
        this.depth = depth;
        this.printer = printer;
    }

    private ByteString folderOf(Commit commit) {
        return UsageReport.groupOf(commit.keys(), prefixBytes, "/", depth);
    }

    @Override
    public void commit(Commit commit) {
        Burst next = new Burst(commit);
        // A line on both sides of a large transaction would hide what came first.
        waiting.forEach(burst ->
                burst.isClosed |= burst.endsBefore(next) || (next.isClosed && burst.folder.equals(next.folder)));
        waiting.stream()
                .filter(burst -> !burst.isClosed && !next.isClosed && burst.isOfKind(next))
                .findAny()
                .ifPresentOrElse(burst -> burst.add(next), () -> waiting.add(next));
        while (!waiting.isEmpty() && (waiting.getFirst().isClosed || waiting.size() > WAITING_MAX)) {
            printer.line(waiting.removeFirst().line);
        }
    }

    @Override
    public void gap(long first, long last) {
        end();
        printer.gap(first, last);
    }

    @Override
    public void end() {
        waiting.forEach(burst -> printer.line(burst.line));
        waiting.clear();
    }

    private static @Nullable Instant latest(@Nullable WriteTime time) {
        return time == null ? null : time.latest();
    }

    static ByteString commonPrefix(ByteString one, ByteString other) {
        int length = one.asReadOnlyByteBuffer().mismatch(other.asReadOnlyByteBuffer());
        return length < 0 ? one : one.substring(0, length);
    }
}
