package dev.cairn.peers;

import dev.cairn.failpoint.FailPoint;
import dev.cairn.gotext.GoErrors;
import dev.cairn.raft.message.Message;
import dev.cairn.threads.OutOfMemory;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.handler.codec.DecoderResult;
import io.grpc.netty.shaded.io.netty.handler.codec.http.DefaultFullHttpRequest;
import io.grpc.netty.shaded.io.netty.handler.codec.http.FullHttpRequest;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpContent;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpMethod;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpObject;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpResponse;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpVersion;
import io.grpc.netty.shaded.io.netty.handler.codec.http.LastHttpContent;
import io.grpc.netty.shaded.io.netty.handler.timeout.ReadTimeoutException;
import io.grpc.netty.shaded.io.netty.handler.timeout.ReadTimeoutHandler;
import io.grpc.netty.shaded.io.netty.util.ReferenceCountUtil;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The receiving side of one stream from one peer. It connects, requests the stream, passes the received messages to the
 * host, and connects again when the stream ends, for as long as the member is a peer. Confined to one event loop, which
 * is also that of its connections, except for {@link #start} and {@link #stop}.
 */
final class StreamReader {
    private static final Logger LOG = LoggerFactory.getLogger(StreamReader.class);

    /** The name of the last handler of a connection. */
    private static final String RESPONSE = "response";

    private static final int REFUSAL_BYTES_MAX = 4096;

    /** A peer that refuses does so ten times a second; the warning is repeated only at this interval. */
    private static final long REPEATED_WARNING_NANOS = TimeUnit.SECONDS.toNanos(10);

    /**
     * A joining member refuses streams until it has caught up, and a TLS handshake for each request would slow that
     * down. A connection is still renewed, because the peer's name may lead elsewhere by then.
     */
    private static final int REQUESTS_PER_CONNECTION = 20;

    private final StreamKind kind;
    private final Peer.Link link;
    private final InboundFilter inboundFilter;

    private boolean stopped;
    private @Nullable Channel channel;
    private long dialledNanos;

    /**
     * Before the first stream, failures are part of the peer's start: it may respond before it knows this member.
     */
    private boolean everEstablished;

    /**
     * Set when an established stream ends; cleared when a new one is established, or when the peer refuses a
     * connection.
     */
    private boolean lost;

    private String lastWarning = "";
    private long lastWarningNanos;

    StreamReader(Peer.Link link, StreamKind kind, InboundFilter inboundFilter) {
        this.link = link;
        this.kind = kind;
        this.inboundFilter = inboundFilter;
    }

    void start() {
        link.loop().execute(this::dial);
    }

    void stop() {
        link.loop().execute(() -> {
            stopped = true;
            Channel current = channel;
            if (current != null) {
                current.close();
            }
        });
    }

    private void dial() {
        if (stopped) {
            return;
        }
        dialledNanos = System.nanoTime();
        PeerUrl url = link.picker().pick();
        link.connector()
                .connect(link.loop(), url, pipeline -> pipeline.addLast(RESPONSE, new ResponseHandler(url)))
                .addListener(done -> {
                    if (done.isSuccess()) {
                        sendRequest(url, (Channel) done.getNow());
                    } else {
                        notEstablished(url, GoErrors.text(done.cause()));
                        if (lost && Failures.isRefusal(done.cause())) {
                            lost = false;
                            link.host().reportStopped(link.peer());
                        }
                        redial();
                    }
                });
    }

    private void sendRequest(PeerUrl url, Channel connected) {
        if (stopped) {
            connected.close();
            return;
        }
        if (!connected.isActive()) {
            // Already closed: its handler has scheduled the next attempt.
            return;
        }
        channel = connected;
        FullHttpRequest request = new DefaultFullHttpRequest(
                HttpVersion.HTTP_1_1, HttpMethod.GET, kind.path(link.config().localId()), Unpooled.EMPTY_BUFFER);
        request.headers().set("Host", url.authority());
        Claims claims = link.claims();
        PeerHeaders.introduce(request.headers(), link.config(), claims);
        request.headers().set(PeerHeaders.TO, Long.toHexString(link.peer()));
        PeerHeaders.askForSnapshots(request.headers(), link.host());
        if (claims.hasQuorum()) {
            request.headers().set(PeerHeaders.QUORUM, "true");
        }
        // The write ends after the TLS handshake, which has a time limit of its own.
        connected.writeAndFlush(request).addListener(written -> {
            if (connected.isActive() && connected.pipeline().get(ReadTimeoutHandler.class) == null) {
                connected
                        .pipeline()
                        .addBefore(
                                RESPONSE,
                                null,
                                new ReadTimeoutHandler(
                                        link.config().readTimeout().toNanos(), TimeUnit.NANOSECONDS));
            }
        });
    }

    private void notEstablished(PeerUrl url, String reason) {
        link.picker().unreachable(url);
        link.status().deactivate(kind.title(), "dial", reason, !everEstablished);
    }

    private void redial() {
        channel = null;
        if (stopped) {
            return;
        }
        long wait = dialledNanos + PeerConfig.REDIAL_INTERVAL.toNanos() - System.nanoTime();
        link.loop().schedule(this::dial, Math.max(0, wait), TimeUnit.NANOSECONDS);
    }

    private void warn(String text) {
        long now = System.nanoTime();
        if (text.equals(lastWarning) && now - lastWarningNanos < REPEATED_WARNING_NANOS) {
            return;
        }
        lastWarning = text;
        lastWarningNanos = now;
        LOG.atWarn()
                .setMessage(text)
                .addKeyValue("stream-reader-type", kind.title())
                .addKeyValue("local-member-id", Long.toHexString(link.config().localId()))
                .addKeyValue("remote-peer-id", Long.toHexString(link.peer()))
                .log();
    }

    /** Handles the responses on one connection. */
    private final class ResponseHandler extends ChannelInboundHandlerAdapter {
        private final PeerUrl url;
        private final StreamDecoder decoder = kind.decoder(link.config().localId(), link.peer());
        private final StringBuilder refusal = new StringBuilder();
        private @Nullable ReceiveBuffer accumulator;
        private int code;
        private int responses;
        private @Nullable String failure;

        ResponseHandler(PeerUrl url) {
            this.url = url;
        }

        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) throws Exception {
            if (!(message instanceof HttpObject object)) {
                ReferenceCountUtil.release(message);
                return;
            }
            DecoderResult result = object.decoderResult();
            if (result.isFailure()) {
                ReferenceCountUtil.release(message);
                fail(ctx, "malformed response: " + GoErrors.text(result.cause()));
                return;
            }
            if (message instanceof HttpResponse response) {
                begin(ctx, response);
            }
            if (message instanceof HttpContent content) {
                if (accumulator != null) {
                    take(ctx, accumulator, content.content());
                } else {
                    ByteBuf text = content.content();
                    refusal.append(text.toString(
                            text.readerIndex(),
                            Math.min(
                                    text.readableBytes(),
                                    REFUSAL_BYTES_MAX - Math.min(refusal.length(), REFUSAL_BYTES_MAX)),
                            StandardCharsets.UTF_8));
                    content.release();
                }
                if (message instanceof LastHttpContent) {
                    if (accumulator == null && failure == null) {
                        refused();
                    }
                    retryOrClose(ctx);
                }
            }
        }

        private void retryOrClose(ChannelHandlerContext ctx) {
            if (code != 200 && failure != null && !stopped && ++responses < REQUESTS_PER_CONNECTION) {
                notEstablished(url, failure);
                if (link.picker().pick().equals(url)) {
                    long pause = PeerConfig.REDIAL_INTERVAL.toNanos();
                    link.loop().schedule(() -> sendRequest(url, ctx.channel()), pause, TimeUnit.NANOSECONDS);
                    return;
                }
            }
            ctx.close();
        }

        private void begin(ChannelHandlerContext ctx, HttpResponse response) {
            code = response.status().code();
            failure = null;
            refusal.setLength(0);
            if (stopped) {
                return;
            }
            Admission.Verdict verdict = link.host()
                    .admission()
                    .judgeResponse(link.peer(), url.text(), code == 200, PeerHeaders.read(response.headers()));
            if (verdict == Admission.Verdict.STANDS_DOWN) {
                fail(ctx, "the local member stands down");
                return;
            }
            if (verdict != Admission.Verdict.ADMITTED) {
                failure = PeerHeaders.DIRECTORY_MISMATCH;
                if (code == 200) {
                    ctx.close();
                }
                return;
            }
            if (code != 200) {
                return;
            }

            accumulator = new ReceiveBuffer(ctx.alloc());
            lost = false;
            everEstablished = true;
            // A new member may answer on this stream before it has opened one of its own.
            link.snapshotFormat().set(PeerHeaders.snapshotFormat(response.headers()));
            link.status().activate();
            LOG.atInfo()
                    .setMessage("established TCP streaming connection with remote peer")
                    .addKeyValue("stream-reader-type", kind.title())
                    .addKeyValue(
                            "local-member-id", Long.toHexString(link.config().localId()))
                    .addKeyValue("remote-peer-id", Long.toHexString(link.peer()))
                    .log();
        }

        private void take(ChannelHandlerContext ctx, ReceiveBuffer pending, ByteBuf more) {
            pending.add(more);
            if (stopped || failure != null) {
                return;
            }
            int before = pending.size();
            try {
                for (ByteBuf in = pending.bytes(); in != null && in.isReadable(); ) {
                    Message message = decoder.decode(in);
                    if (message == null) {
                        // The decoder may have consumed a part of the message; see {@link AppendStreamDecoder}.
                        break;
                    }
                    if (FailPoint.RAFT_DROP_HEARTBEAT.returns()) {
                        continue;
                    }
                    if (LinkHeartbeat.is(message)) {
                        // A failed HTTP request to the peer marks it inactive. While the streams carry all messages,
                        // no later request would mark it active again, so their heartbeat does.
                        link.status().activate();
                        if (!message.context().isEmpty()) {
                            link.host().admission().receiveReport(message.context());
                        }
                    } else {
                        inboundFilter.deliver(message);
                    }
                }
                link.listener().received(link.peer(), before - pending.size());
                pending.discardRead();
            } catch (MalformedMessageException e) {
                fail(ctx, GoErrors.text(e));
            }
        }

        private void refused() {
            String text = refusal.toString().strip();
            switch (code) {
                case 410 -> {
                    failure = "the member has been permanently removed from the cluster";
                    link.host().removedFromCluster(link.peer());
                }
                case 404 ->
                    failure = "peer " + Long.toHexString(link.peer()) + " failed to find local node "
                            + Long.toHexString(link.config().localId());
                case 412 -> {
                    failure = text;
                    if (text.equals(PeerHeaders.INCOMPATIBLE_VERSION)) {
                        warn("request sent was ignored by remote peer due to server version incompatibility");
                    } else if (text.equals(PeerHeaders.CLUSTER_ID_MISMATCH)) {
                        warn("request sent was ignored by remote peer due to cluster ID mismatch");
                    }
                }
                default -> failure = "unhandled http status " + code;
            }
        }

        private void fail(ChannelHandlerContext ctx, String reason) {
            if (failure == null) {
                failure = reason;
            }
            ctx.close();
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
            OutOfMemory.check(cause);
            fail(ctx, cause instanceof ReadTimeoutException ? "i/o timeout" : GoErrors.text(cause));
        }

        @Override
        public void channelInactive(ChannelHandlerContext ctx) {
            ReceiveBuffer pending = accumulator;
            if (pending != null) {
                pending.release();
            }
            String reason = failure;
            if (stopped) {
                redial();
                return;
            }
            if (pending == null) {
                notEstablished(url, reason == null ? "EOF" : reason);
            } else {
                lost = true;
                LOG.atWarn()
                        .setMessage("lost TCP streaming connection with remote peer")
                        .addKeyValue("stream-reader-type", kind.title())
                        .addKeyValue(
                                "local-member-id",
                                Long.toHexString(link.config().localId()))
                        .addKeyValue("remote-peer-id", Long.toHexString(link.peer()))
                        .addKeyValue("error", reason == null ? "EOF" : reason)
                        .log();
                if (reason != null) {
                    link.status().deactivate(kind.title(), "read", reason);
                }
            }
            redial();
        }
    }
}
