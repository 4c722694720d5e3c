package dev.cairn.member.loop;

import dev.cairn.failpoint.FailPoint;
import dev.cairn.loops.Duty;
import dev.cairn.loops.Mailbox;
import dev.cairn.loops.QueueView;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.HardState;
import dev.cairn.raft.message.Message;
import dev.cairn.raft.message.Snapshot;
import dev.cairn.raft.message.SnapshotMetadata;
import dev.cairn.wal.SnapStore;
import dev.cairn.wal.WalWriter;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * The only writer of the log. Each turn takes the pending appends, writes them, syncs once, and reports them to the
 * Raft loop as durable. The next batch gathers during the sync (group commit without a timer).
 *
 * <p>A new commit index alone needs no sync, because a restarted member can learn it again. It is written with the next
 * entries, before a snapshot record, at the end, and when {@link #writeCommit} asks for it.
 *
 * <p>Fed by the Raft loop. Confined to its own thread. Blocks only on the disk. A failed write or sync ends the loop,
 * and the process with it; nothing is ever reported durable before it is synced.
 *
 * <p>Never refuses an append, because the Raft core must not lose what it has handed out. Instead, a slow disk slows
 * the Raft loop: it accepts no more entries while this loop {@link #isBehind}, and no message that would cause a write
 * while this loop {@link #isFull}.
 */
public final class LogLoop implements Duty {
    /** Requests from other loops. */
    private sealed interface Work permits Append, MarkSnapshot, WriteCommit {}

    private record Append(Message message) implements Work {}

    private record MarkSnapshot(SnapshotMetadata snapshot, Runnable done) implements Work {}

    private record WriteCommit() implements Work {}

    private final LoopLimits limits;
    private final WalWriter wal;
    private final SnapStore snapshots;
    private final Consumer<Message> onDurable;
    private final Mailbox<Work> inbox;
    /** The current batch: the entries, and the messages that contained them. */
    private final List<Entry> entries = new ArrayList<>();

    private final List<Message> gathered = new ArrayList<>();
    private long gatheredBytes;
    private HardState written;
    private HardState latest;
    private volatile long advancedCommit;
    private volatile long busySinceNanos;
    private volatile boolean busy;

    /** The index of the newest snapshot recorded since the start. */
    private long recordedIndex;

    /**
     * @param snapshots stores the snapshots that are received from a leader
     * @param hardState the hard state that the log already holds
     * @param onDurable receives each append message once it is durable, in order
     * @param wake wakes the thread that runs this loop
     */
    public LogLoop(
            WalWriter wal,
            HardState hardState,
            SnapStore snapshots,
            Consumer<Message> onDurable,
            LoopLimits limits,
            Runnable wake) {
        this.limits = limits;
        this.wal = wal;
        this.snapshots = snapshots;
        this.written = hardState;
        this.latest = hardState;
        this.onDurable = onDurable;
        this.inbox = new Mailbox<>(limits.appendsMax(), limits.queueBytesMax(), LogLoop::sizeBytes, wake);
    }

    /** Writes the entries, hard state and snapshot of a storage message. Raft loop only. */
    void append(Message message) {
        inbox.put(new Append(message));
    }

    /**
     * Sets the commit index for the next write, without waking this loop. Raft loop only, and only while all its
     * appends are durable: a commit index must not be written before its entries.
     */
    void advanceCommit(long commit) {
        advancedCommit = commit;
    }

    /**
     * Writes the commit index, without a sync. After a crash of its process, the member then still knows that its last
     * entries were committed, and reports a leader that lacks them instead of letting it replace them. Raft loop only.
     */
    void writeCommit() {
        inbox.put(new WriteCommit());
    }

    /**
     * Records that the snapshot at this index is on disk, and releases the log segments before it. Any thread. The
     * caller waits for {@code done} before it marks the next snapshot.
     */
    public void markSnapshot(SnapshotMetadata snapshot, Runnable done) {
        inbox.put(new MarkSnapshot(snapshot, done));
    }

    /** Whether so much is pending that no more entries should be added. Any thread. */
    boolean isBehind() {
        return inbox.size() > limits.appendsMax() / 2 || inbox.bytes() > limits.queueBytesMax() / 2;
    }

    /** Whether so much is pending that nothing should be added, not even messages without entries. Any thread. */
    boolean isFull() {
        return inbox.size() >= limits.appendsMax();
    }

    /**
     * How long the current turn has taken so far, which is mostly time spent on the disk; 0 between turns. Any thread.
     */
    public long busyNanos(long nowNanos) {
        return busy ? Math.max(0, nowNanos - busySinceNanos) : 0;
    }

    @Override
    public int doWork(long nowNanos) throws IOException {
        if (inbox.isEmpty()) {
            return 0;
        }
        busySinceNanos = nowNanos;
        busy = true;
        int work = work();
        busy = false;
        return work;
    }

    private int work() throws IOException {
        int work = 0;
        boolean writesCommit = false;
        Work next;
        while ((next = inbox.poll()) != null) {
            work++;
            if (next instanceof Append append) {
                gather(append.message());
                if (gatheredBytes >= limits.writeBytesMax()) {
                    break;
                }
            } else if (next instanceof MarkSnapshot mark) {
                write();
                mark(mark);
            } else {
                writesCommit = true;
            }
        }
        write();
        if (writesCommit) {
            writeHardState();
        }
        return work;
    }

    @Override
    public void onHandOver() {
        wal.handOver();
    }

    @Override
    public void onStop() throws IOException {
        writeHardState();
    }

    private void mark(MarkSnapshot mark) throws IOException {
        if (mark.snapshot().index() <= recordedIndex) {
            // A snapshot from the leader has been recorded in between. Snapshot records must ascend, and a start reads
            // the log from the newest.
            return;
        }
        writeHardState();
        FailPoint.RAFT_BEFORE_WAL_SAVE_SNAPHOT.hit();
        wal.saveSnapshot(mark.snapshot());
        recordedIndex = mark.snapshot().index();
        wal.release(recordedIndex);
        mark.done().run();
    }

    /**
     * Saves a snapshot from the leader: first the file, then the snapshot record, then the commit index, without which
     * the record is not valid. All of it is durable before it is reported, and thus before the snapshot replaces the
     * store.
     */
    private void recordSnapshot(Message message, Snapshot snapshot) throws IOException {
        write();
        FailPoint.RAFT_BEFORE_SAVE_SNAP.hit();
        snapshots.save(snapshot);
        FailPoint.RAFT_BEFORE_WAL_SAVE_SNAPHOT.hit();
        wal.saveSnapshot(snapshot.metadata());
        FailPoint.RAFT_AFTER_SAVE_SNAP.hit();
        recordedIndex = snapshot.metadata().index();
        remember(message);
        wal.append(message.entries(), latest);
        written = latest;
        wal.sync();
        wal.release(recordedIndex);
        FailPoint.RAFT_AFTER_WAL_RELEASE.hit();

        onDurable.accept(message);
    }

    private void gather(Message message) throws IOException {
        Snapshot snapshot = message.snapshot();
        if (snapshot != null) {
            recordSnapshot(message, snapshot);
            return;
        }
        List<Entry> more = message.entries();
        if (!more.isEmpty() && !entries.isEmpty() && more.getFirst().index() != lastGathered() + 1) {
            // A new leader replaces earlier entries. They must not be written in one batch with their replacements.
            write();
        }
        entries.addAll(more);
        gathered.add(message);
        gatheredBytes += MessageSize.bytesOf(message);
        remember(message);
    }

    private void remember(Message message) {
        if (message.term() != 0 || message.vote() != 0 || message.commit() != 0) {
            latest = new HardState(message.term(), message.vote(), message.commit());
        }
    }

    private void takeAdvancedCommit() {
        long commit = advancedCommit;
        if (commit > latest.commit()) {
            latest = new HardState(latest.term(), latest.vote(), commit);
        }
    }

    /** Makes the current batch durable and reports it. */
    private void write() throws IOException {
        takeAdvancedCommit();
        boolean voted = latest.term() != written.term() || latest.vote() != written.vote();
        if (!entries.isEmpty() || voted) {
            FailPoint.RAFT_BEFORE_SAVE.hit();
            wal.append(entries, latest);
            written = latest;
            wal.sync();
            FailPoint.RAFT_AFTER_SAVE.hit();
            entries.clear();
        }
        for (Message durable : gathered) {
            onDurable.accept(durable);
        }
        gathered.clear();
        gatheredBytes = 0;
    }

    private void writeHardState() throws IOException {
        takeAdvancedCommit();
        if (!latest.equals(written)) {
            wal.append(List.of(), latest);
            written = latest;
        }
    }

    private long lastGathered() {
        return entries.getLast().index();
    }

    private static long sizeBytes(Work work) {
        return work instanceof Append append ? MessageSize.bytesOf(append.message()) : 0;
    }

    /** The fill level of the input queue. */
    public QueueView queue() {
        return inbox;
    }
}
