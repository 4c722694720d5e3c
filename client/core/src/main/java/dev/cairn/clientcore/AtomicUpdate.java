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
import dev.cairn.clientcore.port.Backoff;
import dev.cairn.gotext.GoDuration;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;

/**
 * One call of {@link EtcdClient#updateBytes}. Confined to the caller's thread.
 *
 * <p>After a lost response, the key does not tell whether the write was made: another caller may have written the same
 * value. So each attempt also writes a receipt with its number, on the condition that there is none. At most one attempt
 * succeeds, however late it arrives, and each later one learns which. The receipt has a lease of its own. Once that has
 * ended, every attempt is refused.
 */
final class AtomicUpdate {
    private static final String RECEIPTS = "/cairn/receipts/";
    private static final Duration RECEIPT_MARGIN = Duration.ofMinutes(1);
    private static final Duration RECEIPT_TTL_MAX = Duration.ofHours(1);
    private static final long ATTEMPT_NANOS_MIN = TimeUnit.SECONDS.toNanos(1);

    /** With longer pauses, a caller that has lost often would keep losing to new ones. */
    private static final int PAUSE_DOUBLINGS_MAX = 4;

    private final BlockingClient client;
    private final String key;
    private final Function<Optional<byte[]>, byte[]> change;
    private final long deadlineNanos;

    /** The attempts that may have taken effect, by their numbers. */
    private final Map<String, Attempt> possible = new HashMap<>();

    private record Attempt(Optional<KeyValue> read, Op.Put put) {
        KeyValue writtenAt(long revision) {
            return new KeyValue(
                    put.key(),
                    put.value(),
                    read.map(KeyValue::createRevision).orElse(revision),
                    revision,
                    read.map(KeyValue::version).orElse(0L) + 1,
                    put.lease());
        }
    }

    AtomicUpdate(BlockingClient client, String key, Function<Optional<byte[]>, byte[]> change) {
        this.client = client;
        this.key = key;
        this.change = Objects.requireNonNull(change, "change");
        this.deadlineNanos = client.caller.connection().thread.now() + ClientTime.nanosOf(client.caller.timeout());
    }

    KeyValue run() {
        Duration timeout = client.caller.timeout();
        long lease = client.leases()
                .grant(timeout.compareTo(RECEIPT_TTL_MAX) < 0 ? timeout.plus(RECEIPT_MARGIN) : RECEIPT_TTL_MAX);
        try {
            for (int number = 0; ; number++) {
                Optional<KeyValue> read = read();
                byte[] value = Objects.requireNonNull(change.apply(read.map(KeyValue::bytes)), "the new value");
                Op.Put put =
                        Op.put(key, value).withLease(read.map(KeyValue::lease).orElse(0L));
                Optional<KeyValue> written = commit(Integer.toString(number), new Attempt(read, put), lease);
                if (written.isPresent()) {
                    return written.get();
                }
                long pauseNanos =
                        Backoff.nanosAfter(Math.min(number, PAUSE_DOUBLINGS_MAX), ThreadLocalRandom.current());
                if (pauseNanos >= leftNanos()) {
                    throw failure(new EtcdException(Reason.UNAVAILABLE, "timed out: others keep changing " + key));
                }
                LockSupport.parkNanos(pauseNanos);
            }
        } finally {
            // If this fails, the lease expires.
            var unused = client.async().leases().revoke(lease);
        }
    }

    private Optional<KeyValue> read() {
        try {
            return within(leftNanos()).get(key);
        } catch (EtcdException e) {
            throw failure(e);
        }
    }

    /** Repeats the attempt until it is answered. The result is empty if no attempt has taken effect so far. */
    private Optional<KeyValue> commit(String number, Attempt attempt, long lease) {
        String receipt = RECEIPTS + key + "/" + Long.toHexString(lease);
        Txn txn = Txn.when(attempt.read().map(Compare::unchanged).orElse(Compare.absent(key)), Compare.absent(receipt))
                .then(attempt.put(), Op.put(receipt, number).withLease(lease))
                .otherwise(Op.get(Query.key(receipt)));
        while (true) {
            if (leftNanos() <= 0) {
                throw failure(new EtcdException(Reason.UNAVAILABLE, "the time was up before the write"));
            }
            try {
                // A frozen member must leave time to ask another one.
                TxnResult result = within(Math.max(leftNanos() / 2, Math.min(leftNanos(), ATTEMPT_NANOS_MIN)))
                        .commit(txn);
                return result.succeeded()
                        ? Optional.of(attempt.writtenAt(result.revision()))
                        : result.pages()
                                .get(0)
                                .first()
                                .map(found -> Objects.requireNonNull(possible.get(found.value()))
                                        .writtenAt(found.modRevision()));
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
        String limit = leftNanos() > 0
                ? ""
                : "the update has timed out after " + GoDuration.format(client.caller.timeout()) + "; its last step: ";
        String advice = last.reason() == Reason.DENIED
                ? "; an update needs to read and write " + key + " and the keys under " + RECEIPTS + key + "/"
                : "";
        return new EtcdException(
                possible.isEmpty() ? last.reason() : Reason.OUTCOME_UNKNOWN, limit + last.getMessage() + advice);
    }

    private long leftNanos() {
        return deadlineNanos - client.caller.connection().thread.now();
    }

    private EtcdClient within(long nanos) {
        return client.withTimeout(Duration.ofNanos(Math.max(1, nanos)));
    }
}
