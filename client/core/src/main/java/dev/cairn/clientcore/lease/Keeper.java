package dev.cairn.clientcore.lease;

import dev.cairn.client.Compare;
import dev.cairn.client.EtcdException;
import dev.cairn.client.EtcdException.Reason;
import dev.cairn.client.Event;
import dev.cairn.client.KeptKey;
import dev.cairn.client.KeyRange;
import dev.cairn.client.KeyValue;
import dev.cairn.client.Op;
import dev.cairn.client.Page;
import dev.cairn.client.Query;
import dev.cairn.client.Txn;
import dev.cairn.clientcore.engine.AsyncOperation;
import dev.cairn.clientcore.engine.BackgroundActivity;
import dev.cairn.clientcore.engine.Call;
import dev.cairn.clientcore.engine.ClientContext;
import dev.cairn.clientcore.engine.ClientThread;
import dev.cairn.clientcore.engine.TimedOperation;
import dev.cairn.clientcore.kv.ApiMessages;
import dev.cairn.clientcore.kv.EtcdCalls;
import dev.cairn.clientcore.kv.FencedPut;
import dev.cairn.clientcore.watch.ResumingWatch;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps one key in the store: it writes the key with a renewed lease, and begins again when the lease is lost or the
 * key is deleted. A key that somebody else overwrites keeps that value. It gets the lease again if it has none, but not
 * if it has another, so that two keepers do not fight. One write is under way at a time, with the newest value.
 *
 * <p>The methods of {@link KeptKey} are for any thread; the state is confined to the client thread.
 */
public final class Keeper extends BackgroundActivity implements KeptKey {
    /**
     * The pause before the next write keeps a full store, or a program that deletes the key, from causing a busy loop.
     */
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** In an outage, the revocation has taken the whole timeout before. */
    private static final Duration EDIT_CHECK_LIMIT = Duration.ofSeconds(1);

    private static final Logger LOG = LoggerFactory.getLogger(Keeper.class);

    private final ClientContext caller;
    private final String key;
    private final ClientThread.Timer pause;
    private volatile @Nullable RenewedLease lease;
    private volatile boolean closed;
    private @Nullable AsyncOperation<?> step;
    private boolean writing;

    /** The first value, or the latest one that the store has confirmed. */
    private Op.Put put;

    /** The revision of the latest confirmed write. */
    private volatile long writtenRevision;

    /** The newer values, oldest first: one for each waiting caller, and at most one whose caller has left. */
    private final List<Update> updates = new ArrayList<>();

    public Keeper(ClientContext caller, String key, String value) {
        super(caller.connection());
        this.caller = caller;
        this.key = key;
        this.put = Op.put(key, value);
        this.pause = connection.thread.newTimer(this::resume);
    }

    /** Returns the first write. Its failure goes to the caller, and its success starts the keeper. */
    public AsyncOperation<KeptKey> firstWrite() {
        Write write = new Write(null);
        return write.map(revision -> {
            connection.start(this);
            written(write, revision);
            return this;
        });
    }

    @Override
    public void start() {
        // The first write has been made.
    }

    @Override
    public void update(byte[] value) {
        var _ = new TimedOperation<>(caller, updating(value)).await();
    }

    /** Returns an update whose result is the revision of the write. Any thread may call this. */
    public AsyncOperation<Long> updating(byte[] value) {
        return new Update(Op.put(key, value));
    }

    private @Nullable RenewedLease liveLease() {
        RenewedLease current = lease;
        return current != null && current.isAlive() ? current : null;
    }

    /** If only the watch has failed, the key and its lease are still there. */
    private void resume() {
        if (liveLease() != null && updates.isEmpty()) {
            read();
        } else {
            write();
        }
    }

    private void write() {
        RenewedLease current = liveLease();
        if (current == null) {
            release();
        } else if (step != null) {
            step.cancel();
        }
        pause.cancel();
        Write write = new Write(current);
        step = write;
        write.start(revision -> written(write, revision), failure -> refused(write, failure));
    }

