package dev.cairn.simulation;

import dev.cairn.member.request.Completion;
import dev.cairn.proto.EtcdError;
import java.util.Comparator;
import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/** The requests that a process has not answered. Each must end once, and in time if the Raft loop runs. */
final class OpenRequests {
    /** Several ticks of the Raft loop. */
    private static final long SLACK_NANOS = 500_000_000;

    private static final class Open {
        final String what;
        final long dueAt;
        boolean ended;

        Open(String what, long dueAt) {
            this.what = what;
            this.dueAt = dueAt;
        }
    }

    private final SimMember machine;
    private final SimScheduler scheduler;
    private final long timeoutNanos;
    private final PriorityQueue<Open> open = new PriorityQueue<>(Comparator.comparingLong(each -> each.dueAt));
    private long lastRoundAt;
    private long runsSince;

    OpenRequests(SimMember machine, SimScheduler scheduler, Options options) {
        this.machine = machine;
        this.scheduler = scheduler;
        this.timeoutNanos = options.longest(Options.REQUEST_TIMEOUT_NANOS);
    }

    /** @param steps how many steps it may take, each of which has the timeout of a request */
    <T> Completion<T> open(String what, int steps, Completion<T> completion) {
        Open request = new Open(what, scheduler.now() + steps * timeoutNanos);
        open.add(request);
        return new Completion<>() {
            @Override
            public void complete(T value) {
                end(request);
                completion.complete(value);
            }

            @Override
            public void fail(EtcdError error) {
                end(request);
                completion.fail(error);
            }

            @Override
            public boolean isAbandoned() {
                return completion.isAbandoned();
            }
        };
    }

    private void end(Open request) {
        if (request.ended) {
            throw new AssertionError("requests: " + machine + " answers " + request.what + " twice");
        }
        request.ended = true;
    }

    /** Called after each round of the Raft loop. */
    void afterRound() {
        long now = scheduler.now();
        if (now - lastRoundAt > SLACK_NANOS / 3) {
            runsSince = now;
        }
        lastRoundAt = now;
        Open first = first();
        if (first != null && now > Math.max(first.dueAt, runsSince) + SLACK_NANOS) {
            throw new AssertionError("timeout: " + machine + " holds " + first.what + " beyond its timeout");
        }
    }

    /** Null if all are answered. */
    @Nullable
    String anyOpen() {
        Open first = first();
        return first == null ? null : first.what;
    }

    private @Nullable Open first() {
        while (!open.isEmpty() && open.element().ended) {
            open.remove();
        }
        return open.peek();
    }
}
