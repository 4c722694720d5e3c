package dev.cairn.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.memory.MemoryAccount;
import dev.cairn.memory.MemoryPlan;
import dev.cairn.memory.MemoryUse;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.ResponseShare;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;

class WaitingReadsTest {
    private final MemoryAccount account = MemoryPlan.ofHeap(1 << 30).account(MemoryUse.RESPONSES);
    private final Queue<Runnable> rounds = new ArrayDeque<>();
    private final List<String> ends = new ArrayList<>();
    private final Queue<ResponseShare> unsent = new ArrayDeque<>();
    private long nowNanos;
    private final WaitingReads waiting = new WaitingReads(account, Runnable::run, rounds::add, () -> nowNanos);

    /** Builds a response in steps of a tenth of the account, as a read learns its size only while it runs. */
    private void read(String name, int tenths) {
        read(name, name, tenths);
    }

    private void read(String connection, String name, int tenths) {
        StreamObserver<Void> call = new StreamObserver<>() {
            @Override
            public void onNext(Void response) {}

            @Override
            public void onError(Throwable error) {
                ends.add(name + " " + Status.fromThrowable(error).getCode());
            }

            @Override
            public void onCompleted() {
                ends.add(name);
            }
        };
        WaitingReads.Attempt attempt = () -> {
            ResponseShare share = ResponseShare.of(account);
            try {
                for (int i = 0; i < tenths; i++) {
                    share.take(account.limit() / 10);
                }
            } catch (KvException e) {
                share.close();
                throw e;
            }
            unsent.add(share);
            call.onCompleted();
        };
        waiting.run(call, connection, attempt);
    }

    @Test
    void shouldAnswerInTurnAndRefuseOnlyWhatCanNeverFit() {
        read("first", 6);
        read("huge", 11);
        read("second", 6);
        read("third", 6);
        for (int i = 0; i < 2; i++) {
            nowNanos += WaitingReads.TIMEOUT_NANOS - 1;
            unsent.remove().close();
            rounds.remove().run();
        }
        unsent.remove().close();

        assertThat(ends).containsExactly("first", "huge RESOURCE_EXHAUSTED", "second", "third");
        assertThat(rounds).isEmpty();
        assertThat(account.used()).isZero();
    }

    private void sendOneResponse() {
        unsent.remove().close();
        rounds.remove().run();
    }

    @Test
    void shouldLetConnectionsTakeTurns() {
        for (int i = 1; i <= 4; i++) {
            read("busy", "busy " + i, 6);
        }
        read("other", 6);
        for (int i = 0; i < 4; i++) {
            sendOneResponse();
        }

        assertThat(ends).containsExactly("busy 1", "busy 2", "other", "busy 3", "busy 4");
    }

    @Test
    void shouldLetShortReadsPassALongOneOnlyForAWhile() {
        read("a", 5);
        read("b", 5);
        read("long", 9);
        nowNanos += WaitingReads.PASSING_NANOS - 1;
        read("passes", 5);
        sendOneResponse();
        nowNanos++;
        read("waits", 5);
        for (int i = 0; i < 3; i++) {
            sendOneResponse();
        }

        assertThat(ends).containsExactly("a", "b", "passes", "long", "waits");
    }

    @Test
    void shouldNotWaitForEver() {
        read("never sent", 6);
        read("waiting", 6);
        nowNanos += WaitingReads.TIMEOUT_NANOS;
        rounds.remove().run();

        assertThat(ends).containsExactly("never sent", "waiting RESOURCE_EXHAUSTED");
    }
}
