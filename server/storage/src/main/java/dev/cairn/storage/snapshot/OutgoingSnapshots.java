package dev.cairn.storage.snapshot;

import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.ConfStateFormat;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.membership.V2StoreFormat;
import dev.cairn.member.snapshot.DamageHandOver;
import dev.cairn.mvcc.DamagedStoreException;
import dev.cairn.mvcc.backend.BackendException;
import dev.cairn.mvcc.snapshot.StoreImage;
import dev.cairn.mvcc.snapshot.StoreStreamWriter;
import dev.cairn.mvcc.store.StoreExports;
import dev.cairn.peers.SnapshotFormat;
import dev.cairn.peers.SnapshotSource;
import dev.cairn.raft.message.Message;
import dev.cairn.raft.message.Snapshot;
import dev.cairn.raft.message.SnapshotMetadata;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends snapshots to followers that need entries which the leader has already dropped.
 *
 * <p>The core's message names an index of the past. The member sends the current content of the store instead. It sets
 * the index, term and configuration of the message from the same store image, so that message and database always
 * match.
 *
 * <p>The Raft loop calls {@link #send}, which only queues the work. The executor takes the image and, for etcd's
 * format, computes its length; the database is generated while it is sent. The apply and log loops continue meanwhile.
 * Revisions in the image cannot be compacted until it is closed.
 *
 * <p><b>Damage</b>, whether this member or the receiver finds it, fails the snapshot, but not the member.
 * {@link DamageHandOver} then lets another one send.
 *
 * <p><b>Bounds.</b> At most {@link #SNAPSHOTS_MAX} members at a time, with one snapshot each. Further snapshots are
 * reported as failed, and the core tries again. Each takes as much memory as a client's backup (see
 * {@link SnapshotStreams}).
 */
public final class OutgoingSnapshots implements DamageHandOver.Sender {
    /** The largest number of snapshots in flight, as in etcd. */
    public static final int SNAPSHOTS_MAX = 16;

    private static final Logger LOG = LoggerFactory.getLogger(OutgoingSnapshots.class);

    private final MemberIdentity identity;
    private final StoreExports store;
    private final Executor executor;
    private final LongConsumer onLost;

    /** The members that are being sent a snapshot. */
    private final Set<Long> inFlight = ConcurrentHashMap.newKeySet();

    private final Set<Long> unserved = ConcurrentHashMap.newKeySet();

    /**
     * @param executor prepares the snapshots
     * @param onLost receives the member of a snapshot that failed before it was passed to the transport
     */
    public OutgoingSnapshots(MemberIdentity identity, StoreExports store, Executor executor, LongConsumer onLost) {
        this.identity = identity;
        this.store = store;
        this.executor = executor;
        this.onLost = onLost;
    }

    /**
     * Sends a snapshot to the receiver of the message. Raft loop; never blocks.
     *
     * @param transport takes the prepared snapshot, on any thread, and reports its result itself
     */
    public void send(Message message, SnapshotFormat format, Consumer<SnapshotSource> transport) {
        long member = message.to();
        if (!unserved.isEmpty()) {
            unserved.add(member);
            onLost.accept(member);
            return;
        }
        if (inFlight.size() >= SNAPSHOTS_MAX || !inFlight.add(member)) {
            onLost.accept(member);
            return;
        }

        try {
            executor.execute(() -> prepare(message, format, transport));
        } catch (RejectedExecutionException e) {
            lost(member);
        }
    }

    @Override
    public Set<Long> unserved() {
        return Set.copyOf(unserved);
    }

    @Override
    public void retry() {
        unserved.clear();
    }

    private <T> T readFor(long member, Supplier<T> reading) {
        try {
            return store.toleratingDamage(reading::get);
        } catch (DamagedStoreException | BackendException e) {
            unserved.add(member);
            throw e;
        }
    }

    private void lost(long member) {
        inFlight.remove(member);
        onLost.accept(member);
    }

    private void prepare(Message message, SnapshotFormat format, Consumer<SnapshotSource> transport) {
        Outgoing outgoing;
        try {
            outgoing = new Outgoing(message, format);
        } catch (RuntimeException e) {
            LOG.atWarn()
                    .setMessage("failed to prepare a database snapshot")
                    .addKeyValue("remote-peer-id", MemberIdentity.hex(message.to()))
                    .setCause(e)
                    .log();
            lost(message.to());
            return;
        }
        transport.accept(outgoing);
    }

    private final class Outgoing implements SnapshotSource {
        private final Message message;
        private final SnapshotFormat format;
        private final StoreImage image;
        private final Consumer<ByteBuffer> content;

        Outgoing(Message wanted, SnapshotFormat format) {
            this.format = format;
            image = store.image();
            try {
                Cluster.View members = new Cluster(identity, new ImageTables(image)).view();
                SnapshotMetadata metadata = new SnapshotMetadata(
                        ConfStateFormat.confState(members),
                        image.applied().index(),
                        image.applied().term());
                message = wanted.toBuilder()
                        .snapshot(new Snapshot(V2StoreFormat.encode(members), metadata))
                        .build();
                content = switch (format) {
                    case DATABASE -> planned(DatabaseSource.forMember(image, members.storageVersion()))::fill;
                    case STORE_STREAM -> new StoreStreamWriter(image)::fill;
                };
            } catch (RuntimeException e) {
                image.close();
                throw e;
            }
        }

        private DatabaseSource planned(DatabaseSource database) {
            boolean planned = false;
            while (!planned) {
                planned = readFor(message.to(), database::plan);
            }
            return database;
        }

        @Override
        public SnapshotFormat format() {
            return format;
        }

        @Override
        public void refusedAsDamaged() {
            unserved.add(message.to());
            // The scrub follows up on a failure that was tolerated.
            store.toleratingDamage(() -> image.damaged("a member has found that the content does not match its hash"));
        }

        @Override
        public Message message() {
            return message;
        }

        @Override
        public InputStream open() {
            return new DatabaseStream(message.to(), content);
        }

        @Override
        public void release(boolean delivered) {
            image.close();
            inFlight.remove(message.to());
        }
    }

    /** The database as a stream. Confined to one thread at a time. */
    private final class DatabaseStream extends InputStream {
        private final long member;
        private final Consumer<ByteBuffer> content;
        private final byte[] single = new byte[1];

        DatabaseStream(long member, Consumer<ByteBuffer> content) {
            this.member = member;
            this.content = content;
        }

        @Override
        public int read() {
            return read(single, 0, 1) < 0 ? -1 : single[0] & 0xFF;
        }

        @Override
        public int read(byte[] to, int offset, int length) {
            if (length == 0) {
                return 0;
            }
            ByteBuffer room = ByteBuffer.wrap(to, offset, length);
            int count = readFor(member, () -> {
                content.accept(room);
                return length - room.remaining();
            });
            return count == 0 ? -1 : count;
        }
    }
}
