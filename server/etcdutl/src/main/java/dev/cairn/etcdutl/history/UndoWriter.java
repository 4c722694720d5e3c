package dev.cairn.etcdutl.history;

import dev.cairn.client.Compare;
import dev.cairn.client.EtcdClient;
import dev.cairn.client.EtcdException;
import dev.cairn.client.Keys;
import dev.cairn.client.Op;
import dev.cairn.client.Query;
import dev.cairn.client.Txn;
import dev.cairn.client.TxnResult;
import dev.cairn.proto.mvccpb.KeyValue;
import dev.cairn.storage.snapshot.WorkProgress;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;

/**
 * Carries out an {@link UndoPlan}, in one transaction if the server takes that. Each write is guarded by its key's
 * revision, so a transaction may be repeated whatever became of it. The counts stay exact after a failure.
 */
public final class UndoWriter {
    /** What has become of a step. */
    public enum Outcome {
        WRITTEN,
        /** Somebody else, or an earlier run, has given the key the wanted state. */
        ALREADY,
        /** The key was written after the plan, and is left alone. */
        CONFLICT,
        LEASE_ENDED,
        /** The value is too large, or the user may not write all keys of its lease. The other steps go on. */
        REFUSED,
        /** The cluster has stopped responding while it had the transaction. */
        UNKNOWN
    }

    // A larger plan is not tried as one transaction.
    private static final int WHOLE_STEPS_MAX = 10_000;
    private static final int WHOLE_BYTES_MAX = 16 << 20;

    // These fit the default limits of etcd, although a transaction has each key twice.
    private static final int BATCH_STEPS = 128;
    private static final int BATCH_BYTES = 700_000;

    private static final int ATTEMPTS = 3;
    private static final int EXAMPLES = 20;

    /** Bounds the response of a read that has values. */
    private static final int READ_STEPS = 16;

    private final EtcdClient client;
    private final UndoPlan plan;
    private final Map<Outcome, Tally> outcomes = new EnumMap<>(Outcome.class);
    private final Deque<KeyValue> pending = new ArrayDeque<>();
    private int stepsMax = BATCH_STEPS;
    private int bytesMax = BATCH_BYTES;
    private long firstRevision;
    private long lastRevision;
    private boolean hasCreated;

    public UndoWriter(EtcdClient client, UndoPlan plan) {
        this.client = client;
        this.plan = plan;
    }

    /** @throws EtcdException if the cluster refuses a write, or does not respond */
    public void run(BooleanSupplier interrupted, WorkProgress progress) throws IOException, InterruptedException {
        if (plan.writes() <= WHOLE_STEPS_MAX && plan.steps().bytes() <= WHOLE_BYTES_MAX) {
            stepsMax = WHOLE_STEPS_MAX;
            bytesMax = WHOLE_BYTES_MAX;
        }
        Spool.Reader steps = plan.steps().read();
        for (List<KeyValue> batch = take(steps); !batch.isEmpty() && !interrupted.getAsBoolean(); batch = take(steps)) {
            long startNanos = System.nanoTime();
            write(batch);
            progress.at("writing", plan.writes() - left(), plan.writes());
            if (left() > 0) {
                // The busier the cluster is, the longer it has for its other clients.
                TimeUnit.NANOSECONDS.sleep(System.nanoTime() - startNanos);
            }
        }
    }

    private List<KeyValue> take(Spool.Reader steps) throws IOException {
        List<KeyValue> batch = new ArrayList<>();
        long bytes = 0;
        while (batch.size() < stepsMax) {
            KeyValue step = pending.isEmpty() ? steps.next() : pending.removeFirst();
            if (step == null) {
                break;
            }
            bytes += step.getSerializedSize();
            if (bytes > bytesMax && !batch.isEmpty()) {
                pending.addFirst(step);
                break;
            }
            batch.add(step);
        }
        return batch;
    }

    /** Gives each step its outcome, or puts it back for a smaller transaction. */
    private void write(List<KeyValue> batch) {
        int doubts = 0;
        while (!batch.isEmpty()) {
            try {
                TxnResult result = client.commit(transaction(batch));
                if (result.succeeded()) {
                    batch.forEach(step -> written(step, result.revision()));
                    return;
                }
            } catch (EtcdException e) {
                switch (e.reason()) {
                    case TOO_LARGE -> {
                        shrink(batch);
                        return;
                    }
                    case DENIED -> {
                        if (doubts > 0 || batch.stream().allMatch(step -> step.getLease() == 0)) {
                            throw giveUp(batch, doubts > 0, e);
                        }
                        shrink(batch);
                        return;
                    }
                    case LEASE_LOST -> dropEndedLeases(batch, e);
                    case OUTCOME_UNKNOWN, NO_SPACE -> {
                        // The write that fills the store may take effect.
                        doubts++;
                        if (doubts == ATTEMPTS || e.reason() == EtcdException.Reason.NO_SPACE) {
                            settle(batch, true);
                            throw giveUp(batch, e.reason() == EtcdException.Reason.OUTCOME_UNKNOWN, e);
                        }
                    }
                    case UNAVAILABLE, COMPACTED, REFUSED, CLOSED -> throw giveUp(batch, doubts > 0, e);
                }
            }
            settle(batch, doubts > 0);
        }
    }

