package dev.cairn.clientcore;

import dev.cairn.client.Compare;
import dev.cairn.client.EtcdClient;
import dev.cairn.client.EtcdException;
import dev.cairn.client.EtcdException.Reason;
import dev.cairn.client.KeyValue;
import dev.cairn.client.Op;
import dev.cairn.client.Query;
import dev.cairn.client.Txn;
import dev.cairn.client.TxnResult;
import dev.cairn.clientcore.engine.ClientTime;
import dev.cairn.clientcore.engine.UpdateQueues;
import dev.cairn.clientcore.port.Backoff;
import dev.cairn.gotext.GoDuration;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One call of {@link EtcdClient#updateBytes} or {@link EtcdClient#computeBytes}. Confined to the caller's thread.
 *
 * <p>After a lost response, the key does not tell whether the write was made: another caller may have written the same
 * value. So each attempt also writes a receipt with its number, on the condition that there is none. At most one
 * attempt succeeds, however late it arrives, and each later one learns which. The receipt has a lease of its own. Once
 * that has ended, every attempt is refused.
 *
 * <p>A turn in the {@link UpdateQueues} takes one round trip: the lease is granted while the caller waits, and the
 * value comes from the turn before.
 */
final class AtomicUpdate {
    private static final String RECEIPTS = "/cairn/receipts/";
    private static final Duration RECEIPT_MARGIN = Duration.ofMinutes(1);
    private static final Duration RECEIPT_TTL_MAX = Duration.ofHours(1);
    private static final long ATTEMPT_NANOS_MIN = TimeUnit.SECONDS.toNanos(1);

    /** A write is sent only while a second is left for its response, or this part of a short timeout. */
    private static final int RESPONSE_SHARE = 4;

    /**
     * Every so many attempts are followed by a pause. In between, each goes on at once with the value that the last has
     * found. Otherwise it could never succeed beside a client whose queue keeps writing.
     */
    private static final int ATTEMPTS_PER_PAUSE = 8;

    /** With longer pauses, a caller that has lost often would keep losing to new ones. */
    private static final int PAUSE_DOUBLINGS_MAX = 2;

    private final BlockingClient client;
    private final String key;
    private final Function<Optional<byte[]>, Optional<byte[]>> change;
    private final boolean writesSameValue;
    private final long begunNanos;
    private final long timeoutNanos;

    /** The attempts that may have taken effect, by their numbers. */
    private final Map<String, Attempt> possible = new HashMap<>();

    /** That of the receipt; 0 until it is needed. */
    private long lease;

    /** @param write null to leave the key as it is */
    private record Attempt(
            Optional<KeyValue> read, @Nullable Op write) {
        Optional<KeyValue> resultAt(long revision) {
            if (write instanceof Op.Put put) {
                return Optional.of(new KeyValue(
                        put.key(),
                        put.value(),
                        read.map(KeyValue::createRevision).orElse(revision),
                        revision,
                        read.map(KeyValue::version).orElse(0L) + 1,
                        put.lease()));
            }
            return write == null ? read : Optional.empty();
        }
    }

    /** What the attempt that has taken effect has left. */
    private record Result(Optional<KeyValue> key) {}

    /** @param change returns nothing to delete the key */
    AtomicUpdate(
            BlockingClient client,
            String key,
            Function<Optional<byte[]>, Optional<byte[]>> change,
            boolean writesSameValue) {
        this.client = client;
        this.key = key;
        this.change = change;
        this.writesSameValue = writesSameValue;
        this.begunNanos = now();
        this.timeoutNanos = ClientTime.nanosOf(client.caller.timeout());
    }

    Optional<KeyValue> run() {
        try (UpdateQueues.Queue queue = client.caller.connection().updates.enter(client.caller.login(), key)) {
            awaitTurn(queue.turn);
            try {
                return runInTurn(queue);
            } finally {
                queue.turn.unlock();
            }
        } finally {
            if (lease != 0) {
                // If this fails, the lease expires.
                var _ = client.async().leases().revoke(lease);
            }
        }
    }

    private void awaitTurn(ReentrantLock turn) {
        try {
            if (turn.tryLock(0, TimeUnit.NANOSECONDS)) {
                return;
            }
            grantLease();
            if (!turn.tryLock(sendingNanos(), TimeUnit.NANOSECONDS)) {
                throw failure(new EtcdException(Reason.UNAVAILABLE, "waiting behind other updates of " + key));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new EtcdException(Reason.UNAVAILABLE, "interrupted");
        }
    }

    private Optional<KeyValue> runInTurn(UpdateQueues.Queue queue) {
        for (int number = 1; ; number++) {
            // An earlier state could lack a write that was complete before this call.
            if (queue.seen == null || queue.seen.sentNanos() - begunNanos <= 0) {
                queue.seen = read();
            }
            Attempt attempt = attemptOn(queue.seen.key());
            // Only a receipt keeps an unanswered attempt from taking effect later.
            if (attempt.write() == null && possible.isEmpty()) {
                return attempt.read();
            }
            Result result = commit(Integer.toString(number), attempt, queue);
            if (result != null) {
                return result.key();
            }
            if (number % ATTEMPTS_PER_PAUSE == 0) {
                queue.seen = null;
                int doublings = Math.min(number / ATTEMPTS_PER_PAUSE - 1, PAUSE_DOUBLINGS_MAX);
                LockSupport.parkNanos(
                        Math.min(sendingNanos(), Backoff.nanosAfter(doublings, ThreadLocalRandom.current())));
            }
            if (sendingNanos() <= 0) {
                throw failure(new EtcdException(Reason.UNAVAILABLE, "others keep changing " + key));
            }
        }
    }

    private Attempt attemptOn(Optional<KeyValue> read) {
        Optional<byte[]> value = Objects.requireNonNull(change.apply(read.map(KeyValue::bytes)), "the new value");
        if (!writesSameValue
                && Arrays.equals(value.orElse(null), read.map(KeyValue::bytes).orElse(null))) {
            return new Attempt(read, null);
        }
        long ofKey = read.map(KeyValue::lease).orElse(0L);
        return new Attempt(
                read,
                value.isEmpty() ? Op.delete(key) : Op.put(key, value.get()).withLease(ofKey));
    }

    private UpdateQueues.Seen read() {
        long sentNanos = now();
        return new UpdateQueues.Seen(step(limited -> limited.get(key)), sentNanos);
    }

    private void grantLease() {
        if (lease == 0) {
            Duration timeout = client.caller.timeout();
            Duration ttl = timeout.compareTo(RECEIPT_TTL_MAX) < 0 ? timeout.plus(RECEIPT_MARGIN) : RECEIPT_TTL_MAX;
            lease = step(limited -> limited.leases().grant(ttl));
        }
    }

    /** Makes a call that leaves the key alone. */
    private <T> T step(Function<EtcdClient, T> call) {
        try {
            return call.apply(within(leftNanos()));
        } catch (EtcdException e) {
            boolean isUnknown = e.reason() == Reason.OUTCOME_UNKNOWN;
            throw failure(isUnknown ? new EtcdException(Reason.UNAVAILABLE, String.valueOf(e.getMessage())) : e);
        }
    }

    /** Repeats the attempt until it is answered. Returns null if no attempt has taken effect so far. */
    private @Nullable Result commit(String number, Attempt attempt, UpdateQueues.Queue queue) {
        grantLease();
        String receipt = RECEIPTS + key + "/" + Long.toHexString(lease);
        Txn txn = Txn.when(attempt.read().map(Compare::unchanged).orElse(Compare.absent(key)), Compare.absent(receipt))
                .then(Stream.concat(
                                Stream.ofNullable(attempt.write()),
                                Stream.of(Op.put(receipt, number).withLease(lease)))
                        .toArray(Op[]::new))
                .otherwise(Op.get(Query.key(receipt)), Op.get(Query.key(key)));
        while (true) {
            // To repeat a write whose outcome is unknown already can only help.
            if ((possible.containsKey(number) ? leftNanos() : sendingNanos()) <= 0) {
                throw failure(new EtcdException(Reason.UNAVAILABLE, "too little time was left for the write"));
            }
            long sentNanos = now();
            queue.seen = null;
            try {
                // A frozen member must leave time to ask another one.
                TxnResult result = within(Math.max(leftNanos() / 2, Math.min(leftNanos(), ATTEMPT_NANOS_MIN)))
                        .commit(txn);
                if (result.succeeded()) {
                    queue.seen = new UpdateQueues.Seen(attempt.resultAt(result.revision()), sentNanos);
                    return new Result(queue.seen.key());
                }
                queue.seen = new UpdateQueues.Seen(result.pages().get(1).first(), sentNanos);
                return result.pages()
                        .get(0)
                        .first()
                        .map(found -> new Result(Objects.requireNonNull(possible.get(found.value()))
                                .resultAt(found.modRevision())))
                        .orElse(null);
            } catch (EtcdException e) {
                if (e.reason() == Reason.OUTCOME_UNKNOWN) {
                    possible.put(number, attempt);
                }
                boolean passes = e.reason() == Reason.OUTCOME_UNKNOWN || e.reason() == Reason.UNAVAILABLE;
                if (!passes || leftNanos() <= 0 || Thread.currentThread().isInterrupted()) {
                    throw failure(e);
                }
                LockSupport.parkNanos(Backoff.nanosAfter(0, ThreadLocalRandom.current()));
            }
        }
    }

    private EtcdException failure(EtcdException last) {
        String limit = sendingNanos() > 0
                ? ""
                : "the update has timed out after " + GoDuration.format(client.caller.timeout()) + "; its last step: ";
        String advice = last.reason() == Reason.DENIED
                ? "; an update needs to read and write " + key + " and the keys under " + RECEIPTS + key + "/"
                : "";
        return new EtcdException(
                possible.isEmpty() ? last.reason() : Reason.OUTCOME_UNKNOWN, limit + last.getMessage() + advice);
    }

    private long now() {
        return client.caller.connection().thread.now();
    }

    private long leftNanos() {
        return timeoutNanos - (now() - begunNanos);
    }

    /** The time that is left to send a write. */
    private long sendingNanos() {
        return leftNanos() - Math.min(ATTEMPT_NANOS_MIN, timeoutNanos / RESPONSE_SHARE);
    }

    private EtcdClient within(long nanos) {
        return client.withTimeout(Duration.ofNanos(Math.max(1, nanos)));
    }
}
