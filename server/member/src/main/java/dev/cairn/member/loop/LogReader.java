package dev.cairn.member.loop;

import dev.cairn.gotext.GoErrors;
import dev.cairn.loops.Duty;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.raft.message.Entry;
import dev.cairn.wal.WalEntries;
import java.io.IOException;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads entries from the log's files for {@link LoggedEntries}, so that the Raft loop never waits for a disk. Confined
 * to a thread that is never interrupted; the Raft loop submits reads and takes their results.
 *
 * <p>Each follower has one read at a time, which bounds both queues.
 */
public final class LogReader implements Duty {
    private static final Logger LOG = LoggerFactory.getLogger(LogReader.class);

    /** @param segmentsMax the read fails if its first entry is further back than this */
    record Read(long member, WalEntries.Wanted wanted, int segmentsMax) {}

    /** @param entries empty if the read has failed */
    record Result(Read read, List<Entry> entries) {}

    private final WalEntries files;
    private final Runnable wake;
    private final Runnable wakeRaft;
    private final Queue<Read> reads = new ConcurrentLinkedQueue<>();
    private final Queue<Result> results = new ConcurrentLinkedQueue<>();

    /** @param wake wakes the thread that runs this duty */
    public LogReader(WalEntries files, Runnable wake, Runnable wakeRaft) {
        this.files = files;
        this.wake = wake;
        this.wakeRaft = wakeRaft;
    }

    void submit(Read read) {
        reads.add(read);
        wake.run();
    }

    @Nullable
    Result nextResult() {
        return results.poll();
    }

    @Override
    public int doWork(long nowNanos) {
        Read read = reads.poll();
        if (read == null) {
            return 0;
        }
        results.add(new Result(read, read(read)));
        wakeRaft.run();
        return 1;
    }

    /** A failure does not end the member. The segment may have been purged, and the scrub finds damage that matters. */
    private List<Entry> read(Read read) {
        try {
            return files.segmentsFrom(read.wanted().first()) > read.segmentsMax()
                    ? List.of()
                    : files.read(read.wanted());
        } catch (IOException e) {
            LOG.atInfo()
                    .setMessage("cannot read the entries that a member lacks; it gets a snapshot")
                    .addKeyValue("remote-peer-id", MemberIdentity.hex(read.member()))
                    .addKeyValue("entry-index", read.wanted().first())
                    .addKeyValue("error", GoErrors.text(e))
                    .log();
            return List.of();
        }
    }
}