    private static Txn transaction(List<KeyValue> batch) {
        List<Compare> guards = new ArrayList<>();
        List<Op> writes = new ArrayList<>();
        for (KeyValue step : batch) {
            String key = keyOf(step);
            guards.add(new Compare.OfField(
                    key, Compare.Field.MOD_REVISION, Compare.Relation.EQUAL, step.getModRevision()));
            writes.add(
                    step.getVersion() == 0
                            ? Op.delete(key)
                            : Op.put(key, step.getValue().toByteArray()).withLease(step.getLease()));
        }
        return new Txn(guards, writes, List.of());
    }

    private static String keyOf(KeyValue step) {
        return Keys.of(step.getKey().toByteArray());
    }

    private void shrink(List<KeyValue> batch) {
        if (batch.size() == 1) {
            tally(Outcome.REFUSED).add(batch.getFirst().getKey());
            stepsMax = BATCH_STEPS;
            return;
        }
        stepsMax = bytesMax > BATCH_BYTES ? BATCH_STEPS : batch.size() / 2;
        bytesMax = BATCH_BYTES;
        batch.reversed().forEach(pending::addFirst);
    }

    private void dropEndedLeases(List<KeyValue> batch, EtcdException refusal) {
        Set<Long> ended = batch.stream()
                .map(KeyValue::getLease)
                .distinct()
                .filter(lease -> lease != 0 && client.leases().timeToLive(lease).isEmpty())
                .collect(Collectors.toSet());
        if (ended.isEmpty()) {
            throw refusal;
        }
        batch.stream()
                .filter(step -> ended.contains(step.getLease()))
                .forEach(step -> tally(Outcome.LEASE_ENDED).add(step.getKey()));
        batch.removeIf(step -> ended.contains(step.getLease()));
    }

    /**
     * Takes the steps out of the batch whose keys have changed since the plan.
     *
     * @param mayBeOwn whether an attempt at this batch may have taken effect
     */
    private void settle(List<KeyValue> batch, boolean mayBeOwn) {
        int readSteps = Math.min(READ_STEPS, stepsMax);
        for (List<KeyValue> part :
                batch.stream().gather(Gatherers.windowFixed(readSteps)).toList()) {
            TxnResult read;
            try {
                read = client.commit(Txn.of(part.stream()
                        .map(step -> Op.get(Query.key(keyOf(step))))
                        .toArray(Op[]::new)));
            } catch (EtcdException e) {
                throw giveUp(batch, mayBeOwn, e);
            }
            for (int i = 0; i < part.size(); i++) {
                KeyValue step = part.get(i);
                KeyValue found = read.pages().get(i).first().map(Past::row).orElse(KeyValue.getDefaultInstance());
                if (found.getModRevision() == step.getModRevision()) {
                    continue;
                }
                batch.remove(step);
                if (!UndoPlan.isAsWanted(step, found)) {
                    tally(Outcome.CONFLICT).add(step.getKey());
                } else if (mayBeOwn) {
                    written(step, found.getVersion() == 0 ? read.revision() : found.getModRevision());
                } else {
                    tally(Outcome.ALREADY).add(step.getKey());
                }
            }
        }
    }

    private EtcdException giveUp(List<KeyValue> batch, boolean mayBeWritten, EtcdException failure) {
        if (mayBeWritten) {
            batch.forEach(step -> tally(Outcome.UNKNOWN).add(step.getKey()));
        }
        return failure;
    }

    private void written(KeyValue step, long revision) {
        tally(Outcome.WRITTEN).add(step.getKey());
        hasCreated |= step.getModRevision() == 0;
        firstRevision = firstRevision == 0 ? revision : Math.min(firstRevision, revision);
        lastRevision = Math.max(lastRevision, revision);
    }

    public Tally tally(Outcome outcome) {
        return outcomes.computeIfAbsent(outcome, _ -> new Tally(EXAMPLES));
    }

    /** The number of steps that have no outcome, and so have had no effect. */
    public long left() {
        return plan.writes()
                - outcomes.values().stream().mapToLong(Tally::count).sum();
    }

    /** The first revision that was written; 0 if there is none. */
    public long firstRevision() {
        return firstRevision;
    }

    public long lastRevision() {
        return lastRevision;
    }

    /** Whether a key was written that did not exist. */
    public boolean hasCreated() {
        return hasCreated;
    }
}
