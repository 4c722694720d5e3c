package dev.cairn.http2;

import dev.cairn.serving.ConnectionMemory;
import dev.cairn.serving.FullSocket;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Watches the responses of a connection that wait for its client. It finds the streams that the client has stopped
 * reading, and resumes the work that was held back when there is room again. Confined to the connection's event loop.
 */
final class WaitingResponses {
    /** The delayed calls that start between two polls of the sockets. */
    private static final int STARTS_PER_TURN = 16;

    /** A stream whose response may wait. */
    interface Responder {
        /**
         * Resets the stream if its client has stopped reading and memory is short.
         *
         * @param connectionSent whether the client has taken data of any stream since the last check
         */
        void checkStall(boolean connectionSent);

        /** The connection is no longer full of responses. */
        void onRoom();
    }

    /** A call whose request is kept from its service until there is room for a response. */
    interface DelayedCall {
        void resume();
    }

    private final Channel channel;
    private final ConnectionMemory memory;
    private final Turns turns;
    private final OutboundFrames out;
    private final Collection<? extends Responder> streams;
    private final Set<DelayedCall> delayedCalls = new LinkedHashSet<>();
    private boolean startScheduled;
    private boolean roomAwaited;
    private boolean checkScheduled;
    private long sentAtCheck;
    private boolean uploadedSinceCheck;

    WaitingResponses(
            Channel channel,
            ConnectionMemory memory,
            Turns turns,
            OutboundFrames out,
            Collection<? extends Responder> streams) {
        this.channel = channel;
        this.memory = memory;
        this.turns = turns;
        this.out = out;
        this.streams = streams;
    }

    /** Schedules a check for stalls. Each stream whose response still waits then schedules the next one. */
    void scheduleCheck() {
        if (!checkScheduled && !streams.isEmpty()) {
            checkScheduled = true;
            turns.schedule(this::check, ConnectionMemory.CHECK_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    /** The client's window updates may be behind its long requests, so it is not idle while those arrive. */
    void onData(int flowBytes) {
        uploadedSinceCheck |= flowBytes > ReceiveWindows.NARROW_BYTES;
    }

    private void check() {
        checkScheduled = false;
        boolean sent = out.sentBytes() > sentAtCheck || FullSocket.isDraining(channel);
        sentAtCheck = out.sentBytes();
        if (uploadedSinceCheck) {
            uploadedSinceCheck = false;
            scheduleCheck();
        } else {
            new ArrayList<>(streams).forEach(stream -> stream.checkStall(sent));
        }
        // Other connections may have made room.
        signalRoom();
    }

    /** Returns true if the call must not reach its service yet. It is resumed when there is room for its response. */
    boolean delays(DelayedCall call) {
        if (!memory.holdsBackCalls()) {
            return false;
        }
        delayedCalls.add(call);
        scheduleCheck();
        return true;
    }

    void forget(DelayedCall call) {
        delayedCalls.remove(call);
    }

    /** Called when a stream was not ready because the connection is full of responses. */
    void awaitRoom() {
        roomAwaited = true;
        signalRoom();
    }

    void signalRoom() {
        if (!startScheduled && canStartCall()) {
            startScheduled = true;
            turns.runLater(this::startCalls);
        }
        if (roomAwaited && !memory.holdsBackStreams()) {
            roomAwaited = false;
            streams.forEach(Responder::onRoom);
        }
        if (roomAwaited || !delayedCalls.isEmpty()) {
            scheduleCheck();
        }
    }

    private boolean canStartCall() {
        return !delayedCalls.isEmpty() && !memory.holdsBackCalls();
    }

    private void startCalls() {
        for (int i = 0; i < STARTS_PER_TURN && canStartCall() && (i == 0 || !turns.isOver()); i++) {
            DelayedCall call = delayedCalls.iterator().next();
            delayedCalls.remove(call);
            call.resume();
        }
        startScheduled = false;
        signalRoom();
    }
}
