package dev.cairn.v2;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.proto.TxnOps;
import dev.cairn.proto.etcdserverpb.LeaseGrantRequest;
import dev.cairn.proto.etcdserverpb.LeaseGrantResponse;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RangeResponse;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.proto.etcdserverpb.TxnResponse;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Members that share one {@link FakeV3} and reach it with delays. Member 0 is the leader: its writes take one round of
 * consensus. Those of the followers take longer, and their reads are stale. Confined to one thread.
 */
final class ModelCluster {
    private static final int ROUND_TICKS = 4;
    private static final Duration TICK = Duration.ofNanos(250_000);

    final Session session = new Session();
    final FakeV3 store = session.store;

    /** The number of transactions that went through the log. */
    int transactions;

    /** Supplies a further delay for each proposal, which reorders them. */
    IntSupplier extraTicks = () -> 0;

    /** Decides for each proposal whether it is refused. */
    BooleanSupplier refuses = () -> false;

    private final List<Member> members = new ArrayList<>();
    private final Map<Long, List<Runnable>> due = new HashMap<>();
    private long ticks;

    ModelCluster(int size) {
        for (int i = 0; i < size; i++) {
            members.add(new Member(i == 0 ? 0 : ROUND_TICKS / 2));
        }
    }

    CompletableFuture<Reply.Complete> start(int member, String method, String target) {
        // Each request gets its own time of arrival.
        session.pass(Duration.ofNanos(1));
        Member to = members.get(member);
        return Session.submit(to.keys, to, method, target, "").thenApply(Reply.Complete.class::cast);
    }

    /** The time that has passed, in rounds of consensus. */
    double rounds() {
        return (double) ticks / ROUND_TICKS;
    }

    void runUntil(BooleanSupplier done) {
        store.run();
        while (!done.getAsBoolean()) {
            assertThat(rounds()).as("rounds without an end").isLessThan(20_000);
            session.pass(TICK);
            for (Runnable task : Objects.requireNonNullElse(due.remove(++ticks), List.<Runnable>of())) {
                task.run();
                store.run();
            }
            store.run();
        }
    }

    boolean isIdle() {
        return due.isEmpty();
    }

    Executor after(int delayTicks) {
        return delayTicks == 0
                ? store.callbacks()
                : task -> due.computeIfAbsent(ticks + delayTicks, tick -> new ArrayList<>())
                        .add(task);
    }

    private final class Member implements V3Store {
        private final KeysApi keys = new KeysApi(session);
        private final int lagTicks;

        Member(int lagTicks) {
            this.lagTicks = lagTicks;
        }

        private <T> CompletionStage<T> call(int delayTicks, Supplier<CompletionStage<T>> call) {
            return CompletableFuture.supplyAsync(call, after(delayTicks))
                    .thenCompose(response -> response)
                    .whenCompleteAsync((response, failure) -> {}, after(lagTicks));
        }

        private <T> CompletionStage<T> propose(Supplier<CompletionStage<T>> call) {
            return refuses.getAsBoolean()
                    ? call(0, () -> CompletableFuture.failedStage(new V3Failure(V3Failure.Kind.REFUSED, "refused")))
                    : call(ROUND_TICKS + extraTicks.getAsInt(), call);
        }

        @Override
        public CompletionStage<RangeResponse> range(RangeRequest request) {
            return call(0, () -> store.range(request));
        }

        @Override
        public CompletionStage<TxnResponse> txn(TxnRequest request) {
            if (TxnOps.isReadOnly(request)) {
                boolean local = request.getSuccess(0).getRequestRange().getSerializable();
                return call(local ? 0 : ROUND_TICKS, () -> store.txn(request));
            }
            transactions++;
            return propose(() -> store.txn(request));
        }

        @Override
        public CompletionStage<LeaseGrantResponse> grant(LeaseGrantRequest request) {
            return propose(() -> store.grant(request));
        }

        @Override
        public void revoke(long lease) {
            after(ROUND_TICKS).execute(() -> store.revoke(lease));
        }

        @Override
        public Watch watch(WatchCreateRequest request, WatchListener listener) {
            return store.watch(request, listener);
        }

        @Override
        public RaftPosition position() {
            return store.position();
        }

        @Override
        public void hold(long bytes) {
            store.hold(bytes);
        }

        @Override
        public CompletionStage<?> awaitRoom() {
            return store.awaitRoom();
        }

        @Override
        public void release() {
            store.release();
        }

        @Override
        public <T> CompletionStage<T> runInBackground(Supplier<T> work) {
            return store.runInBackground(work);
        }

        @Override
        public CompletionStage<?> awaitAtMost(CompletableFuture<@Nullable Void> event, long nanos) {
            return store.awaitAtMost(event, nanos);
        }

        @Override
        public Executor callbacks() {
            return store.callbacks();
        }
    }
}