    private void written(Write write, long revision) {
        writtenRevision = revision;
        write.newest().ifPresent(update -> put = update.value);
        updates.removeAll(write.covered);
        write.covered.forEach(update -> update.succeed(revision));
        RenewedLease current = liveLease();
        if (closed || current == null) {
            retry();
            return;
        }
        if (write.reused == null) {
            current.atEnd(this::retry);
        }
        if (updates.isEmpty()) {
            awaitDeletion(revision);
        } else {
            write();
        }
    }

    /** A refused update does not cost the key its earlier value. */
    private void refused(Write write, EtcdException failure) {
        Optional<Update> newest = write.newest();
        if (failure.reason() == Reason.TOO_LARGE && newest.isPresent()) {
            updates.remove(newest.get());
            newest.get().fail(failure);
            resume();
            return;
        }
        if (failure.reason() != Reason.LEASE_LOST) {
            List.copyOf(updates).forEach(update -> update.fail(failure));
        }
        failed(failure);
    }

    private void awaitDeletion(long revision) {
        AsyncOperation<List<Event>> change = ResumingWatch.firstChange(caller, KeyRange.key(key), revision);
        step = change;
        change.start(events -> read(), this::failed);
    }

    private void read() {
        AsyncOperation<Page> reading = EtcdCalls.range(caller, Query.key(key));
        step = reading;
        reading.start(
                page -> page.first().ifPresentOrElse(present -> found(present, page.revision()), this::retry),
                this::failed);
    }

    /**
     * An earlier value can come back with the keeper's own lease: from a backup, or from a delayed copy of the first
     * write after somebody has deleted the key.
     */
    private void found(KeyValue present, long revision) {
        RenewedLease current = liveLease();
        boolean restored = present.modRevision() < writtenRevision;
        boolean createdAgain = present.version() == 1 && present.modRevision() > writtenRevision;
        if ((restored || createdAgain) && current != null && present.lease() == current.id()) {
            write();
        } else if (current != null && present.lease() == 0) {
            attach(present, current);
        } else {
            awaitDeletion(revision);
        }
    }

    private void attach(KeyValue edited, RenewedLease current) {
        Txn txn = Txn.when(Compare.unchanged(edited))
                .then(Op.put(key, edited.bytes()).with(current));
        AsyncOperation<?> attaching = Call.repeatable(caller, KVGrpc.getTxnMethod(), ApiMessages.txn(txn));
        step = attaching;
        attaching.start(response -> read(), this::failed);
    }

    private void failed(EtcdException failure) {
        if (failure.reason() == Reason.LEASE_LOST || (failure.reason() == Reason.NO_SPACE && liveLease() == null)) {
            retry();
        } else if (isFinal(caller, failure)) {
            abortWith("the key " + key + " is no longer kept", failure);
        } else {
            retryLater(pause, "the key " + key + " cannot be kept now", failure);
        }
    }

    private void retry() {
        release();
        if (!closed) {
            pause.set(PAUSE_NANOS);
        }
    }

    private void release() {
        RenewedLease current = lease;
        if (step != null) {
            step.cancel();
        }
        if (current != null) {
            current.abort();
        }
    }

    @Override
    public void abort() {
        closed = true;
        pause.cancel();
        release();
        List.copyOf(updates).forEach(update -> update.fail(notKept()));
        updates.clear();
        announceEnd();
        connection.forget(this);
    }

    @Override
    public void restart(EtcdException cause) {
        List.copyOf(updates).forEach(update -> update.fail(cause));
        updates.clear();
        retry();
        writing = false;
    }

    @Override
    public void close() {
        boolean wasOpen = !closed;
        closed = true;
        connection.thread.execute(this::abort);
        RenewedLease current = lease;
        if (current != null) {
            current.close();
        }
        if (wasOpen) {
            deleteIfEdited();
        }
    }

