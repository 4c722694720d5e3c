package dev.cairn.it.crash;

import static dev.cairn.it.kit.KvRequests.putOf;

import dev.cairn.it.kit.StubClient;
import dev.cairn.it.kit.WriteLedger;
import dev.cairn.it.kit.WriteLedger.Effect;
import dev.cairn.it.kit.WriteLedger.Write;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;

/**
 * Clients that write as fast as they are answered, and later more slowly, until they are stopped or the server has
 * crashed. Each client has its own thread, connection and keys. All of them record their writes in one ledger; they
 * slow down so that its size does not depend on the speed of the machine.
 */
final class Writers implements AutoCloseable {
    private static final Duration CALL_LIMIT = Duration.ofSeconds(10);
    private static final long STOP_LIMIT_MILLIS = 20_000;
    private static final long ACKNOWLEDGE_LIMIT_MILLIS = 60_000;
    private static final int TXN_KEYS_MAX = 5;
    private static final int VALUE_PADDING_MAX = 3_000;
    private static final int FAST_WRITES = 500;
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(4);

    private final WriteLedger ledger;
    private final AtomicBoolean stopped = new AtomicBoolean();
    private final List<Thread> threads = new ArrayList<>();
    private final List<StubClient> clients = new ArrayList<>();

    /** @param round makes the keys and values of these writers different from those of any others */
    Writers(WriteLedger ledger, String target, String round, int count, Random random) {
        this.ledger = ledger;
        for (int i = 0; i < count; i++) {
            StubClient client = StubClient.of(target).withDeadline(CALL_LIMIT);
            clients.add(client);
            Random own = new Random(random.nextLong());
            String prefix = round + "/writer" + i + "/";
            Thread thread = new Thread(() -> write(client, prefix, own), prefix);
            threads.add(thread);
            thread.start();
        }
    }

    /** Waits until the ledger contains this many acknowledged writes; returns false on a timeout. */
    boolean awaitAcknowledged(int count) throws InterruptedException {
        return ledger.awaitAcknowledged(count, ACKNOWLEDGE_LIMIT_MILLIS);
    }

    /** Waits until all writers have finished their current calls, then stops. */
    @Override
    public void close() {
        stopped.set(true);
        try {
            for (Thread thread : threads) {
                thread.join(STOP_LIMIT_MILLIS);
                if (thread.isAlive()) {
                    throw new AssertionError("writer still busy: " + thread.getName());
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError("Interrupted while stopping the writers", e);
        } finally {
            clients.forEach(StubClient::close);
        }
    }

    private void write(StubClient client, String prefix, Random random) {
        Deque<String> present = new ArrayDeque<>();
        for (int number = 0; !stopped.get(); number++) {
            if (number >= FAST_WRITES) {
                LockSupport.parkNanos(PAUSE_NANOS);
            }
            String key = prefix + number;

            int dice = random.nextInt(10);
            boolean answered;
            if (dice < 6) {
                String value = value(number, random);
                answered = attempt(List.of(Effect.put(key, value)), () -> client.put(key, value));
                present.add(key);
            } else if (dice < 8 || present.isEmpty()) {
                List<Effect> effects = new ArrayList<>();
                TxnRequest.Builder txn = TxnRequest.newBuilder();
                for (int i = 1 + random.nextInt(TXN_KEYS_MAX); i > 0; i--) {
                    String part = key + "." + i;
                    String value = value(number, random);
                    effects.add(Effect.put(part, value));
                    txn.addSuccessBuilder().setRequestPut(putOf(part, value));
                }

                answered = attempt(effects, () -> client.txn(txn).getHeader().getRevision());
            } else {
                String victim = present.removeFirst();
                answered = attempt(
                        List.of(Effect.delete(victim)),
                        () -> client.delete(victim).getHeader().getRevision());
            }
            if (!answered) {
                return;
            }
        }
    }

    private boolean attempt(List<Effect> effects, LongSupplier call) {
        Write write = ledger.send(effects);
        try {
            ledger.acknowledge(write, call.getAsLong());
            return true;
        } catch (StatusRuntimeException e) {
            if (e.getStatus().getCode() == Status.Code.INVALID_ARGUMENT) {
                ledger.refuse(write);
            }
            return false;
        }
    }

    private static String value(int number, Random random) {
        return "value " + number + " " + Long.toHexString(random.nextLong())
                + ".".repeat(random.nextInt(VALUE_PADDING_MAX));
    }
}
