package dev.cairn.v2;

import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.proto.etcdserverpb.TxnResponse;
import dev.cairn.proto.mvccpb.KeyValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Commits concurrent writes to one path, in rounds. A round reads the path once, decides the oldest write, the head,
 * and sends its transaction together with those of the writes in the same {@link WritePipeline}. Each transaction is
 * correct by its own conditions, even if the others are lost or reordered. A write whose conditions fail stays for the
 * next round. A head that keeps losing conflicts queues with a {@link WriteTicket}, and the batch waits with it.
 *
 * <p>The first read for a head is serializable. A write is refused only after a linearizable read that began when the
 * write was already in the batch.
 *
 * <p>Confined to the callbacks of the store of its first write, through which it makes all calls.
 */
final class WriteBatch {
    private static final int WRITES_MAX = WriteRules.Slot.POSITIONS;

    /** A round takes no further write once its old and new values have this size, because it may be repeated. */
    private static final int ROUND_BYTES_MAX = 1 << 20;

    /**
     * After this many failed transactions, an in-order key may have a lower name than its index, so that it is created
     * despite writes to other paths. If the head fails once more, it queues.
     */
    private static final int EXACT_CONFLICTS = 8;

    private static final String TIMED_OUT = "etcdserver: request timed out";
    private static final CompletionStage<@Nullable Void> DONE = CompletableFuture.completedStage(null);

    private final V3Store v3;
    private final WriteRequest first;
    private final IntFunction<List<WriteRequest>> waiting;
    private final List<WriteRequest> writes = new ArrayList<>();
    private WriteRequest head;
    private WriteTicket ticket;
    private boolean linearizable;
    private int conflicts;

    /** @param waiting takes up to the given number of further writes to the path, oldest first */
    WriteBatch(V3Store v3, WriteRequest first, IntFunction<List<WriteRequest>> waiting) {
        this.v3 = v3;
        this.first = first;
        this.waiting = waiting;
        writes.add(first);
        head = first;
        ticket = first.newTicket(v3);
    }

    /** Completes when all writes that the batch has taken are answered. */
    CompletionStage<?> run() {
        return thenNextRound(DONE).whenComplete((done, failure) -> {
            if (failure != null) {
                writes.forEach(write -> write.fail(failure));
            }
            ticket.release();
        });
    }

    private CompletionStage<@Nullable Void> thenNextRound(CompletionStage<?> previous) {
        return previous.thenCompose(ended -> {
            updateWrites();
            return writes.isEmpty() ? DONE : thenNextRound(round());
        });
    }

    private void updateWrites() {
        writes.removeIf(WriteRequest::isAnswered);
        // The batch stops growing with the answer to its first write, so that it ends under any load.
        if (!first.isAnswered()) {
            writes.addAll(waiting.apply(WRITES_MAX - writes.size()));
        }
        for (WriteRequest write : writes) {
            if (write.isOverdue()) {
                write.abort(v3, new V3Failure(V3Failure.Kind.OTHER, TIMED_OUT));
            }
        }
        writes.removeIf(WriteRequest::isAnswered);
        if (head.isAnswered() && !writes.isEmpty()) {
            ticket.release();
            head = writes.getFirst();
            ticket = head.newTicket(v3);
            linearizable = false;
        }
    }

    private CompletionStage<?> round() {
        return LookupResult.lookUp(v3, WriteRules.pathToRead(head.request()), linearizable)
                .thenCompose(found -> isOccupied(found).thenCompose(occupied -> decide(found, occupied)))
                .exceptionally(thrown -> {
                    // A read or a sweep for the head has failed. The other writes may not need it.
                    head.abort(v3, V3Failure.of(thrown));
                    return null;
                });
    }

    private CompletionStage<Boolean> isOccupied(LookupResult found) {
        if (!WriteRules.needsEmptyDirectory(head.request(), found)) {
            return CompletableFuture.completedStage(false);
        }
        return DirectoryReader.read(v3, found.path(), false, true, found.revision())
                .thenApply(listed -> !listed.isEmpty());
    }

