package dev.cairn.lease;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import dev.cairn.failpoint.FailPoint;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.mvcc.LeaseAttachments;
import dev.cairn.mvcc.LeasedKey;
import dev.cairn.mvcc.LeasedKeyLookup;
import dev.cairn.mvcc.StoreLimits;
import dev.cairn.mvcc.Table;
import dev.cairn.mvcc.Tables;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Holds all leases of the member, their attached keys and, on the leader, the time at which each lease expires.
 *
 * <h2>Roles</h2>
 *
 * <p>The Raft log determines which leases exist. Only the leader, the <em>primary</em>, measures time. A lessor starts
 * as secondary. {@link #promote} makes it primary and gives every lease its full TTL, or what the last checkpoint left
 * of it, plus an extension, because the time that had already passed is unknown. {@link #demote} makes it secondary
 * again and discards the times. An expired lease still exists: it can no longer be renewed, but its keys are deleted
 * only when a proposed revocation is applied, on all members alike.
 *
 * <p>A primary cannot know that a successor has been elected. The caller of {@link #renew} must make sure that none was
 * elected longer ago than the extension, which the successor adds. So no renewal shortens that extension.
 *
 * <h2>Threads</h2>
 *
 * <ul>
 *   <li>Only the apply loop grants, revokes, checkpoints, attaches, detaches and restores. It does so in log order,
 *       except for the keys that the store attaches while it scans them.
 *   <li>One thread runs {@link #doWork}, the expiry duty.
 *   <li>Any thread may renew and query. A renewal takes no lock: it changes the expiry in the lease, and the wheel
 *       notices when the lease's old slot is due. It takes the lock only if a promotion has spread the lease, or
 *       if the lease has a checkpoint.
 *   <li>Any thread may promote and demote, in the order of the member's role changes. Both visit every lease with the
 *       lock held, which blocks grants and revocations.
 * </ul>
 *
 * <p>One lock guards the changes of role, the wheel and the planned checkpoints. Under it only
 * the sink is called, which does not block and whose own lock is the last one taken. Invariant under the lock: a lease
 * is in the wheel exactly when it is in the map and the lessor is primary. Its slot is due at most one tick after the
 * earlier of its expiry and its checkpoint or, for a lease past its expiry, after its next offer or scan.
 *
 * <h2>Keys</h2>
 *
 * <p>The lease table does not store the attached keys; each key names its lease. After {@link #restore} the attached
 * keys are therefore unknown until the store has scanned all its keys, which it does while entries are already being
 * applied. Until then no keys are returned and no lease is revoked:
 *
 * <ul>
 *   <li>When an entry revokes a lease, or its permission check depends on a lease's keys, the apply loop attaches all
 *       remaining keys first. The result is thus the same on all members.
 *   <li>A call that asks for the keys, or whose permission check depends on them, waits ({@link #whenAttached}). A
 *       request from another member is answered with "try again".
 *   <li>Nothing else needs the keys: grants, renewals, checkpoints, expiry and the list of leases use the leases only,
 *       and snapshots, backups and digests are made from the keys themselves.
 * </ul>
 *
 * <p>See {@link AttachmentProgress}. A lease with many keys holds only their revisions ({@link LeaseKeySet}), so
 * listing its keys reads the store.
 *
 * <h2>Time</h2>
 *
 * <p>Every {@code nowNanos} is a reading of one clock like {@link System#nanoTime}. Internally, times count from the
 * lessor's creation, so that the longest TTL, 285 years, cannot overflow. A reading before the creation counts as zero.
 *
 * <p>A lease does not age while renewals may not get through ({@link ClockStops}): while the member reports that it
 * {@linkplain #holdExpiry holds some up}, and while it fails to {@linkplain #tick show that it runs}. Such a lease
 * outlives its expiry, and meanwhile has a remaining TTL of 0.
 *
 * <h2>Bounds</h2>
 *
 * <p>Memory grows only with the leases, the attached keys and the waiting renewals. {@link LeaseLimits} bounds
 * the callbacks that wait for keys, and the checkpoints of each scan. The sink limits the number of pending
 * revocations.
 */
public final class Lessor implements LeaseAttachments {
    /** The id that means no lease. */
    public static final long NO_LEASE = 0;

    /** The longest TTL that may be requested. */
    public static final long MAX_TTL_SECONDS = 9_000_000_000L;

    /** The memory that a lease takes, with its entry in the map. */
    private static final int LEASE_BYTES = 128;

    /** A new leader writes its first checkpoints after this part of the interval. */
    private static final int FIRST_CHECKPOINT_DIVISOR = 32;

    static final int SCAN_MILLIS = 500;

    /**
     * How many leases expire per second after a promotion that spreads them. The value is etcd's, and far below the
     * rate at which leases can be revoked.
     */
    static final int SPREAD_PER_SECOND = 750;

    /** How long after an offer an expired lease is offered again if it still exists. */
    static final int OFFER_AGAIN_MILLIS = 3000;

    private static final int FREE_ID_ATTEMPTS_MAX = 100;
    private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

    private final Tables tables;
    private final LessorOptions options;
    private final LeaseLimits limits;
    private final ExpirySink sink;
    private final LeaseMeter meter;
    private final long originNanos;
    private final ConcurrentHashMap<Long, Lease> leases = new ConcurrentHashMap<>();

    /** Tasks that wait for an expired lease to be revoked. */
    private final ConcurrentHashMap<Long, List<Runnable>> waiting = new ConcurrentHashMap<>();

    // The sums over all leases. Written by the apply loop.
    private final AtomicLong keyHeapBytes = new AtomicLong();
    private final AtomicLong revocationBytes = new AtomicLong();

    private final AttachmentProgress attaching;

    /** Null until a store attaches its keys. */
    private volatile @Nullable LeasedKeyLookup lookup;

    private final Object lock = new Object();

    /**
     * Non-null exactly when this lessor is primary. The field is written, and the wheel is used, under the lock only.
     */
    private volatile @Nullable ExpiryWheel wheel;

    /** The time of the last promotion plus its extension. */
    @GuardedBy("lock")
    private long extendedToNanos;

    @GuardedBy("lock")
    private long promotedNanos;

    /** The term whose checkpoints count at a promotion. Written by the apply loop. */
    private volatile long previousTerm;

    private BooleanSupplier leads = () -> true;
    private final LongSupplier skippedNanos;

    /** Written under its own lock, because a change of role holds the lessor's for long. */
    private volatile ClockStops stops = ClockStops.NONE;

    private final Object stopsLock = new Object();

    /** Null before the first {@link #tick}. Written after {@link #stops}, and read before it. */
    private volatile @Nullable Tick lastTick;

    /** The times are readings of the clock, without its jumps. */
    private record Tick(long atNanos, long nextByNanos) {}

    /** Confined to the expiry duty. */
    private long nextScanNanos;

    /** Whether expired leases are waiting because the sink was full. Confined to the expiry duty. */
    private boolean backlog;

    /** Creates a lessor without leases; {@link #restore} loads those of the table. */
    public Lessor(Tables tables, LessorOptions options, ExpirySink sink, long nowNanos) {
        this(tables, options, sink, LeaseMeter.NONE, () -> 0, nowNanos);
    }

    /**
     * As {@link #Lessor(Tables, LessorOptions, ExpirySink, long)}, with a receiver of metrics.
     *
     * @param skippedNanos the sum of all jumps of a virtual clock, by which leases age in addition
     */
    public Lessor(
            Tables tables,
            LessorOptions options,
            ExpirySink sink,
            LeaseMeter meter,
            LongSupplier skippedNanos,
            long nowNanos) {
        this.skippedNanos = skippedNanos;
        this.tables = tables;
        this.options = options;
        this.limits = options.limits();
        this.attaching = new AttachmentProgress(limits.keyWaitersMax());
        this.sink = sink;
        this.meter = meter;
        this.originNanos = nowNanos;
    }

    /**
     * Sets the source of the member's role. Call before any other method; without it a primary lessor assumes that the
     * member is the leader.
     *
     * @param leads whether this member leads, as far as it knows, in the term for which it was promoted
     */
    public void setRoleSource(BooleanSupplier leads) {
        this.leads = leads;
    }

    // Called by the apply loop.

    /**
     * Discards everything and loads the lease table: at start, and after a snapshot has replaced the tables. The lessor
     * is then secondary. The store attaches the keys afterwards and calls {@link #attachedAll} when done. Entries may
     * be applied in the meantime, but no lease may be revoked before that.
     */
    public void restore() {
        attaching.begin();
        demote();
        synchronized (lock) {
            leases.clear();
        }
        keyHeapBytes.set(0);
        revocationBytes.set(0);
        tables.forEach(Table.LEASE, (key, value) -> {
            dev.cairn.proto.leasepb.Lease row = LeaseFormat.parse(key, value);
            long ttl = Math.max(row.getTTL(), options.minTtlSeconds());
            leases.put(
                    row.getID(),
                    new Lease(row.getID(), ttl, Checkpoint.of(row.getRemainingTTL(), row.getUnknownFields())));
        });
    }

    /** As {@link #grantExactly}, after raising the TTL to this member's minimum. */
    public long grant(long id, long ttlSeconds, long nowNanos) throws LeaseException {
        return grantExactly(id, Math.max(ttlSeconds, options.minTtlSeconds()), nowNanos);
    }

    /**
     * Grants a lease, and stores its TTL as it is. While this member leads, the lease still lives for at least this
     * member's minimum TTL, as after {@link #restore}.
     *
     * @param id from {@link #freeId}, or chosen by the client
     * @return the granted TTL
     * @throws LeaseException TTL_TOO_LARGE, LEASE_EXISTS, or LEASE_NOT_FOUND for {@link #NO_LEASE}
     */
    public long grantExactly(long id, long ttlSeconds, long nowNanos) throws LeaseException {
        if (id == NO_LEASE) {
            throw new LeaseException(LeaseException.Reason.LEASE_NOT_FOUND);
        }
        if (ttlSeconds > MAX_TTL_SECONDS) {
            throw new LeaseException(LeaseException.Reason.TTL_TOO_LARGE);
        }
        if (leases.containsKey(id)) {
            throw new LeaseException(LeaseException.Reason.LEASE_EXISTS);
        }
        Lease lease = new Lease(id, Math.max(ttlSeconds, options.minTtlSeconds()), Checkpoint.NONE);
        tables.put(Table.LEASE, LeaseFormat.key(id), LeaseFormat.value(id, ttlSeconds, Checkpoint.NONE));
        synchronized (lock) {
            ExpiryWheel wheel = this.wheel;
            if (wheel != null) {
                long now = elapsed(nowNanos);
                lease.setExpiry(later(now, lease.ttlSeconds));
                planCheckpoint(lease, now);
                file(wheel, lease);
            }
            attaching.grant(id);
            // Last, so that no renewal finds a lease without an expiry.
            leases.put(id, lease);
        }
        meter.onGrant(ttlSeconds);
        return ttlSeconds;
    }

    /**
     * Revokes a lease, expired or not.
     *
     * @return the attached keys, in key order, for the caller to delete in one revision of the store
     * @throws LeaseException LEASE_NOT_FOUND
     * @throws IllegalStateException when the store has not attached all keys yet: the missing ones would outlive their
     *     lease
     */
    public List<ByteString> revoke(long id) throws LeaseException {
        if (!attaching.isOver()) {
            throw new IllegalStateException("lease " + id + " is revoked before all keys are attached");
        }
        Lease lease = leases.get(id);
        if (lease == null) {
            throw new LeaseException(LeaseException.Reason.LEASE_NOT_FOUND);
        }
        // The write opens the log entry, so that a long lookup counts as its progress.
        tables.delete(Table.LEASE, LeaseFormat.key(id));
        List<ByteString> keys = Objects.requireNonNull(attachedKeys(id));
        keyHeapBytes.addAndGet(-lease.keyHeapBytes());
        revocationBytes.addAndGet(-lease.revocationBytes());
        synchronized (lock) {
            leases.remove(id);
            ExpiryWheel wheel = this.wheel;
            if (wheel != null) {
                wheel.remove(lease);
            }
        }
        settle(id);
        meter.onRevoke();
        return keys;
    }

    /** Called when the first entry of a term is applied, with the term of the entry before it. */
    public void setPreviousTerm(long term) {
        previousTerm = term;
    }

    /** Persists or clears the checkpoint of a lease. No effect if the lease does not exist. */
    public void checkpoint(long id, Checkpoint checkpoint, long nowNanos) {
        Lease lease = leases.get(id);
        if (lease == null) {
            return;
        }
        // The TTL in memory may be raised to this member's minimum, so the row keeps its own.
        ByteString key = LeaseFormat.key(id);
        long ttlSeconds = LeaseFormat.parse(key, Objects.requireNonNull(tables.get(Table.LEASE, key)))
                .getTTL();
        tables.put(Table.LEASE, key, LeaseFormat.value(id, ttlSeconds, checkpoint));
        synchronized (lock) {
            lease.checkpoint = checkpoint;
            lease.checkpointOffered &= checkpoint.seconds() > 0;
            lease.inherited &= checkpoint.seconds() > 0;
            ExpiryWheel wheel = this.wheel;
            if (wheel != null && !lease.isExpired(timeOf(lease, nowNanos))) {
                planCheckpoint(lease, elapsed(nowNanos));
                file(wheel, lease);
            }
        }
    }

    @Override
    public boolean exists(long lease) {
        return leases.containsKey(lease);
    }

    @Override
    public boolean wasRestored(long lease) {
        return exists(lease) && attaching.precedes(lease);
    }

    @Override
    public void attachedAll() {
        attaching.end();
    }

    /**
     * {@inheritDoc}
     *
     * <p>No effect if the lease does not exist: the key then remains without a lease. The store's history can contain
     * such keys after the tables were restored. The bytes are kept as they are, so they should not be a slice of a
     * larger array.
     */
    @Override
    public void attach(long lease, LeasedKey key) {
        changeKeys(lease, held -> held.attach(key, limits));
    }

    @Override
    public void detach(long lease, LeasedKey key) {
        changeKeys(lease, held -> held.detach(key));
    }

    @Override
    public void update(long lease, LeasedKey previous, LeasedKey newest) {
        changeKeys(lease, held -> held.update(previous, newest, limits));
    }

    private void changeKeys(long id, Consumer<Lease> change) {
        Lease lease = leases.get(id);
        if (lease != null) {
            long heapBefore = lease.keyHeapBytes();
            long revocationBefore = lease.revocationBytes();
            change.accept(lease);
            keyHeapBytes.addAndGet(lease.keyHeapBytes() - heapBefore);
            revocationBytes.addAndGet(lease.revocationBytes() - revocationBefore);
        }
    }

    @Override
    public void setLookup(LeasedKeyLookup lookup) {
        this.lookup = lookup;
    }

    @Override
    public void invalidateKeys() {
        attaching.begin();
    }

    // Changes of role.

    /**
     * Makes the lessor primary, or starts a new term if it already is.
     *
     * @param extendNanos by how much every lease is extended, to cover the renewals of a predecessor that still leads
     */
    public void promote(long nowNanos, long extendNanos) {
        long now = elapsed(nowNanos);
        synchronized (lock) {
            promotedNanos = now;
            extendedToNanos = saturatedAdd(now, extendNanos);
            // All leases move to the new wheel from that of the previous term, if there is one.
            ExpiryWheel fresh = new ExpiryWheel(now);
            for (Lease lease : leases.values()) {
                long term = lease.checkpoint.term();
                if (term != Checkpoint.LASTING && term != previousTerm) {
                    lease.checkpoint = Checkpoint.NONE;
                }
            }
            Spread spread = leases.size() < limits.spreadFromLeases() ? null : Spread.of(leases.values());
            for (Lease lease : leases.values()) {
                long seconds = lease.secondsToLive();
                long delay = spread == null ? 0 : spread.delayNanos(seconds);
                lease.setExpiry(saturatedAdd(later(extendedToNanos, seconds), delay));
                lease.spread = delay > 0;
                lease.checkpointOffered = false;
                lease.inherited = true;
                planCheckpoint(lease, now);
                if (lease.checkpoint.term() != Checkpoint.LASTING && options.checkpointIntervalSeconds() > 0) {
                    // The next leader accepts only the checkpoints of this term.
                    lease.checkpointAtNanos = now;
                }
                file(fresh, lease);
            }
            wheel = fresh;
        }
    }

    /** Makes the lessor secondary. No effect if it already is. */
    public void demote() {
        synchronized (lock) {
            unfile();
            wheel = null;
        }
        for (Long id : waiting.keySet()) {
            settle(id);
        }
    }

    /** Whether this lessor is primary, as far as it knows. Thread-safe. */
    public boolean isPrimary() {
        return wheel != null && leads.getAsBoolean();
    }

    // Called by any thread.

    /** Renews a lease for its granted TTL. */
    public Renewal renew(long id, long nowNanos) {
        if (!isPrimary()) {
            return Renewal.NOT_PRIMARY;
        }
        Lease lease = leases.get(id);
        if (lease == null) {
            return Renewal.UNKNOWN;
        }
        long now = elapsed(nowNanos);
        long leaseTime = timeOf(lease, nowNanos);
        // Marks the lease, so that a later stop of the clock cannot revive it while the caller awaits its revocation.
        if (lease.expire(leaseTime)) {
            return Renewal.EXPIRED;
        }
        FailPoint.BEFORE_CHECKPOINT_IN_LEASE_RENEW.hit();
        if (lease.spread) {
            endSpread(lease, now, leaseTime);
        }
        if (!lease.renew(leaseTime, later(now, lease.ttlSeconds))) {
            return Renewal.EXPIRED;
        }
        // The expiry is written before this check; the expiry duty marks its offer before it reads the expiry. So no
        // checkpoint with the old expiry follows an acknowledged renewal.
        if (lease.hasCheckpoint() && postponeCheckpoint(lease, now)) {
            return Renewal.CHECKPOINTED;
        }
        // Checked last: if the lease was revoked in the meantime, here or by another leader, the renewal has no effect.
        if (!isPrimary()) {
            return Renewal.NOT_PRIMARY;
        }
        if (leases.get(id) != lease) {
            return Renewal.UNKNOWN;
        }
        meter.onRenew();
        return new Renewal(Renewal.State.RENEWED, lease.ttlSeconds);
    }

    /**
     * Lets a live lease live for its TTL from now on, without promising that to anybody. A longer life is always safe,
     * so the caller need not be sure that this member still leads.
     */
    public void extend(long id, long nowNanos) {
        Lease lease = isPrimary() ? leases.get(id) : null;
        if (lease != null) {
            lease.renew(timeOf(lease, nowNanos), later(elapsed(nowNanos), lease.ttlSeconds));
        }
    }

    /**
     * Shows that this member runs. If the next call does not follow in time, the process was paused, and renewals may
     * wait unread in its sockets. The clock then stands still from this call to the next.
     */
    public void tick(long nowNanos, long withinNanos) {
        synchronized (stopsLock) {
            stops = stopsAt(nowNanos);
            lastTick = new Tick(nowNanos, nowNanos + withinNanos);
        }
    }

    /** Lets the clock stand still for the time just past, in which a member has delayed or refused renewals. */
    public void holdExpiry(long nowNanos, long pastNanos) {
        long now = elapsed(nowNanos);
        synchronized (stopsLock) {
            stops = stopsAt(nowNanos).plus(now - pastNanos, now);
        }
    }

    /** Includes a pause that no tick has ended yet: after a pause, any thread may run first. */
    private ClockStops stopsAt(long nowNanos) {
        Tick tick = lastTick;
        ClockStops known = stops;
        if (tick == null || nowNanos - tick.nextByNanos() <= 0) {
            return known;
        }
        long now = elapsed(nowNanos);
        return known.plus(now - (nowNanos - tick.atNanos()), now);
    }

    /** The time by which a lease's expiry is judged. It lags by the stops of the clock since the last renewal. */
    private long timeOf(Lease lease, long nowNanos) {
        long now = elapsed(nowNanos);
        long expiry = lease.expiry();
        if (now < expiry) {
            return now;
        }
        return now - stopsAt(nowNanos).nanosSince(Math.max(0, expiry - lease.ttlSeconds * SECOND), now);
    }

    /** The first renewal after a promotion takes back the delay by which the lease was spread. */
    private void endSpread(Lease lease, long now, long leaseTime) {
        synchronized (lock) {
            ExpiryWheel wheel = this.wheel;
            if (wheel != null && lease.spread && leases.get(lease.id) == lease && !lease.isExpired(leaseTime)) {
                lease.setExpiry(later(Math.max(now, extendedToNanos), lease.ttlSeconds));
                lease.spread = false;
                file(wheel, lease);
            }
        }
    }

    /**
     * Returns whether a checkpoint has to be cleared. If so, it is already proposed, and the next one is not due for a
     * whole interval, so the proposal that clears it is the last.
     */
    private boolean postponeCheckpoint(Lease lease, long now) {
        synchronized (lock) {
            lease.inherited = false;
            planCheckpoint(lease, now);
            return lease.hasCheckpoint();
        }
    }

    /**
     * Runs the task once, as soon as the lease is gone or this lessor is no longer primary; at once if that is already
     * so. The task runs on the thread that causes this, so it must not block. There is one task for each waiting
     * renewal, and the caller bounds those.
     */
    public void whenSettled(long id, Runnable task) {
        waiting.compute(id, (key, tasks) -> {
            List<Runnable> all = tasks == null ? new ArrayList<>(1) : tasks;
            all.add(task);
            return all;
        });
        // Checked after the task is registered, so that either this call or the revocation runs it.
        if (!leases.containsKey(id) || wheel == null) {
            settle(id);
        }
    }

    /**
     * The remaining and the granted TTL of a lease.
     *
     * @throws LeaseException NOT_PRIMARY
     */
    public TimeToLive timeToLive(long id, long nowNanos) throws LeaseException {
        Lease lease = leases.get(id);
        TimeToLive timeToLive = TimeToLive.UNKNOWN;
        if (lease != null) {
            long seconds = (lease.expiry() - elapsed(nowNanos)) / SECOND;
            // Clients take a negative TTL for the end of the lease.
            boolean lives = !lease.isExpired(timeOf(lease, nowNanos));
            timeToLive = new TimeToLive(lives ? Math.max(0, seconds) : seconds, lease.ttlSeconds);
        }
        // Checked last: an expiry is meaningless if the lessor ceased to be primary before it was read.
        if (!isPrimary()) {
            throw new LeaseException(LeaseException.Reason.NOT_PRIMARY);
        }
        return timeToLive;
    }

    /**
     * The keys attached to a lease, in key order; empty when the lease does not exist. Null while the store is still
     * attaching its keys: use {@link #whenAttached} to learn when to ask again.
     */
    public @Nullable List<ByteString> attachedKeys(long id) {
        return attachedKeys(id, () -> {});
    }

    /** @param endSlice runs after each slice of some thousand steps. It may block, but must not use the store */
    public @Nullable List<ByteString> attachedKeys(long id, Runnable endSlice) {
        while (true) {
            LeasedKeyLookup store = lookup;
            // Read first: no compaction up to this revision removes a version that is attached afterwards.
            long compacted = store == null ? 0 : store.compactedRevision();
            int phase = attaching.phase();
            if (!AttachmentProgress.isOver(phase)) {
                return null;
            }
            Lease lease = leases.get(id);
            LeaseKeySet.Snapshot held = lease == null ? LeaseKeySet.Snapshot.EMPTY : lease.keys();
            if (attaching.phase() != phase) {
                return null;
            }
            List<ByteString> stored = held.revisions().isEmpty()
                    ? List.of()
                    : Objects.requireNonNull(lookup).keysAt(id, held.revisions(), compacted, endSlice);
            if (stored != null) {
                List<ByteString> keys = new ArrayList<>(held.keys());
                keys.addAll(stored);
                int[] comparisons = {0};
                keys.sort((one, other) -> {
                    if (++comparisons[0] % StoreLimits.DEFAULT.sliceEntries() == 0) {
                        endSlice.run();
                    }
                    return KeyRange.KEY_ORDER.compare(one, other);
                });
                return keys;
            }
        }
    }

    /** The number of keys that are attached to a lease so far, without reading the store. */
    public int keyCount(long id) {
        Lease lease = leases.get(id);
        return lease == null ? 0 : lease.keyCount();
    }

    /** The memory that a list of the keys of a lease takes, with this many copies of their bytes. */
    public long listingBytes(long id, int copies) {
        Lease lease = leases.get(id);
        return lease == null ? 0 : (long) lease.keyCount() * LeaseKeySet.KEY_OVERHEAD_BYTES + copies * lease.keyBytes();
    }

    /** A range that contains all keys of a lease, without reading the store; null if none is known. */
    public @Nullable KeyRange keyBounds(long id) {
        int phase = attaching.phase();
        Lease lease = leases.get(id);
        KeyRange bounds = lease == null ? null : lease.keyBounds();
        return AttachmentProgress.isOver(phase) && attaching.phase() == phase ? bounds : null;
    }

    /**
     * Calls back once when the store has attached all keys: at once if it already has, otherwise on the apply loop. The
     * callback must not block.
     *
     * @param onEnd receives true when the keys are attached, false if this lessor was {@linkplain #stop stopped} first
     * @return false when too many callbacks are waiting already; this one is then never called
     */
    public boolean whenAttached(Consumer<Boolean> onEnd) {
        return attaching.await(onEnd);
    }

    /**
     * Releases all callbacks that wait for keys, since the keys may never be attached. Everything else keeps working.
     */
    public void stop() {
        attaching.stop();
    }

    /** The ids of all leases, the earliest expiry first. A secondary lessor knows no expiries and sorts by id. */
    public long[] leases() {
        record Row(long expiry, long id) {}
        boolean primary = isPrimary();
        List<Row> rows = new ArrayList<>(leases.size());
        // The expiries are copied before sorting, because renewals change them concurrently.
        leases.forEach((id, lease) -> rows.add(new Row(primary ? lease.expiry() : 0, id)));
        rows.sort((a, b) -> a.expiry != b.expiry ? Long.compare(a.expiry, b.expiry) : Long.compare(a.id, b.id));
        return rows.stream().mapToLong(Row::id).toArray();
    }

    /** The ids of all leases in no particular order, which takes less time and memory than {@link #leases}. */
    public long[] unsortedLeases() {
        return leases.keySet().stream().mapToLong(Long::longValue).toArray();
    }

    /**
     * Returns the ids of all expired leases without waiting for a scan, whatever stops the clock has had. They can no
     * longer be renewed.
     *
     * @throws LeaseException NOT_PRIMARY
     */
    public long[] expired(long nowNanos) throws LeaseException {
        long now = elapsed(nowNanos);
        synchronized (lock) {
            if (!isPrimary()) {
                throw new LeaseException(LeaseException.Reason.NOT_PRIMARY);
            }
            return leases.values().stream()
                    .filter(lease -> lease.expire(now))
                    .mapToLong(lease -> lease.id)
                    .toArray();
        }
    }

    /** An estimate of the memory that all leases and their keys take. */
    public long heapBytes() {
        return (long) leases.size() * LEASE_BYTES + keyHeapBytes.get();
    }

    /** An estimate of the further memory that the revocation of this lease takes, to list the keys of its revisions. */
    public long revocationBytes(long id) {
        Lease lease = leases.get(id);
        return lease == null ? 0 : lease.revocationBytes();
    }

    /** Whether a key is attached to the lease. */
    public boolean hasKeys(long id) {
        Lease lease = leases.get(id);
        return lease != null && lease.keyCount() > 0;
    }

    /** The sum of {@link #revocationBytes(long)} over all leases. */
    public long revocationBytes() {
        return revocationBytes.get();
    }

    /** Whether the lease exists and the key does not name it. Reads the store. */
    public boolean wouldAttach(long lease, ByteString key) {
        LeasedKeyLookup store = lookup;
        return exists(lease) && (store == null || store.leaseOf(key) != lease);
    }

    public LeaseLimits limits() {
        return limits;
    }

    /** The number of leases. */
    public int size() {
        return leases.size();
    }

    /**
     * Returns a positive id that no lease has.
     *
     * @param candidates for example request ids; they need not be positive
     * @throws IllegalStateException when no candidate is free after several attempts
     */
    public long freeId(LongSupplier candidates) {
        for (int i = 0; i < FREE_ID_ATTEMPTS_MAX; i++) {
            long id = candidates.getAsLong() & Long.MAX_VALUE;
            if (id != NO_LEASE && !exists(id)) {
                return id;
            }
        }
        throw new IllegalStateException("no free lease id among " + FREE_ID_ATTEMPTS_MAX + " candidates");
    }

    // Called by the expiry duty.

    /**
     * Offers expired leases and due checkpoints to the sink, if a scan is due. Scans run at intervals, and as soon as
     * the sink has room for leases that it refused.
     *
     * @return the number of offers
     */
    public int doWork(long nowNanos) {
        long now = elapsed(nowNanos);
        if (wheel == null) {
            return 0;
        }
        if (now < nextScanNanos && !hasRoomForBacklog(nowNanos)) {
            return 0;
        }
        backlog = false;
        nextScanNanos = now + TimeUnit.MILLISECONDS.toNanos(SCAN_MILLIS);
        Scan scan = new Scan(nowNanos);
        while (!scan.done) {
            // In pieces, so that the lock is never held while a million leases are examined.
            synchronized (lock) {
                scan.examineBatch();
            }
        }
        return scan.revocations + scan.checkpoints;
    }

    private boolean hasRoomForBacklog(long nowNanos) {
        long room = backlog ? sink.roomAtNanos() : Long.MAX_VALUE;
        return room != Long.MAX_VALUE && room - nowNanos <= 0;
    }

    /** The latest time at which {@link #doWork} must run next; {@link Long#MAX_VALUE} if it has nothing to do. */
    public long nextDeadlineNanos() {
        if (wheel == null) {
            return Long.MAX_VALUE;
        }
        long scan = originNanos + nextScanNanos - skippedNanos.getAsLong();
        long room = backlog ? sink.roomAtNanos() : Long.MAX_VALUE;
        return room == Long.MAX_VALUE || room - scan > 0 ? scan : room;
    }

    /** One scan of the expiry duty. Used under the lock. */
    private final class Scan {
        private final long nowNanos;
        private final long now;
        private int revocations;
        private int checkpoints;
        private boolean done;

        Scan(long nowNanos) {
            this.nowNanos = nowNanos;
            this.now = elapsed(nowNanos);
        }

        void examineBatch() {
            ExpiryWheel wheel = Lessor.this.wheel;
            for (int i = 0; i < limits.leasesPerLock() && !done; i++) {
                Lease lease = wheel == null ? null : wheel.poll(now);
                if (wheel == null || lease == null) {
                    done = true;
                } else if (ExpiryWheel.isEarly(lease, now)) {
                    wheel.file(lease, lease.filedTick);
                } else if (lease.expire(timeOf(lease, nowNanos))) {
                    offerRevocation(wheel, lease);
                } else if (lease.expiry() <= now) {
                    // Only stops of the clock keep it alive.
                    wheel.file(lease, ExpiryWheel.tickNotBefore(nextScanNanos));
                } else {
                    if (lease.checkpointAtNanos <= now) {
                        offerCheckpoint(lease);
                    }
                    file(wheel, lease);
                }
            }
        }

        private void offerRevocation(ExpiryWheel wheel, Lease lease) {
            if (sink.revoke(lease.id)) {
                revocations++;
                long again = now + TimeUnit.MILLISECONDS.toNanos(OFFER_AGAIN_MILLIS);
                wheel.file(lease, ExpiryWheel.tickNotBefore(again));
            } else {
                // Due at once: this lease and those after it are offered first when the sink has room.
                wheel.file(lease, 0);
                backlog = true;
                done = true;
            }
        }

        private void offerCheckpoint(Lease lease) {
            boolean offeredBefore = lease.checkpointOffered;
            lease.checkpointOffered = true;
            long remaining = (lease.expiry() - now + SECOND - 1) / SECOND;
            if (remaining >= lease.ttlSeconds) {
                lease.checkpointOffered = offeredBefore;
                if (lease.inherited) {
                    // The extension of the promotion has not passed yet.
                    lease.checkpointAtNanos = later(now, firstCheckpointSeconds());
                    return;
                }
            } else if (checkpoints < limits.checkpointsPerScan() && sink.checkpoint(lease.id, remaining)) {
                checkpoints++;
            } else {
                lease.checkpointOffered = offeredBefore;
                lease.checkpointAtNanos = nextScanNanos;
                return;
            }
            // In case the proposal is lost. Applying the checkpoint plans the next one.
            lease.checkpointAtNanos = later(now, options.checkpointIntervalSeconds());
        }
    }

    /** Files the lease under the earlier of its expiry and its checkpoint. Lock held. */
    private static void file(ExpiryWheel wheel, Lease lease) {
        wheel.file(lease, ExpiryWheel.tickNotBefore(Math.min(lease.expiry(), lease.checkpointAtNanos)));
    }

    /** Plans the next checkpoint if the lease has longer to live than the checkpoint interval. */
    @GuardedBy("lock")
    private void planCheckpoint(Lease lease, long now) {
        long interval = options.checkpointIntervalSeconds();
        if (interval == 0 || lease.ttlSeconds <= interval) {
            lease.checkpointAtNanos = Lease.NEVER;
        } else if (lease.inherited) {
            // Leaders may keep changing within the interval. The pauses double, so each records half of its time.
            long ledSeconds = Math.max((now - promotedNanos) / SECOND, firstCheckpointSeconds());
            lease.checkpointAtNanos = later(now, Math.min(interval, ledSeconds));
        } else {
            lease.checkpointAtNanos = lease.secondsToLive() > interval ? later(now, interval) : Lease.NEVER;
        }
    }

    private long firstCheckpointSeconds() {
        return 1 + options.checkpointIntervalSeconds() / FIRST_CHECKPOINT_DIVISOR;
    }

    /** Removes every lease from the wheel. */
    @GuardedBy("lock")
    private void unfile() {
        ExpiryWheel old = wheel;
        if (old != null) {
            leases.values().forEach(old::remove);
        }
    }

    private void settle(Long id) {
        List<Runnable> tasks = waiting.remove(id);
        if (tasks != null) {
            tasks.forEach(Runnable::run);
        }
    }

    private long elapsed(long nowNanos) {
        return Math.max(0, nowNanos - originNanos) + skippedNanos.getAsLong();
    }

    /** Adds seconds to a time; saturates at {@link Long#MAX_VALUE}. */
    private static long later(long nanos, long seconds) {
        return saturatedAdd(nanos, seconds * SECOND);
    }

    private static long saturatedAdd(long a, long b) {
        long sum = a + b;
        return sum < 0 ? Long.MAX_VALUE : sum;
    }

    /**
     * Delays that keep the order of expiries and let at most {@link #SPREAD_PER_SECOND} leases expire in any second.
     * Leases are grouped by their seconds to live. There are few such groups, so no single leases are sorted.
     */
    private static final class Spread {
        /** For each group, in order, the nanoseconds from now at which its next lease may expire. */
        private final TreeMap<Long, long[]> nextByKind = new TreeMap<>();

        static Spread of(Iterable<Lease> leases) {
            Spread spread = new Spread();
            for (Lease lease : leases) {
                spread.nextByKind.computeIfAbsent(lease.secondsToLive(), kind -> new long[1])[0]++;
            }
            long free = 0;
            for (Map.Entry<Long, long[]> kind : spread.nextByKind.entrySet()) {
                long[] next = kind.getValue();
                long count = next[0];
                next[0] = Math.max(free, later(0, kind.getKey()));
                free = saturatedAdd(next[0], count * (SECOND / SPREAD_PER_SECOND));
            }
            return spread;
        }

        /** The delay of the group's next lease beyond its seconds to live. */
        long delayNanos(long seconds) {
            long[] next = nextByKind.get(seconds);
            if (next == null) {
                throw new IllegalStateException("lease with " + seconds + " s to live appeared during a promotion");
            }
            long at = next[0];
            next[0] = saturatedAdd(at, SECOND / SPREAD_PER_SECOND);
            return at - later(0, seconds);
        }
    }
}
