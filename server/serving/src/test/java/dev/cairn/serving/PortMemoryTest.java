package dev.cairn.serving;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.memory.MemoryAccount;
import dev.cairn.memory.MemoryPlan;
import dev.cairn.memory.MemoryQueue;
import dev.cairn.memory.MemoryUse;
import dev.cairn.memory.ResponseReservation;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PortMemoryTest {
    private static final int LIMIT = 10 << 20;
    private static final int LONG = 1 << 20;

    private final MemoryPlan plan =
            MemoryPlan.ofHeap(64 << 20).withLimit(MemoryUse.REQUESTS, LIMIT).withLimit(MemoryUse.CONNECTIONS, LIMIT);
    private final PortMemory memory = new PortMemory(plan, OverloadListener.NONE);
    private final Queue<Runnable> checks = new ArrayDeque<>();
    private final List<String> closed = new ArrayList<>();

    private ConnectionMemory open(String name) {
        return ConnectionMemory.open(memory, null, Runnable::run, checks::add, () -> closed.add(name));
    }

    private static RequestReservation ask(ConnectionMemory connection, long bytes) {
        RequestReservation reservation = connection.toReceive();
        reservation.request(bytes, () -> {});
        return reservation;
    }

    /** Takes all that the connection gets. */
    private static Holding fill(Holding holding) {
        boolean admitted = true;
        while (admitted) {
            admitted = holding.tryResize(holding.bytes() + (32 << 10));
        }
        return holding;
    }

    private void pass(int seconds, Runnable eachSecond) {
        for (int second = 0; second < seconds; second++) {
            eachSecond.run();
            for (int due = checks.size(); due > 0; due--) {
                checks.remove().run();
            }
        }
    }

    @Test
    void shouldHoldSomeResponsesWhileListsThatAreBeingBuiltFillTheAccount() {
        MemoryAccount account = plan.account(MemoryUse.RESPONSES);
        account.take(account.room());
        ConnectionMemory writer = open("writer");
        assertThat(writer.holdResponse(account.reserve() / 4, true)).isTrue();
        assertThat(writer.holdResponse(account.reserve() / 2, true)).isTrue();
        assertThat(writer.holdResponse(LONG, true)).isFalse();
        assertThat(closed).isEmpty();
    }

    @Test
    void shouldOverdrawTheAccountByOneWindowAtMostHoweverManyConnectionsBuffer() {
        for (int i = 0; i < 5; i++) {
            fill(open("greedy").buffered());
        }
        assertThat(plan.account(MemoryUse.REQUESTS).used())
                .isLessThanOrEqualTo(LIMIT + 2L * PortMemory.WINDOW_BYTES + 5L * FairShares.LIGHT_BYTES);
        assertThat(ask(open("polite"), LONG).isWaiting()).isFalse();
        assertThat(closed).isEmpty();
    }

    @Test
    void shouldLeaveRoomBesideAConnectionThatTakesAllItCan() {
        assertThat(fill(open("greedy").arriving()).bytes()).isBetween(LIMIT * 3L / 4, LIMIT * 4L / 5);
        assertThat(ask(open("polite"), LONG).isWaiting()).isFalse();
        assertThat(closed).isEmpty();
    }

    @Test
    void shouldAdmitShortRequestsAndOtherConnectionsBesideABurst() {
        ConnectionMemory bursting = open("bursting");
        for (int i = 0; i < 100; i++) {
            assertThat(ask(bursting, LONG).isWaiting()).isEqualTo(i > 2);
        }
        assertThat(ask(bursting, 10_000).isWaiting()).isFalse();
        assertThat(ask(open("other"), LONG).isWaiting()).isFalse();
    }

    @Test
    void shouldMakeProgressWhileOtherAccountsHoldThePool() {
        ConnectionMemory connection = open("one");
        plan.account(MemoryUse.LOG).take(plan.heapBytes());
        RequestReservation first = ask(connection, LIMIT);
        RequestReservation second = ask(connection, LIMIT);
        assertThat(first.isWaiting()).isFalse();
        assertThat(second.isWaiting()).isTrue();
        first.release();
        assertThat(second.isWaiting()).isFalse();
        assertThat(closed).isEmpty();
    }

    @Test
    void shouldCloseOnlyAStalledSenderAndOnlyIfAnotherWaits() {
        ConnectionMemory slow = open("slow");
        ConnectionMemory stalled = open("stalled");
        ask(slow, 2 * LONG);
        ask(stalled, 2 * LONG);
        Runnable trickle = () -> slow.onTraffic(1400);
        pass(100, trickle);
        assertThat(closed).isEmpty();

        RequestReservation waiting = ask(open("waiting"), 2 * LONG);
        pass(1, trickle);
        assertThat(closed).containsExactly("stalled");
        stalled.close();
        assertThat(waiting.isWaiting()).isFalse();

        ask(open("next"), 2 * LONG);
        pass(StallDetector.SENDER_CHECKS, trickle);
        assertThat(closed).containsExactly("stalled");
    }

    @Test
    void shouldCloseATricklingSenderThatKeepsAnotherWaiting() {
        ConnectionMemory slow = open("slow");
        ConnectionMemory trickling = open("trickling");
        ask(slow, 2 * LONG);
        ask(trickling, 2 * LONG);
        Runnable send = () -> {
            slow.onTraffic(StallDetector.SUFFICIENT_BYTES);
            trickling.onTraffic(StallDetector.PROGRESS_BYTES);
        };
        pass(100, send);
        RequestReservation waiting = ask(open("waiting"), 2 * LONG);
        pass(StallDetector.RATE_CHECKS - 1, send);
        assertThat(closed).isEmpty();

        pass(1, send);
        assertThat(closed).containsExactly("trickling");
        pass(100, send);
        assertThat(closed).containsExactly("trickling");
        trickling.close();
        assertThat(waiting.isWaiting()).isFalse();
    }

    private MemoryQueue.Ticket askForPermit(ConnectionMemory connection) {
        MemoryQueue.Ticket permit = ticketForBuffers(connection);
        permit.request();
        return permit;
    }

    private MemoryQueue.Ticket ticketForBuffers(ConnectionMemory connection) {
        ResponseReservation write = ResponseReservation.urgent(plan.account(MemoryUse.RESPONSES));
        return Objects.requireNonNull(
                write.ticketForBuffers(connection.responseLanes(), 0, responseLimit() / 4, () -> {}));
    }

    private long responseLimit() {
        return plan.account(MemoryUse.RESPONSES).limit();
    }

    @Test
    void shouldCloseATricklingReaderThatKeepsAnotherWaiting() {
        ConnectionMemory slow = open("slow");
        ConnectionMemory trickling = open("trickling");
        askForPermit(slow);
        askForPermit(trickling);
        slow.holdResponse(PortMemory.STREAM_BYTES, true);
        Runnable read = () -> {
            slow.onTraffic(StallDetector.SUFFICIENT_BYTES);
            trickling.onTraffic(StallDetector.PROGRESS_BYTES);
        };
        pass(100, read);
        askForPermit(open("waiting"));
        pass(100, read);
        assertThat(closed).as("while the server builds the response").isEmpty();

        trickling.holdResponse(PortMemory.STREAM_BYTES, true);
        pass(StallDetector.RATE_CHECKS - 1, read);
        assertThat(closed).isEmpty();
        pass(1, read);
        assertThat(closed).containsExactly("trickling");
    }

    @Test
    void shouldNotCloseAConnectionWhoseRequestWaitsForAPermit() {
        askForPermit(open("first reader"));
        askForPermit(open("second reader"));
        ConnectionMemory waiting = open("waiting");
        ask(waiting, LIMIT / 2).arrived(LIMIT / 2);
        MemoryQueue.Ticket permit = askForPermit(waiting);
        ask(open("sender"), LONG);
        pass(100, () -> {});
        assertThat(closed).isEmpty();

        permit.release();
        pass(StallDetector.HOLDER_CHECKS + 1, () -> {});
        assertThat(closed).containsExactly("waiting");
    }

    /** Such are the requests of candidates that wait for their election. */
    @Test
    void shouldCountRequestsThatLastWithTheirConnections() {
        List<RequestReservation> candidates = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            candidates.add(ask(open("candidate"), LONG));
            candidates.get(i).arrived(LONG);
        }
        RequestReservation put = ask(open("writer"), 3 * LONG);
        pass(7, () -> {});
        assertThat(put.isWaiting()).isTrue();
        pass(2, () -> {});
        assertThat(put.isWaiting()).isFalse();
        put.release();
        pass(100, () -> {});
        assertThat(closed).isEmpty();
        assertThat(memory.bytesTaken()).isEqualTo(3L * LONG + 4 * PortMemory.CONNECTION_BYTES);

        candidates.forEach(RequestReservation::release);
        assertThat(memory.bytesTaken()).isEqualTo(4 * PortMemory.CONNECTION_BYTES);
    }

    @Test
    void shouldNotMakeANewcomerWaitForAllStalledSenders() {
        List<RequestReservation> stalled = new ArrayList<>();
        for (int i = 0; i < 50; i++) {
            stalled.add(ask(open("stalled"), LONG));
        }
        RequestReservation newcomer = ask(open("polite"), LONG);
        stalled.subList(0, 2).forEach(RequestReservation::release);
        assertThat(newcomer.isWaiting()).isFalse();
    }

    @Test
    void shouldNeverRefuseAConnectionThatHoldsLittle() {
        Map<String, ConnectionMemory> greedy = new HashMap<>();
        for (int i = 0; i < 500; i++) {
            fill(greedy.computeIfAbsent("greedy " + i, this::open).longLived());
            closed.forEach(name -> Objects.requireNonNull(greedy.get(name)).close());
            assertThat(memory.bytesTaken())
                    .isLessThanOrEqualTo(
                            LIMIT + plan.account(MemoryUse.CONNECTIONS).reserve() / 2);
        }
        assertThat(open("polite").longLived().tryResize(8 << 10)).isTrue();
        assertThat(closed).isNotEmpty().isSubsetOf(greedy.keySet());
    }

    /** The event loop of an evicted connection may be busy. Until it runs, the buffers are still in the heap. */
    @Test
    void shouldNotHandOutTheBytesOfAnEvictedConnectionBeforeItIsClosed() {
        ConnectionMemory evicted = open("evicted");
        ConnectionMemory other = open("other");
        evicted.arriving().resize(2 * LIMIT);
        assertThat(closed).containsExactly("evicted");
        assertThat(evicted.longLived().tryResize(1)).isFalse();

        assertThat(other.arriving().tryResize(1000)).isTrue();
        assertThat(other.arriving().tryResize(LONG)).isFalse();
        evicted.close();
        assertThat(other.arriving().tryResize(LONG)).isTrue();
        assertThat(closed).containsExactly("evicted");
    }

    /** The event loop closes the socket only after it has read from all that are ready, up to a MiB from each. */
    @Test
    void shouldPassOnNothingThatAnEvictedConnectionReads() {
        EmbeddedChannel channel = new EmbeddedChannel();
        Holding buffer = SocketIntake.takeOver(channel, () -> memory).memory().arriving();
        ByteBuf late = Unpooled.buffer().writeLong(1);

        buffer.resize(2 * LIMIT);
        channel.pipeline().fireChannelRead(late);

        assertThat(channel.inboundMessages()).isEmpty();
        assertThat(late.refCnt()).isZero();
    }

    /** A dense request may take most of the account, and is admitted whatever else is counted. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldNotFillTheAccountAgainBesideADecodedRequest(boolean decodedFirst) {
        MemoryAccount account = plan.account(MemoryUse.REQUESTS);
        Map<String, ConnectionMemory> stalled = new HashMap<>();
        Runnable decode = () -> assertThat(open("dense").toDecode().request(LIMIT / 2, () -> {}))
                .isTrue();
        Runnable stall = () -> {
            for (int i = 0; i < 50; i++) {
                stalled.computeIfAbsent("stalled " + i, this::open).arriving().resize(LONG / 2);
                closed.forEach(name -> Objects.requireNonNull(stalled.get(name)).close());
            }
        };

        (decodedFirst ? List.of(decode, stall) : List.of(stall, decode)).forEach(Runnable::run);

        assertThat(closed).isSubsetOf(stalled.keySet());
        closed.forEach(name -> Objects.requireNonNull(stalled.get(name)).close());
        assertThat(account.used()).isLessThanOrEqualTo(LIMIT + account.reserve() / 2);
    }

    @Test
    void shouldCountAClosedConnectionUntilItsProtocolHasEndedItsStreams() {
        List<Long> counted = new ArrayList<>();
        EmbeddedChannel channel = new EmbeddedChannel(new ChannelInboundHandlerAdapter() {
            @Override
            public void channelInactive(ChannelHandlerContext ctx) {
                counted.add(memory.bytesTaken());
            }
        });
        SocketIntake.takeOver(channel, () -> memory).memory().longLived().resize(LONG);

        channel.close();

        assertThat(counted).containsExactly((long) LONG + PortMemory.CONNECTION_BYTES);
        assertThat(memory.bytesTaken()).isZero();
        SocketIntake.takeOver(channel, () -> memory);
        assertThat(memory.bytesTaken())
                .as("after a protocol has begun too late")
                .isZero();
    }

    @Test
    void shouldLeaveRoomForStreamsBesideIdleConnections() {
        ConnectionMemory first = open("first");
        while (closed.isEmpty()) {
            open("idle");
        }
        assertThat(first.longLived().tryResize(LONG)).isTrue();
        assertThat(closed).containsExactly("idle");
    }

    @Test
    void shouldReportNoOverloadForAConnectionThatItsClientHasClosed() {
        List<OverloadListener.Loss> losses = new ArrayList<>();
        PortMemory reporting = new PortMemory(plan, (loss, client) -> losses.add(loss));
        ConnectionMemory connection = ConnectionMemory.open(reporting, null, Runnable::run, checks::add, () -> {});
        connection.close();
        assertThat(connection.longLived().tryResize(PortMemory.STREAM_BYTES)).isFalse();
        assertThat(losses).isEmpty();
    }

    @Test
    void shouldCountNothingForAClosedConnection() {
        ConnectionMemory connection = open("one");
        Holding holding = fill(connection.arriving());
        ask(connection, LIMIT);
        ask(connection, LIMIT);
        connection.close();
        holding.release();
        assertThat(holding.tryResize(1)).isFalse();
        assertThat(memory.bytesTaken()).isZero();
    }
}
