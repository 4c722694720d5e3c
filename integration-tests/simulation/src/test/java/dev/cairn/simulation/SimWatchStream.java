package dev.cairn.simulation;

import com.google.protobuf.ByteString;
import dev.cairn.proto.etcdserverpb.WatchProgressRequest;
import dev.cairn.proto.etcdserverpb.WatchRequest;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import dev.cairn.simulation.plan.Weights;
import dev.cairn.watch.EncodedResponse;
import dev.cairn.watch.WatchOutput;
import dev.cairn.watch.WatchStream;
import java.util.ArrayDeque;
import java.util.SplittableRandom;
import java.util.function.Consumer;

/** A watch stream between a client and a member. It keeps the order, and at times takes no responses. */
final class SimWatchStream implements WatchOutput {
    /** Short, so that a watcher that is far behind catches up while the cluster rests. */
    private static final long QUIET_BLOCKED_NANOS_MAX = 5_000_000;

    private static final int SLOW_ONE_IN = 10;

    private final Simulation simulation;
    private final SimScheduler scheduler;
    private final SplittableRandom random;
    private final SimProcess member;
    private final Consumer<WatchResponse> receiver;
    private final WatchStream stream;
    private final ArrayDeque<WatchRequest> unread = new ArrayDeque<>();
    private final long blockedNanosMax;
    private final int blocksOneIn;
    private final long cutOffsBefore;
    private final WatchResponse.Builder fragments = WatchResponse.newBuilder();
    private int tasks;
    private int unansweredCreates;
    private boolean inFragments;
    private boolean ended;
    private boolean blocked;
    private long lastTaskAt;
    private long lastArrivalAt;

    SimWatchStream(Simulation simulation, SimScheduler scheduler, SimProcess member, Consumer<WatchResponse> receiver) {
        this.simulation = simulation;
        this.scheduler = scheduler;
        this.random = scheduler.random();
        this.member = member;
        this.receiver = receiver;
        this.cutOffsBefore = member.checks.cutOffs();
        this.blockedNanosMax = 1_000_000 * Weights.oneOf(random, 30, 300, 2000);
        this.blocksOneIn = (int) Weights.oneOf(random, 8, 20, 200);
        this.stream = member.watches.open(this);
    }

    boolean isOpen() {
        return !ended && member.isAlive();
    }

    void close() {
        ended = true;
        later(stream::close);
    }

    void request(WatchRequest.Builder request) {
        unread.add(request.build());
        execute(this::read);
    }

    void askProgress() {
        request(WatchRequest.newBuilder().setProgressRequest(WatchProgressRequest.getDefaultInstance()));
    }

    private void read() {
        if (stream.acceptsRequests()) {
            unansweredCreates += unread.element().hasCreateRequest() ? 1 : 0;
            stream.onRequest(unread.remove());
        } else {
            scheduler.after(10_000_000, "unread", () -> execute(this::read));
        }
    }

    @Override
    public boolean isReady() {
        if (!blocked && random.nextInt(blocksOneIn) == 0) {
            blocked = true;
            scheduler.after(
                    random.nextLong(simulation.isQuiet() ? QUIET_BLOCKED_NANOS_MAX : blockedNanosMax), "ready", () -> {
                        blocked = false;
                        execute(stream::onReady);
                    });
        }
        return !blocked;
    }

    @Override
    public void execute(Runnable task) {
        later(() -> {
            if (!ended) {
                task.run();
            }
        });
    }

    private void later(Runnable task) {
        // Tasks run in order, even if the process is paused in the meantime.
        lastTaskAt = Math.max(lastTaskAt, member.threads.awakeAt()) + 1 + random.nextLong(50_000);
        tasks++;
        scheduler.at(lastTaskAt, "stream", () -> {
            if (member.isAlive()) {
                task.run();
                tasks--;
                checkNothingLeft();
            }
        });
    }

    /** A later request or event would hide that the stream has missed its wake-up. */
    private void checkNothingLeft() {
        if (tasks == 0 && !blocked && !ended && (inFragments || unansweredCreates > 0)) {
            throw new AssertionError("watch: a stream that is ready leaves a response unsent");
        }
    }

    @Override
    public void send(EncodedResponse response) {
        WatchResponse head =
                Conversions.parse(WatchResponse.parser(), response.parts().get(0));
        inFragments = head.getFragment();
        unansweredCreates -= head.getCreated() ? 1 : 0;
        // The transport reads a response only when the client has room for it.
        boolean slow = !simulation.isQuiet() && random.nextInt(SLOW_ONE_IN) == 0;
        lastArrivalAt = Math.max(lastArrivalAt, scheduler.now() + (slow ? random.nextLong(blockedNanosMax) : 0))
                + 1
                + random.nextLong(1_000_000);
        scheduler.at(lastArrivalAt, "watched", () -> {
            // Responses in flight are lost when the member crashes or the client disconnects.
            if (isOpen()) {
                receive(response);
            }
        });
    }

    @Override
    public void fail(Failure failure) {
        // After an internal failure, the stream throws the cause, which says more.
        if (failure != Failure.INTERNAL) {
            throw new AssertionError("watch: the member ends a stream: " + failure);
        }
    }

    private void receive(EncodedResponse encoded) {
        ByteString bytes;
        try {
            bytes = encoded.toByteString();
        } catch (IllegalStateException e) {
            if (!mayBeCutOff()) {
                throw new AssertionError("watch: a response breaks off, and resets its stream", e);
            }
            close();
            return;
        }
        WatchResponse response = Conversions.parse(WatchResponse.parser(), bytes);
        if (bytes.size() != encoded.size()
                || (fragments.getEventsCount() > 0 && fragments.getWatchId() != response.getWatchId())) {
            throw new AssertionError("watch: a response has the wrong length, or interrupts another: " + response);
        }
        fragments.mergeFrom(response);
        if (!response.getFragment()) {
            WatchResponse whole = fragments.build();
            fragments.clear();
            receiver.accept(whole);
        }
    }

    /** Whether the member has replaced its store or dropped slow readers since the stream was opened. */
    boolean mayBeCutOff() {
        return member.checks.cutOffs() != cutOffsBefore;
    }
}