    private CompletionStage<@Nullable Void> decide(LookupResult found, boolean occupied) {
        if (linearizable) {
            refuseAll(found, occupied);
        }
        if (head.isAnswered()) {
            return DONE;
        }
        List<Planned> round = plan(found, occupied);
        if (round.getFirst().plan().refusal() != null) {
            linearizable = true;
            return DONE;
        }
        List<CompletableFuture<?>> grants = new ArrayList<>();
        for (Planned one : round) {
            if (one.write().lacksLease(one.plan())) {
                grants.add(one.write().grantLease(v3, found.node()).toCompletableFuture());
            }
        }
        return grants.isEmpty() ? commit(round) : allOf(grants).thenCompose(granted -> decide(found, occupied));
    }

    private void refuseAll(LookupResult found, boolean occupied) {
        for (WriteRequest write : writes) {
            V2Error refusal = write.plan(found, occupied, WriteRules.Slot.ALONE).refusal();
            if (refusal != null) {
                write.refuse(v3, refusal);
            }
        }
    }

    private List<Planned> plan(LookupResult found, boolean occupied) {
        WritePipeline pipeline = WritePipeline.of(head.request(), found);
        List<WriteRequest> chosen = pipeline == WritePipeline.NONE ? List.of(head) : writesIn(pipeline, found);
        boolean blind = pipeline.overwrites() && (chosen.size() > 1 || conflicts > 0);
        List<Planned> round = new ArrayList<>();
        for (WriteRequest write : chosen) {
            var slot = new WriteRules.Slot(round.size(), !isContended(), blind);
            round.add(new Planned(write, write.plan(found, occupied, slot)));
        }
        return round;
    }

    private List<WriteRequest> writesIn(WritePipeline pipeline, LookupResult found) {
        KeyValue old = found.raw();
        List<WriteRequest> chosen = new ArrayList<>();
        long bytes = 0;
        for (WriteRequest write : writes) {
            if (bytes < ROUND_BYTES_MAX
                    && !write.isAnswered()
                    && WritePipeline.of(write.request(), found) == pipeline) {
                chosen.add(write);
                bytes += write.request().value().size()
                        + (old == null ? 0 : old.getValue().size());
            }
        }
        return chosen;
    }

    private boolean isContended() {
        return conflicts >= EXACT_CONFLICTS || ticket.isHeld();
    }

    /**
     * Only the head yields to earlier tickets, because that comparison scans a range. The batch then waits, so it
     * disturbs the owner of a ticket for one round at most.
     */
    private CompletionStage<@Nullable Void> commit(List<Planned> round) {
        List<CompletableFuture<Optional<TxnResponse>>> calls = new ArrayList<>();
        for (Planned one : round) {
            TxnRequest transaction = one.plan().transaction();
            if (calls.isEmpty()) {
                transaction = ticket.guard(transaction);
            }
            if (calls.size() == round.size() - 1) {
                transaction = ticket.passTurn(transaction);
            }
            calls.add(one.write().commit(v3, one.plan(), transaction).toCompletableFuture());
        }
        return allOf(calls)
                .thenCompose(ended -> resolveConflicts(
                        round.getFirst().plan(),
                        calls.stream().map(CompletableFuture::join).toList()));
    }

    private CompletionStage<@Nullable Void> resolveConflicts(
            WritePlan headPlan, List<Optional<TxnResponse>> responses) {
        boolean wasContended = isContended();
        conflicts += (int) responses.stream()
                .flatMap(Optional::stream)
                .filter(one -> !one.getSucceeded())
                .count();
        if (responses
                .get(responses.size() - 1)
                .filter(TxnResponse::getSucceeded)
                .isPresent()) {
            ticket.release();
        }
        TxnResponse response = responses.getFirst().orElse(null);
        if (response == null || response.getSucceeded()) {
            return DONE;
        }
        String expired = headPlan.directoryToSweep(response);
        if (expired != null) {
            Node ended = new Node(expired, true, null, 0, 0, 0, 0, List.of());
            return ExpiredDirectorySweep.remove(v3, ended, head.arrival(), null).thenCompose(swept -> DONE);
        }
        return wasContended || WriteTicket.hasYielded(response) ? ticket.awaitTurn() : DONE;
    }

    private static CompletionStage<?> allOf(List<? extends CompletableFuture<?>> calls) {
        return CompletableFuture.allOf(calls.toArray(CompletableFuture<?>[]::new));
    }

    private record Planned(WriteRequest write, WritePlan plan) {}
}