    /**
     * An edit a moment ago has taken the key from its lease. A key that was created after the last write is not ours.
     */
    private void deleteIfEdited() {
        Txn txn = Txn.when(
                        new Compare.OfField(key, Compare.Field.LEASE, Compare.Relation.EQUAL, 0),
                        new Compare.OfField(
                                key, Compare.Field.CREATE_REVISION, Compare.Relation.LESS, writtenRevision + 1),
                        Compare.exists(key))
                .then(Op.delete(key));
        try {
            var _ = new TimedOperation<>(
                            caller,
                            Call.repeatable(caller, KVGrpc.getTxnMethod(), ApiMessages.txn(txn)),
                            EDIT_CHECK_LIMIT)
                    .await();
        } catch (EtcdException e) {
            LOG.debug("cannot check whether {} was edited before its end", key, e);
        }
    }

    private EtcdException notKept() {
        return new EtcdException(Reason.CLOSED, "the key " + key + " is no longer kept");
    }

    /** A new value, and the wait of its caller. The value outlasts the wait. */
    private final class Update extends AsyncOperation<Long> {
        private final Op.Put value;
        private boolean awaited = true;

        Update(Op.Put value) {
            this.value = value;
        }

        @Override
        protected void begin() {
            if (closed) {
                fail(notKept());
                return;
            }
            updates.add(this);
            if (!writing) {
                write();
            }
        }

        @Override
        public EtcdException unfinished(Reason reason, String why) {
            AsyncOperation<?> current = Keeper.this.step;
            if (reason == Reason.CLOSED || current == null) {
                return new EtcdException(reason, why);
            }
            String problem = current.unfinished(reason, why).getMessage();
            return new EtcdException(Reason.OUTCOME_UNKNOWN, problem + "; the client keeps trying to write " + key);
        }

        @Override
        protected void cleanUp() {
            awaited = false;
            List<Update> left = updates.stream().filter(each -> !each.awaited).toList();
            if (left.size() > 1) {
                updates.remove(left.getFirst());
            }
        }
    }

    /** Writes the newest value, after granting a lease if there is none to reuse. The result is the revision. */
    private final class Write extends AsyncOperation<Long> {
        private final @Nullable RenewedLease reused;
        private @Nullable RenewedLease unconfirmed;

        /** The updates that this write fulfils. */
        private List<Update> covered = List.of();

        Write(@Nullable RenewedLease reused) {
            this.reused = reused;
        }

        /** The update whose value is written, if there is one. */
        Optional<Update> newest() {
            return covered.stream().reduce((earlier, later) -> later);
        }

        @Override
        protected void begin() {
            writing = true;
            if (reused == null) {
                run(RenewedLease.grant(caller), this::create, this::fail);
            } else {
                run(new FencedPut(caller, takeValue().with(reused), writtenRevision), this::succeed, this::fail);
            }
        }

        private Op.Put takeValue() {
            covered = List.copyOf(updates);
            return newest().map(update -> update.value).orElse(put);
        }

        private void create(RenewedLease granted) {
            unconfirmed = granted;
            // Either close() sees this lease and waits for its revocation, or nothing is written with it.
            lease = granted;
            if (closed) {
                cancel();
                return;
            }
            Op.Put leased = takeValue().with(granted);
            run(new FencedPut(caller, leased, 0), this::created, failure -> {
                if (failure.reason() == Reason.DENIED) {
                    createUnfenced(leased);
                } else {
                    fail(failure);
                }
            });
        }

        /** A user who may only write the key can keep it too, but cannot make a write conditional. */
        private void createUnfenced(Op.Put leased) {
            run(
                    Call.repeatable(caller, KVGrpc.getPutMethod(), ApiMessages.put(leased)),
                    response -> created(response.getHeader().getRevision()),
                    this::fail);
        }

        private void created(long revision) {
            unconfirmed = null;
            succeed(revision);
        }

        @Override
        protected void cleanUp() {
            writing = false;
            if (unconfirmed != null) {
                unconfirmed.abort();
            }
        }
    }
}
