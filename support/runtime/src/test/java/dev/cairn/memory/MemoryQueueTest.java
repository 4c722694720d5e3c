package dev.cairn.memory;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.memory.MemoryQueue.Ticket;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Reads as the services make them: each learns its size only while it runs, and is repeated when it is woken. */
class MemoryQueueTest {
    private final MemoryPlan plan = MemoryPlan.ofHeap(1 << 30);
    private final MemoryAccount account = plan.account(MemoryUse.RESPONSES);
    private final long percentBytes = account.limit() / 100;
    private final Map<String, ResponseLanes> connections = new HashMap<>();
    private final Queue<Runnable> woken = new ArrayDeque<>();
    private final List<String> ends = new ArrayList<>();
    private final Map<String, Read> reads = new HashMap<>();

    private final class Read {
        final String name;
        final ResponseLanes lanes;
        final int percent;
        final long bufferBytes;
        int attempts;

        @Nullable
        Ticket ticket;

        @Nullable
        ResponseReservation unsent;

        Read(String connection, String name, int percent, long bufferBytes) {
            this.name = name;
            this.lanes = connections.computeIfAbsent(connection, key -> ResponseLanes.ofConnection(account));
            this.percent = percent;
            this.bufferBytes = bufferBytes;
            reads.put(name, this);
        }

        void attempt() {
            if (!reads.containsKey(name)) {
                return;
            }
            attempts++;
            ResponseReservation memory = ResponseReservation.of(lanes, ticket);
            try (memory) {
                if (build(memory)) {
                    memory.trim();
                    unsent = memory.handOver();
                    ends.add(name);
                    return;
                }
            }
            ticket = memory.nextTicket(() -> woken.add(this::attempt));
            if (ticket == null) {
                ends.add(name + " refused");
            } else if (ticket.request()) {
                woken.add(this::attempt);
            }
        }

        private boolean build(ResponseReservation memory) {
            for (int i = 0; i < percent; i++) {
                if (!memory.tryTake(percentBytes)) {
                    return false;
                }
            }
            return memory.tryTakeBuffers(bufferBytes);
        }
    }

    private void list(String name, int percent) {
        start(new Read(name, name, percent, 0));
    }

    private void get(String name) {
        start(new Read(name, name, 0, 4 * percentBytes));
    }

    private void start(Read read) {
        read.attempt();
        runWoken();
    }

    private void runWoken() {
        while (!woken.isEmpty()) {
            woken.remove().run();
        }
    }

    /** The response has been sent, or its client has left. */
    private void end(String name) {
        Read read = Objects.requireNonNull(reads.remove(name));
        if (read.ticket != null) {
            read.ticket.cancel();
        }
        if (read.unsent != null) {
            read.unsent.closeAsOwner();
        }
        runWoken();
    }

    /** Sends the responses in their order, including those that are built meanwhile. */
    private void sendAll() {
        for (int i = 0; i < ends.size(); i++) {
            if (reads.containsKey(ends.get(i))) {
                end(ends.get(i));
            }
        }
    }

    @Test
    void shouldAnswerEveryListAndRefuseOnlyWhatCanNeverFit() {
        list("first", 60);
        list("huge", 101);
        list("second", 60);
        list("whole", 100);

        sendAll();

        assertThat(ends).containsExactlyInAnyOrder("first", "huge refused", "second", "whole");
        assertThat(account.used()).isZero();
    }

    @Test
    void shouldLetConnectionsTakeTurns() {
        for (int i = 1; i <= 4; i++) {
            start(new Read("busy", "busy " + i, 60, 0));
        }
        list("other", 60);

        sendAll();

        assertThat(ends).startsWith("busy 1", "other").hasSize(5);
    }

    @Test
    void shouldServeOthersBesideASlowListAndOneThatWaitsForIt() {
        list("slow", 40);
        list("long", 90);

        for (int i = 0; i < 100; i++) {
            list("short " + i, 20);
            get("get " + i);
            assertThat(ends).endsWith("short " + i, "get " + i);
            end("short " + i);
            end("get " + i);
        }
        end("slow");

        assertThat(ends).endsWith("long");
    }

    @Test
    void shouldNotLetShortListsStarveALongOne() {
        list("a", 20);
        list("long", 90);
        list("passes", 20);
        end("a");

        list("waits", 20);
        sendAll();

        assertThat(ends).containsExactly("a", "passes", "long", "waits");
    }

    @Test
    void shouldNotLetGetsStarveALongList() {
        for (int i = 0; i < 12; i++) {
            get("get " + i);
        }
        list("long", 90);

        for (int i = 0; i < 12; i++) {
            get("later " + i);
            end("get " + i);
        }

        assertThat(ends).contains("long");
    }

    @Test
    void shouldServeGetsWhileAListFillsTheAccount() {
        list("whole", 100);

        get("get");

        assertThat(ends).containsExactly("whole", "get");
    }

    @Test
    void shouldBuildAGetAtMostTwiceHoweverLongItWaits() {
        for (int i = 0; i < 200; i++) {
            get("get " + i);
        }
        List<Read> all = List.copyOf(reads.values());

        sendAll();

        assertThat(ends).hasSize(200);
        assertThat(all).allMatch(read -> read.attempts <= 2);
    }

    /** No other account reports that it has shrunk, so a read must not wait for one. */
    @Test
    void shouldAnswerALongListWhileOtherWorkHoldsThePool() {
        plan.account(MemoryUse.LOG).take(plan.heapBytes());

        list("long", 90);

        assertThat(ends).containsExactly("long");
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
    void shouldEndEveryReadWithinTheBoundOfTheAccount(long seed) {
        Random random = new Random(seed);
        for (int i = 0; i < 2000; i++) {
            int percent = random.nextBoolean() ? 0 : random.nextInt(1 + random.nextInt(100));
            new Read("c" + random.nextInt(5), "r" + i, percent, random.nextLong(percentBytes)).attempt();
            if (random.nextBoolean()) {
                end(reads.keySet().stream().sorted().toList().get(random.nextInt(reads.size())));
            }
            assertThat(account.used()).isLessThanOrEqualTo(account.limit() + account.reserve());
        }
        runWoken();

        sendAll();

        assertThat(reads).isEmpty();
        assertThat(account.used()).isZero();
    }
}
