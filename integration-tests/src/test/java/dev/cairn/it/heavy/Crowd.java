package dev.cairn.it.heavy;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.heavy.Case.Ending;
import dev.cairn.it.heavy.Case.Stage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;

/** The clients of one {@link Round}. Confined to one thread. */
final class Crowd implements AutoCloseable {
    /** Calls that wait for room or for a lock never reach their stage, so the round goes on after this time. */
    private static final Duration STAGE_LIMIT = Duration.ofMillis(500);

    private static final Duration TIMEOUT = Duration.ofMillis(600);

    /** With this window, even the shortest response stops in its middle. */
    private static final int TINY_WINDOW_BYTES = 8;

    private record Call(Case of, Connection connection, Exchange exchange) {}

    private final Round round;
    private final int port;
    private final StoredKeys keys;
    private final Random random;
    private final List<Call> calls = new ArrayList<>();
    private long lastDeadlineNanos = System.nanoTime();

    Crowd(Round round, int port, StoredKeys keys, Random random) {
        this.round = round;
        this.port = port;
        this.keys = keys;
        this.random = random;
    }

    /** Begins the calls of these stages, and gives them time to get there. */
    void advanceTo(Stage... stages) {
        int first = calls.size();
        round.cases().stream()
                .filter(one -> List.of(stages).contains(one.stage()))
                .forEach(this::begin);
        List<Call> begun = calls.subList(first, calls.size());
        waitUntil(
                STAGE_LIMIT,
                () -> begun.stream().allMatch(call -> call.exchange.hasReachedStage() || call.exchange.hasEnded()));
    }

    private void begin(Case one) {
        Api api = round.rpc().api();
        long lease = one.ending() == Ending.COMPLETED ? StoredKeys.HOLDING_LEASE : StoredKeys.WAITING_LEASE;
        int count = round.calls() / round.cases().size();
        int callsPerConnection = api.usesHttp2 ? 2 : 1;
        for (int i = 0; i < count; i += callsPerConnection) {
            // A call does not stay at this stage if the server can answer it, so half of them end without delay.
            boolean hasty = one.stage() == Stage.AFTER_REQUEST && i >= count / 2;
            Duration timeout = hasty ? Duration.ofMillis(1 + random.nextInt(20)) : TIMEOUT;
            Connection connection = new Connection(api, port, random.nextBoolean() ? TINY_WINDOW_BYTES : 65_535);
            List<Call> ofConnection = new ArrayList<>();
            while (ofConnection.size() < callsPerConnection) {
                Rpc.Request request = round.rpc().request().apply(keys.arguments(random, lease));
                Exchange exchange = new Exchange(
                        connection, api, request, one.stage(), one.ending() == Ending.TIMED_OUT ? timeout : null);
                ofConnection.add(new Call(one, connection, exchange));
            }
            if (hasty) {
                ofConnection.forEach(call -> call.exchange.whenAtStage(() -> abandon(call)));
            }
            calls.addAll(ofConnection);
        }
        if (one.ending() == Ending.TIMED_OUT) {
            lastDeadlineNanos = System.nanoTime() + TIMEOUT.toNanos();
        }
    }

    /** Cancels and cuts the calls that end so, and lets the deadlines pass. */
    void abandon() {
        calls.forEach(Crowd::abandon);
        waitUntil(TIMEOUT, () -> System.nanoTime() - lastDeadlineNanos > 0);
    }

    private static void abandon(Call call) {
        if (call.of.ending() == Ending.CANCELLED) {
            call.exchange.cancel();
        } else if (call.of.ending() == Ending.CUT) {
            call.connection.cut();
        }
    }

    /** Completes the other calls. Each must end, though it may fail; a stream is cancelled once it has been read. */
    void complete(Duration limit) {
        List<Call> completing = calls.stream()
                .filter(call -> call.of.ending() == Ending.COMPLETED)
                .toList();
        for (Call call : completing) {
            call.connection.widenWindows();
            call.exchange.complete();
        }
        List<Call> open = new ArrayList<>(completing);
        waitUntil(limit, () -> {
            open.removeIf(call -> call.exchange.hasEnded() || (round.rpc().streams() && call.exchange.isQuiet()));
            return open.isEmpty();
        });
        assertThat(open.stream().map(Call::of)).as("calls that do not end").isEmpty();
        completing.forEach(call -> call.exchange.cancel());
    }

    private static void waitUntil(Duration limit, BooleanSupplier condition) {
        long begin = System.nanoTime();
        while (!condition.getAsBoolean() && System.nanoTime() - begin < limit.toNanos()) {
            LockSupport.parkNanos(5_000_000);
        }
    }

    /** The statuses of the completed calls, and how often each has occurred. */
    Map<String, Long> statuses() {
        return calls.stream()
                .filter(call -> call.of.ending() == Ending.COMPLETED)
                .collect(Collectors.groupingBy(call -> call.exchange.status(), TreeMap::new, Collectors.counting()));
    }

    @Override
    public String toString() {
        long reached =
                calls.stream().filter(call -> call.exchange.hasReachedStage()).count();
        return reached + " of " + calls.size() + " calls at their stage, statuses " + statuses();
    }

    @Override
    public void close() {
        calls.forEach(call -> call.connection.close());
        // Netty keeps the unread frames of a stream until the stream itself is closed.
        calls.forEach(call -> call.exchange.cancel());
    }
}
