package dev.cairn.member.apply;

import dev.cairn.loops.Duty;
import dev.cairn.loops.Mailbox;
import dev.cairn.loops.QueueView;
import dev.cairn.raft.message.ConfChange;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.Message;
import dev.cairn.raft.message.Snapshot;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Applies committed entries in log order. Fed by the Raft loop; confined to its own thread. Blocks while
 * the data that waits to be written to disk has reached its bound, while compacted history fills the store, while a
 * received store is installed, and for the rest of the scan that attaches keys to leases when an entry revokes one.
 *
 * <p>Accepts every batch, however long the queue is: the core hands out at most {@code maxCommittedSizePerReady} bytes
 * of entries before they are reported as applied.
 *
 * <p>After a start, and after a snapshot has replaced the store, it attaches the stored keys to their leases in steps:
 * one step after each turn that applied entries, and continuous steps while there are none to apply. A step does not
 * count as work, so a thread that is to stop does so between two steps.
 *
 * <p>The applied index is published after the effects of the entry are visible to readers, so a reader that sees the
 * index also sees the effects.
 */
public final class ApplyLoop implements Duty {
    /**
     * The size at which the queue is reported as full; it is not enforced. The number of batches for the core's limit
     * in bytes depends on the size of the entries.
     */
    private static final int QUEUED_MAX = 4096;

    /** Receives each applied entry. Called on the apply loop. */
    public interface EntryListener {
        void applied(long index, long term);
    }

    private final Applier applier;
    private final Consumer<Entry> beforeEntry;
    private final EntryListener onEntry;
    private final Mailbox<Message> inbox;
    private final BiConsumer<Message, List<ConfChange>> onApplied;
    private final Installation installation;
    private final AtomicLong appliedIndex;

    /** Whether more keys are to be attached when there is no other work, and the time of the last turn. */
    private boolean attaching;

    private long nowNanos;

    /** Replaces the store with that of a snapshot. Called on the apply loop. */
    public interface Installation {
        void install(Snapshot snapshot) throws IOException;

        /** The snapshot of this append is installed, and readers see its index. */
        default void installed(Message append) {}
    }

    /**
     * @param appliedIndex holds the last entry in the store; only this loop advances it
     * @param beforeEntry receives each entry before it is applied
     * @param onEntry receives each entry once it is applied
     * @param onApplied receives each batch once all of it is applied, with the configuration changes that the core has
     *     to apply
     * @param wake wakes the thread that runs this loop
     */
    public ApplyLoop(
            Applier applier,
            AtomicLong appliedIndex,
            Consumer<Entry> beforeEntry,
            EntryListener onEntry,
            BiConsumer<Message, List<ConfChange>> onApplied,
            Installation installation,
            Runnable wake) {
        this.installation = installation;
        this.applier = applier;
        this.beforeEntry = beforeEntry;
        this.onEntry = onEntry;
        this.appliedIndex = appliedIndex;
        this.onApplied = onApplied;
        this.inbox = new Mailbox<>(QUEUED_MAX, Long.MAX_VALUE, message -> 1, wake);
    }

    /** Installs the snapshot of the message, after everything that was submitted before. Raft loop only. */
    public void install(Message message) {
        submit(message);
    }

    /** Applies the entries of the message. Raft loop only. */
    public void submit(Message message) {
        inbox.put(message);
    }

    /** The last entry whose effects are visible to readers. Any thread. */
    public long appliedIndex() {
        return appliedIndex.get();
    }

    private void install(Message message, Snapshot snapshot) throws IOException {
        installation.install(snapshot);
        appliedIndex.set(snapshot.metadata().index());
        onEntry.applied(snapshot.metadata().index(), snapshot.metadata().term());
        installation.installed(message);
    }

    @Override
    public int doWork(long nowNanos) throws IOException {
        int work = applyAll();
        attaching = applier.attachMore();
        this.nowNanos = nowNanos;
        return work;
    }

    @Override
    public long nextDeadlineNanos() {
        return attaching ? nowNanos : Long.MAX_VALUE;
    }

    private int applyAll() throws IOException {
        int work = 0;
        Message batch;
        // Batches that arrive meanwhile wait for the next turn, so that each turn ends.
        for (int left = inbox.size(); left > 0 && (batch = inbox.poll()) != null; left--) {
            Snapshot snapshot = batch.snapshot();
            if (snapshot != null) {
                install(batch, snapshot);
                work++;
                continue;
            }
            List<ConfChange> confChanges = List.of();
            for (Entry entry : batch.entries()) {
                if (entry.index() <= appliedIndex.get()) {
                    continue;
                }
                beforeEntry.accept(entry);
                ConfChange change = applier.apply(entry);
                if (change != null) {
                    confChanges = confChanges.isEmpty() ? new ArrayList<>() : confChanges;
                    confChanges.add(change);
                }
                appliedIndex.set(entry.index());
                onEntry.applied(entry.index(), entry.term());
                work++;
            }
            onApplied.accept(batch, confChanges);
            work++;
        }
        return work;
    }

    /** The fill level of the input queue. */
    public QueueView queue() {
        return inbox;
    }
}
