package dev.cairn.virtual;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A disk that can lose power: records the writes in order, and when each sync ends. Confined to one thread.
 *
 * <p><b>Time.</b> Programs take no simulated time, but syncs do: each one lasts as long as configured, and operations
 * issued after it take effect when it has ended ({@link #freeAt}). A power cut at a given time discards all operations
 * with a later time, as if the program had been blocked in a sync.
 *
 * <p><b>What survives a power cut.</b> Everything that a completed sync covers survives. Of all other writes a random
 * part survives, from nothing to everything, in units of sectors. Changes of directories behave as in a journaling file
 * system: if they were not synced, a random number of the earliest ones survives, in order.
 */
public final class PowerCutDisk extends MemoryDisk {
    private static final int SECTOR = 512;

    /** Which writes survive if they were not synced. */
    private enum Survival {
        NOTHING,
        EVERYTHING,
        /** A number of the earliest operations, and the first sectors of the next one. */
        PREFIX,
        /** Random sectors. */
        SECTORS,
        /** Everything but the last sector of the last write. Only after {@link #cutDuringSync}. */
        ALL_BUT_THE_END,
    }

    private abstract static sealed class Operation {
        final Inode on;
        final long issuedAt;
        long syncedAt = Long.MAX_VALUE;

        Operation(Inode on, long issuedAt) {
            this.on = on;
            this.issuedAt = issuedAt;
        }
    }

    private static final class Write extends Operation {
        final long at;
        /** Null for zeros. */
        final byte @Nullable [] bytes;

        final int length;

        Write(Inode.File on, long issuedAt, long at, byte @Nullable [] bytes, int length) {
            super(on, issuedAt);
            this.at = at;
            this.bytes = bytes;
            this.length = length;
        }
    }

    private static final class Truncate extends Operation {
        final long size;

        Truncate(Inode.File on, long issuedAt, long size) {
            super(on, issuedAt);
            this.size = size;
        }
    }

    /** A change of names within a directory, or in two directories for a move. */
    private static final class Rename extends Operation {
        final Inode.@Nullable Directory fromDirectory;
        final @Nullable String from;
        final @Nullable String to;
        final @Nullable Inode node;

        Rename(
                Inode.Directory toDirectory,
                long issuedAt,
                Inode.@Nullable Directory fromDirectory,
                @Nullable String from,
                @Nullable String to,
                @Nullable Inode node) {
            super(toDirectory, issuedAt);
            this.fromDirectory = fromDirectory;
            this.from = from;
            this.to = to;
            this.node = node;
        }

        void apply(boolean durable) {
            if (fromDirectory != null && from != null) {
                names(fromDirectory, durable).remove(from);
            }
            if (to != null && node != null) {
                names((Inode.Directory) on, durable).put(to, node);
            }
        }

        private static Map<String, Inode> names(Inode.Directory directory, boolean durable) {
            return durable ? directory.durable : directory.visible;
        }
    }

    private final LongSupplier clock;
    private final SplittableRandom random;
    private final LongSupplier syncNanos;
    private final List<Operation> journal = new ArrayList<>();
    private long freeAt;
    private long operationsUntilCut = Long.MAX_VALUE;
    private boolean cut;
    private boolean tearing;
    private boolean lying;
    private int starts;
    private long torn;
    private int exchanges;

    /**
     * @param clock the simulated time
     * @param syncNanos returns the duration of each sync
     */
    public PowerCutDisk(LongSupplier clock, SplittableRandom random, LongSupplier syncNanos) {
        this.clock = clock;
        this.random = random;
        this.syncNanos = syncNanos;
    }

    /** When all operations issued so far will have been completed. */
    public long freeAt() {
        return Math.max(freeAt, clock.getAsLong());
    }

    /** The number of power cuts that lost written data. */
    public long losses() {
        return torn;
    }

    /** Until the next restart, the disk reports syncs as complete without doing them. Used for a planted bug. */
    public void lie() {
        lying = true;
    }

    /** The power fails during an operation, after this many more operations; that operation throws {@link PowerCut}. */
    public void cutAfter(long operations) {
        operationsUntilCut = operations;
        tearing = false;
    }

    /** The power fails during the next sync, and the last write before it loses its last sector. */
    public void cutDuringSync() {
        tearing = true;
    }

    /** Whether {@link PowerCut} was thrown; every later operation throws it too. */
    public boolean isCut() {
        return cut;
    }

    /** How often a store on this machine was replaced by another one. */
    public int exchanges() {
        return exchanges;
    }

    public void exchanged() {
        exchanges++;
    }

    /** Counts one operation of the machine. */
    public void beforeOperation() {
        if (cut || operationsUntilCut-- <= 0) {
            cut = true;
            throw new PowerCut();
        }
    }

    /** Restores the power: nothing is open, and only data that survived exists. */
    public void restart() {
        long now = clock.getAsLong();
        Survival survival = tearing
                ? Survival.ALL_BUT_THE_END
                : Survival.values()[random.nextInt(Survival.ALL_BUT_THE_END.ordinal())];
        journal.removeIf(operation -> operation.issuedAt > now);
        List<Operation> unsynced =
                journal.stream().filter(operation -> operation.syncedAt > now).toList();
        int survivors = unsynced.isEmpty() ? 0 : random.nextInt(unsynced.size() + 1);
        long changesOfNames = unsynced.stream().filter(Rename.class::isInstance).count();
        long namesLeft = changesOfNames == 0 ? 0 : random.nextLong(changesOfNames + 1);
        for (Operation operation : journal) {
            boolean synced = operation.syncedAt <= now;
            if (operation instanceof Rename rename) {
                if (synced || namesLeft-- > 0) {
                    rename.apply(true);
                }
            } else if (synced || survival == Survival.EVERYTHING) {
                apply(operation);
            } else if (survival == Survival.ALL_BUT_THE_END) {
                if (operation == unsynced.getLast() && operation instanceof Write write) {
                    applyFirstSectors(write, (int) ((write.at + write.length - 1) / SECTOR - write.at / SECTOR));
                } else {
                    apply(operation);
                }
            } else if (survival == Survival.SECTORS) {
                applySectors(operation);
            } else if (survival == Survival.PREFIX) {
                int here = unsynced.indexOf(operation);
                if (here < survivors) {
                    apply(operation);
                } else if (here == survivors && operation instanceof Write write) {
                    applyFirstSectors(write, random.nextInt(write.length / SECTOR + 1));
                }
            }
        }
        if (!unsynced.isEmpty() && survival != Survival.EVERYTHING) {
            torn++;
        }
        journal.clear();
        reset(root());
        freeAt = now;
        cut = false;
        tearing = false;
        lying = false;
        operationsUntilCut = Long.MAX_VALUE;
        starts++;
    }

    private static void reset(Inode.Directory directory) {
        directory.visible = new ConcurrentSkipListMap<>(directory.durable);
        for (Inode node : directory.visible.values()) {
            if (node instanceof Inode.Directory inner) {
                reset(inner);
            } else if (node instanceof Inode.File file) {
                file.visible = new Content(file.durable);
            }
        }
    }

    private static void apply(Operation operation) {
        if (operation instanceof Write write) {
            ((Inode.File) write.on).durable.write(write.at, write.bytes, 0, write.length);
        } else if (operation instanceof Truncate truncate) {
            ((Inode.File) truncate.on).durable.truncate(truncate.size);
        } else if (operation instanceof Rename rename) {
            rename.apply(true);
        }
    }

    private void applySectors(Operation operation) {
        if (operation instanceof Write write) {
            Content content = ((Inode.File) write.on).durable;
            int done = 0;
            while (done < write.length) {
                // Sectors are aligned on the disk, not relative to the write.
                int count = (int) Math.min(SECTOR - (write.at + done) % SECTOR, write.length - done);
                if (random.nextBoolean()) {
                    content.write(write.at + done, write.bytes, done, count);
                }
                done += count;
            }
        } else {
            // The size of a file is recorded in the journal, which preserves the order.
            apply(operation);
        }
    }

    private static void applyFirstSectors(Write write, int sectors) {
        long end = (write.at / SECTOR + sectors) * SECTOR;
        int length = (int) Math.min(write.length, Math.max(0, end - write.at));
        if (length > 0) {
            ((Inode.File) write.on).durable.write(write.at, write.bytes, 0, length);
        }
    }

    // The operations of the file system.

    @Override
    int starts() {
        return starts;
    }

    @Override
    void write(Inode.File file, long at, byte[] bytes) {
        beforeOperation();
        Write write = new Write(file, freeAt(), at, unlessZeros(bytes), bytes.length);
        file.visible.write(at, write.bytes, 0, bytes.length);
        journal.add(write);
    }

    @Override
    void truncate(Inode.File file, long size) {
        beforeOperation();
        file.visible.truncate(size);
        journal.add(new Truncate(file, freeAt(), size));
    }

    @Override
    void link(Inode.Directory directory, String name, Inode node) {
        beforeOperation();
        rename(new Rename(directory, freeAt(), null, null, name, node));
    }

    @Override
    void unlink(Inode.Directory directory, String name) {
        beforeOperation();
        rename(new Rename(directory, freeAt(), directory, name, null, null));
    }

    @Override
    void move(Inode.Directory from, String name, Inode.Directory to, String newName, Inode node) {
        beforeOperation();
        rename(new Rename(to, freeAt(), from, name, newName, node));
    }

    private void rename(Rename rename) {
        rename.apply(false);
        journal.add(rename);
    }

    @Override
    void sync(Inode node) {
        cut |= tearing;
        beforeOperation();
        if (lying) {
            return;
        }
        freeAt = freeAt() + syncNanos.getAsLong();
        for (Operation operation : journal) {
            if (operation.on == node && operation.syncedAt == Long.MAX_VALUE) {
                operation.syncedAt = freeAt;
            }
        }
        settle();
    }

    /** Removes operations from the journal that are already durable. */
    private void settle() {
        long now = clock.getAsLong();
        if (journal.size() < 64) {
            return;
        }
        boolean inOrder = true;
        List<Operation> rest = new ArrayList<>();
        List<Inode> waiting = new ArrayList<>();
        for (Operation operation : journal) {
            // A change of names may affect two directories, so these changes must stay in order.
            boolean name = operation instanceof Rename;
            if (operation.syncedAt <= now && !waiting.contains(operation.on) && (inOrder || !name)) {
                apply(operation);
            } else {
                rest.add(operation);
                waiting.add(operation.on);
                inOrder &= !name;
            }
        }
        journal.clear();
        journal.addAll(rest);
    }
}
