package dev.cairn.storage.install;

import com.google.common.base.Suppliers;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cairn.auth.AuthStore;
import dev.cairn.auth.UserTokens;
import dev.cairn.failpoint.FailPoint;
import dev.cairn.files.Directories;
import dev.cairn.files.DiskReserve;
import dev.cairn.files.RegularFiles;
import dev.cairn.lease.ExpirySink;
import dev.cairn.lease.Lessor;
import dev.cairn.lease.LessorOptions;
import dev.cairn.member.apply.Alarms;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.snapshot.ReceivedStores;
import dev.cairn.mvcc.AppliedState;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.Tables;
import dev.cairn.mvcc.snapshot.StoreReplacement;
import dev.cairn.mvcc.snapshot.StoreStream;
import dev.cairn.peers.SnapshotSink;
import dev.cairn.raft.message.Message;
import dev.cairn.raft.message.Snapshot;
import dev.cairn.raft.message.SnapshotMetadata;
import dev.cairn.wal.SnapStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Receives databases that leaders send to this member. Each database is written to {@code member/snap}, synced,
 * imported into a new store next to the current one, and checked, all before its message is passed to the Raft core. So
 * the slow work is done when the core receives the message, and an invalid database can still be rejected to its
 * sender.
 *
 * <p>Thread-safe. {@link #receive} and its sinks block and run on the transport's executor; {@link #take} runs on the
 * apply loop.
 *
 * <p><b>Bounds.</b> The store stream that has begun last is imported while it arrives. Everything else is imported from
 * its file, one at a time, while its sender waits. At most {@link #PREPARED_MAX} stores wait until the core has
 * accepted their message. Beyond that the oldest is deleted, and is imported again from its file if it is needed after
 * all.
 */
public final class IncomingSnapshots implements ReceivedStores, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(IncomingSnapshots.class);
    private static final int PREPARED_MAX = 2;

    /** One failure may be that of a transfer. This many in a row have a cause that lasts. */
    private static final int REPEATED_FAILURES = 3;

    private final MemberIdentity identity;
    private final SnapStore files;
    private final Path snap;
    private final Listener listener;
    private final StagingStores staging;
    private final AtomicLong lastTemporary = new AtomicLong();
    private final AtomicLong failuresInARow = new AtomicLong();
    private volatile @Nullable Exception lastFailure;

    /** Held during an import. */
    private final Object importing = new Object();

    private final Executor removing;

    /** Asked only when there is a peer, because the answer loads a native library. */
    private final BooleanSupplier takesStoreStreams;

    /** The one store that may be unfinished while its stream arrives. */
    @GuardedBy("prepared")
    private @Nullable ArrivingStore arriving;

    /** By index. */
    @GuardedBy("prepared")
    private final NavigableMap<Long, Prepared> prepared = new TreeMap<>();

    /** The smallest index in the map. Written while the map is locked. */
    private volatile long leastPrepared = Long.MAX_VALUE;

    /** The last entry that the member is known to have applied. Written by the apply loop. */
    private volatile long appliedIndex;

    @GuardedBy("prepared")
    private boolean closed;

    private record Prepared(StoreReplacement store, Path directory) {
        void remove() {
            store.close();
            StagingStores.removeUnused(directory);
        }
    }

    /**
     * @param snap the directory for databases until they are applied
     * @param lmdb the directory of the member's store
     * @param stores returns the options of a store in one of its subdirectories
     * @param removing runs the removal of stores that are not needed
     */
    public IncomingSnapshots(
            MemberIdentity identity,
            SnapStore files,
            Path snap,
            Path lmdb,
            Function<Path, StoreOptions> stores,
            Executor removing,
            Listener listener) {
        this.removing = removing;
        this.identity = identity;
        this.files = files;
        this.snap = snap;
        // The member serves meanwhile, so an import leaves it a core.
        this.staging = new StagingStores(lmdb, stores.andThen(all -> all.withImportThreads(all.importThreads() - 1)));
        this.takesStoreStreams = Suppliers.memoize(() -> StreamImport.isPossible(stores.apply(lmdb)))::get;
        this.listener = listener;
    }

    /** Whether {@link #receive} also takes a {@link StoreStream}. */
    public boolean takesStoreStreams() {
        return takesStoreStreams.getAsBoolean();
    }

    /** Starts to receive a database. */
    public SnapshotSink receive(Message message) throws IOException {
        Snapshot snapshot = message.snapshot();
        if (snapshot == null || snapshot.isEmpty()) {
            throw new IOException("message has no snapshot");
        }
        try {
            return new Sink(snapshot);
        } catch (IOException e) {
            failed(e);
            throw e;
        }
    }

    private void failed(Exception failure) {
        lastFailure = failure;
        failuresInARow.incrementAndGet();
    }

    @Override
    public @Nullable Exception repeatedFailure() {
        return failuresInARow.get() >= REPEATED_FAILURES ? lastFailure : null;
    }

    private final class Sink implements SnapshotSink {
        private final Snapshot snapshot;
        private final Path temporary;
        private final FileChannel channel;
        private final DiskReserve reserve = DiskReserve.before(snap, 0);
        private final long begunNanos = System.nanoTime();
        private boolean begun;
        private @Nullable ArrivingStore store;

        Sink(Snapshot snapshot) throws IOException {
            this.snapshot = snapshot;
            // Files with this prefix are removed at the next start.
            temporary = snap.resolve("tmp" + lastTemporary.incrementAndGet());
            channel = RegularFiles.openPrivate(
                    temporary,
                    StandardOpenOption.CREATE,
                    StandardOpenOption.TRUNCATE_EXISTING,
                    StandardOpenOption.WRITE);
        }

        @Override
        public void write(ByteBuffer bytes) throws IOException {
            if (dropIfOutdated()) {
                return;
            }
            try {
                if (!begun && StoreStream.isAtStart(bytes)) {
                    store = new ArrivingStore(temporary, staging);
                    replaceArriving(store);
                }
                begun = true;
                reserve.take(bytes.remaining());
                RegularFiles.writeFully(channel, bytes.duplicate());
                if (store != null) {
                    store.write(bytes);
                }
            } catch (IOException | RuntimeException e) {
                failed(e);
                throw e;
            }
        }

        /** The core ignores such a snapshot. Its sender needs that answer, so the transfer must not fail. */
        private boolean dropIfOutdated() {
            boolean outdated = snapshot.metadata().index() <= appliedIndex;
            if (outdated && channel.isOpen()) {
                abort();
            }
            return outdated;
        }

        @Override
        public void commit() throws IOException {
            if (dropIfOutdated()) {
                return;
            }
            try {
                long syncing = System.nanoTime();
                channel.force(true);
                listener.databaseSynced(System.nanoTime() - syncing);
                channel.close();
                // The file gets its final name only after the checks, because the log may already refer to an earlier
                // transfer of the same snapshot.
                Path built = store == null ? null : store.finish();
                Prepared fresh = open(built == null ? imported(temporary, snapshot) : built, temporary, snapshot);
                try {
                    Files.move(
                            temporary, files.databaseFile(snapshot.metadata().index()), StandardCopyOption.ATOMIC_MOVE);
                    FailPoint.SNAP_DB_RENAME_BEFORE_DIR_SYNC.hit();
                    FailPoint.SNAP_DB_DIR_SYNC_ERROR.fail(IOException::new);
                    Directories.sync(snap);
                } catch (IOException e) {
                    fresh.remove();
                    throw e;
                }
                keep(fresh);
                failuresInARow.set(0);
                listener.databaseSaved(System.nanoTime() - begunNanos);
            } catch (IOException | RuntimeException e) {
                failed(e);
                abort();
                throw e;
            }
        }

        @Override
        public void abort() {
            if (store != null) {
                store.discard();
            }
            try {
                channel.close();
                Files.deleteIfExists(temporary);
            } catch (IOException e) {
                LOG.atWarn()
                        .setMessage("failed to remove incomplete database snapshot")
                        .addKeyValue("path", temporary)
                        .setCause(e)
                        .log();
            }
        }
    }

    /** A sender that has stalled must not keep the next one from this place. */
    private void replaceArriving(ArrivingStore next) {
        ArrivingStore superfluous;
        synchronized (prepared) {
            superfluous = closed ? next : arriving;
            arriving = next;
        }
        if (superfluous != null) {
            superfluous.discard();
        }
    }

    /** Imports the file of a snapshot, and returns the directory of the new store. */
    private Path imported(Path database, Snapshot snapshot) throws IOException {
        synchronized (importing) {
            Path directory = staging.create();
            try {
                DatabaseImport.run(database, staging.options(directory), snapshot);
                return directory;
            } catch (IOException | RuntimeException e) {
                StagingStores.removeUnused(directory);
                throw asInvalid(database, e);
            }
        }
    }

    /** Opens and checks a new store. Deletes it if that fails. */
    private Prepared open(Path directory, Path database, Snapshot snapshot) throws IOException {
        StoreReplacement store = null;
        try {
            store = StoreReplacement.open(staging.options(directory));
            check(database, store, snapshot.metadata());
            return new Prepared(store, directory);
        } catch (IOException | RuntimeException e) {
            if (store != null) {
                store.close();
            }
            StagingStores.removeUnused(directory);
            throw asInvalid(database, e);
        }
    }

    /** The parts of a member refuse invalid rows with unchecked exceptions. Other unchecked ones are thrown. */
    private static IOException asInvalid(Path database, Exception failure) {
        return switch (failure) {
            case IOException checked -> checked;
            case IllegalStateException _, IllegalArgumentException _, UncheckedIOException _ ->
                new IOException("invalid database " + database + ": " + failure.getMessage(), failure);
            default -> throw (RuntimeException) failure;
        };
    }

    /** Checks that all parts can be restored from the store, so that nothing fails once it is in use. */
    private void check(Path database, StoreReplacement store, SnapshotMetadata metadata) throws IOException {
        AppliedState applied = store.applied();
        if (applied.index() != metadata.index() || applied.term() != metadata.term()) {
            throw new IOException("database " + database + " has applied index " + applied.index() + " and term "
                    + applied.term() + ", but the snapshot has index " + metadata.index() + " and term "
                    + metadata.term());
        }
        Tables tables = store.tables();
        Cluster.View members = new Cluster(identity, tables).view();
        if (members.members().isEmpty()) {
            throw new IOException("database " + database + " has no members");
        }
        new Alarms(tables);
        new Lessor(tables, LessorOptions.forElection(10, 100), ExpirySink.NONE, System.nanoTime()).restore();
        new AuthStore(tables, UserTokens.STATELESS).restore();
    }

    private void keep(Prepared fresh) {
        List<Prepared> superfluous = new ArrayList<>();
        synchronized (prepared) {
            if (closed) {
                superfluous.add(fresh);
            } else {
                Prepared before = prepared.put(fresh.store().applied().index(), fresh);
                if (before != null) {
                    superfluous.add(before);
                }
                while (prepared.size() > PREPARED_MAX) {
                    superfluous.add(prepared.pollFirstEntry().getValue());
                }
                updateLeastPrepared();
            }
        }
        superfluous.forEach(Prepared::remove);
    }

    /**
     * Returns the store for a snapshot that the core has accepted; the caller closes it. Deletes the stores of earlier
     * snapshots. Apply loop only.
     *
     * @throws IOException when there is no such store and it cannot be imported again
     */
    @Override
    public StoreReplacement take(SnapshotMetadata metadata) throws IOException {
        Prepared found;
        List<Prepared> superfluous;
        synchronized (prepared) {
            found = prepared.remove(metadata.index());
            NavigableMap<Long, Prepared> earlier = prepared.headMap(metadata.index(), false);
            superfluous = List.copyOf(earlier.values());
            earlier.clear();
            updateLeastPrepared();
        }
        superfluous.forEach(Prepared::remove);
        if (found == null) {
            Path database = files.databaseFile(metadata.index());
            Snapshot snapshot = files.load(metadata);
            found = open(imported(database, snapshot), database, snapshot);
        }
        return found.store();
    }

    @GuardedBy("prepared")
    private void updateLeastPrepared() {
        leastPrepared = prepared.isEmpty() ? Long.MAX_VALUE : prepared.firstKey();
    }

    /**
     * An entry has been applied, so the core no longer accepts snapshots up to its index. Apply loop only; does not
     * block.
     */
    @Override
    public void onApplied(long index) {
        appliedIndex = index;
        if (index < leastPrepared) {
            return;
        }
        List<Prepared> overtaken;
        synchronized (prepared) {
            NavigableMap<Long, Prepared> earlier = prepared.headMap(index, true);
            overtaken = List.copyOf(earlier.values());
            earlier.clear();
            updateLeastPrepared();
        }
        try {
            removing.execute(() -> overtaken.forEach(Prepared::remove));
        } catch (RejectedExecutionException e) {
            // The member is stopping. The next start removes them.
            LOG.atDebug()
                    .setMessage("member is stopping; unused stores are removed at the next start")
                    .log();
        }
    }

    /** The store durably includes this entry, so databases up to it are no longer needed. */
    @Override
    public void installed(long index) throws IOException {
        appliedIndex = Math.max(appliedIndex, index);
        files.purgeDatabases(index + 1);
    }

    /** Closes and deletes the prepared stores. */
    @Override
    public void close() {
        List<Prepared> left;
        ArrivingStore unfinished;
        synchronized (prepared) {
            closed = true;
            unfinished = arriving;
            left = List.copyOf(prepared.values());
            prepared.clear();
            updateLeastPrepared();
        }
        left.forEach(Prepared::remove);
        if (unfinished != null) {
            unfinished.discard();
        }
    }
}
