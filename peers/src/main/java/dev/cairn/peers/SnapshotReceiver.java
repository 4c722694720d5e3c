package dev.cairn.peers;

import dev.cairn.gotext.GoErrors;
import dev.cairn.incident.Incident;
import dev.cairn.raft.message.Message;
import dev.cairn.raft.message.MessageType;
import dev.cairn.raft.message.Snapshot;
import dev.cairn.threads.ThreadOwner;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Receives the body of one snapshot request: a message, followed by the database, which is written to the host's
 * {@link SnapshotSink}. Confined to the connection's event loop, except for the jobs, of which at most one runs at a
 * time.
 *
 * <p>Reading goes on while a job writes, because each hand-over between busy threads takes milliseconds. It pauses
 * when {@link #PENDING_PARTS_MAX} parts wait, so a slow disk slows down the sender.
 */
final class SnapshotReceiver implements RaftHttpHandler.Body {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotReceiver.class);

    /**
     * The limit over all connections. Only a leader sends snapshots, so more than a few can only come from a malicious
     * sender.
     */
    static final int RECEIVING_MAX = 8;

    /** The status for a {@link SnapshotSink.DamagedContentException}, which etcd never sends. */
    static final int DAMAGED_CONTENT = 422;

    /** 1 MiB in the parts of the HTTP decoder. One read from the socket may add to it. */
    private static final int PENDING_PARTS_MAX = 128;

    /** The response. */
    record Result(int status, String text) {}

    /** Receives the result. Called once, unless the connection is lost first. */
    @FunctionalInterface
    interface ResultHandler {
        void respond(ChannelHandlerContext ctx, Result result);
    }

    /** An operation on the sink that may block. */
    @FunctionalInterface
    private interface Job {
        void run() throws IOException;
    }

    private final ChannelHandlerContext ctx;
    private final Executor blocking;
    private final RaftHost host;
    private final InboundFilter inboundFilter;
    private final PeerListener listener;
    private final AtomicInteger receiving;
    private final ResultHandler resultHandler;
    private final ReceiveBuffer head;
    private final long begunNanos = System.nanoTime();

    private @Nullable Message message;
    private @Nullable SnapshotSink sink;
    private List<ByteBuf> pending = new ArrayList<>();
    private boolean opened;
    private boolean committing;
    private boolean jobRunning;
    private boolean complete;
    private boolean ended;
    private boolean counted;

    SnapshotReceiver(
            ChannelHandlerContext ctx,
            Executor blocking,
            RaftHost host,
            InboundFilter inboundFilter,
            PeerListener listener,
            AtomicInteger receiving,
            ResultHandler resultHandler) {
        this.ctx = ctx;
        this.blocking = blocking;
        this.host = host;
        this.inboundFilter = inboundFilter;
        this.listener = listener;
        this.receiving = receiving;
        this.resultHandler = resultHandler;
        this.head = new ReceiveBuffer(ctx.alloc());
    }

    @Override
    public void take(ByteBuf part) {
        if (ended) {
            part.release();
        } else if (message != null) {
            keep(part);
        } else {
            head.add(part);
            readHead();
        }
    }

    @Override
    public void end() {
        if (ended) {
            return;
        }
        complete = true;
        if (message == null) {
            malformed(head.size() == 0 ? "EOF" : "unexpected EOF");
            return;
        }
        next();
    }

    @Override
    public void lost() {
        if (!ended) {
            ThreadOwner.report(Incident.SNAPSHOT_NOT_RECEIVED, "unexpected EOF");
            LOG.atWarn()
                    .setMessage("failed to save incoming database snapshot")
                    .addKeyValue("remote-snapshot-sender-id", sender())
                    .addKeyValue("error", "unexpected EOF")
                    .log();
            finish(false);
        }
    }

    private void readHead() {
        ByteBuf in = head.bytes();
        if (in == null) {
            return;
        }
        Message read;
        try {
            read = MessageStreamFormat.read(in, MessageStreamFormat.SNAPSHOT_MESSAGE_BYTES_MAX);
        } catch (MalformedMessageException e) {
            malformed(GoErrors.text(e));
            return;
        }
        if (read == null) {
            return;
        }
        Snapshot snapshot = read.snapshot();
        if (read.type() != MessageType.SNAP || snapshot == null) {
            refuse(new Result(400, "wrong raft message type\n"));
            return;
        }
        // Checked before the database is read, and not afterwards as in etcd, because the transfer would be useless.
        InboundFilter.Delivery addressed = inboundFilter.check(read);
        if (addressed != InboundFilter.Delivery.TAKEN) {
            refuse(notProcessed(addressed));
            return;
        }
        message = read;
        listener.received(read.from(), MessageFormat.sizeOf(read));
        counted = true;
        listener.snapshotReceiveBegun(read.from());
        LOG.atInfo()
                .setMessage("receiving database snapshot")
                .addKeyValue("remote-snapshot-sender-id", sender())
                .addKeyValue("incoming-snapshot-index", snapshot.metadata().index())
                .log();
        if (receiving.incrementAndGet() > RECEIVING_MAX) {
            failed(500, "too many concurrent incoming snapshots");
            return;
        }
        if (in.isReadable()) {
            keep(in.readRetainedSlice(in.readableBytes()));
        }
        head.release();
        next();
    }

    private void keep(ByteBuf part) {
        if (!part.isReadable()) {
            part.release();
            return;
        }
        pending.add(part);
        next();
    }

    private void next() {
        startJob();
        ctx.channel().config().setAutoRead(ended || (!complete && pending.size() < PENDING_PARTS_MAX));
    }

    private void startJob() {
        Message current = message;
        if (ended || jobRunning || current == null) {
            return;
        }
        SnapshotSink target = sink;
        if (!opened) {
            opened = true;
            job(() -> sink = host.receiveSnapshot(current));
        } else if (target == null) {
            failed(500, "snapshot sink is not available");
        } else if (!pending.isEmpty()) {
            List<ByteBuf> parts = pending;
            pending = new ArrayList<>();
            job(() -> write(target, parts));
        } else if (complete) {
            committing = true;
            job(target::commit);
        }
    }

    private void write(SnapshotSink target, List<ByteBuf> parts) throws IOException {
        long bytes = 0;
        try {
            for (ByteBuf part : parts) {
                bytes += part.readableBytes();
                for (ByteBuffer view : part.nioBuffers()) {
                    target.write(view);
                }
            }
        } finally {
            parts.forEach(ByteBuf::release);
        }
        Message current = message;
        if (current != null) {
            listener.received(current.from(), bytes);
        }
    }

    private void job(Job work) {
        jobRunning = true;
        try {
            blocking.execute(() -> {
                Exception failure = null;
                try {
                    work.run();
                } catch (IOException | RuntimeException e) {
                    failure = e;
                }
                Exception reason = failure;
                ctx.executor().execute(() -> jobEnded(reason));
            });
        } catch (RejectedExecutionException e) {
            jobEnded(e);
        }
    }

    private void jobEnded(@Nullable Exception failure) {
        jobRunning = false;
        if (ended) {
            // The connection was lost in the meantime.
            abort();
        } else if (failure != null) {
            failed(
                    failure instanceof SnapshotSink.DamagedContentException ? DAMAGED_CONTENT : 500,
                    GoErrors.text(failure));
        } else if (committing) {
            deliver();
        } else {
            next();
        }
    }

    private void deliver() {
        Message current = message;
        if (current == null) {
            return;
        }
        InboundFilter.Delivery delivery = inboundFilter.deliver(current);
        boolean taken = delivery == InboundFilter.Delivery.TAKEN;
        sink = null;
        finish(taken);
        resultHandler.respond(ctx, taken ? new Result(204, "") : notProcessed(delivery));
    }

    private static Result notProcessed(InboundFilter.Delivery delivery) {
        return new Result(500, "failed to process raft message (" + delivery.text() + ")\n");
    }

    private void malformed(String reason) {
        listener.receiveFailed(String.valueOf(ctx.channel().remoteAddress()));
        LOG.atWarn()
                .setMessage("failed to decode Raft message")
                .addKeyValue("remote", ctx.channel().remoteAddress())
                .addKeyValue("error", reason)
                .log();
        refuse(new Result(400, "failed to decode raft message (" + reason + ")\n"));
    }

    private void failed(int status, String reason) {
        ThreadOwner.report(Incident.SNAPSHOT_NOT_RECEIVED, reason);
        LOG.atWarn()
                .setMessage("failed to save incoming database snapshot")
                .addKeyValue("remote-snapshot-sender-id", sender())
                .addKeyValue("error", reason)
                .log();
        refuse(new Result(status, "failed to save KV snapshot (" + reason + ")\n"));
    }

    private void refuse(Result result) {
        finish(false);
        resultHandler.respond(ctx, result);
    }

    private String sender() {
        Message current = message;
        return current == null ? "unknown" : Long.toHexString(current.from());
    }

    private void finish(boolean saved) {
        ended = true;
        head.release();
        pending.forEach(ByteBuf::release);
        pending = new ArrayList<>();
        Message current = message;
        if (counted && current != null) {
            receiving.decrementAndGet();
            listener.snapshotReceiveEnded(current.from(), saved, System.nanoTime() - begunNanos);
        } else {
            listener.snapshotRefused();
        }
        ctx.channel().config().setAutoRead(true);
        if (!jobRunning) {
            abort();
        }
    }

    /** Deletes an incomplete database. A sink whose commit failed has already done so. */
    private void abort() {
        SnapshotSink target = sink;
        sink = null;
        if (target == null || committing) {
            return;
        }
        try {
            blocking.execute(target::abort);
        } catch (RejectedExecutionException e) {
            // The host is stopping. It deletes incomplete databases when it starts.
            LOG.atDebug()
                    .setMessage("did not delete incomplete database snapshot; the next start deletes it")
                    .addKeyValue("error", GoErrors.text(e))
                    .log();
        }
    }
}
