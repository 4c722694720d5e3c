package dev.cairn.peers;

import dev.cairn.gotext.GoErrors;
import dev.cairn.incident.Incident;
import dev.cairn.peers.Admission.Verdict;
import dev.cairn.raft.message.Message;
import dev.cairn.threads.OutOfMemory;
import dev.cairn.threads.ThreadOwner;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.ChannelFuture;
import io.grpc.netty.shaded.io.netty.channel.ChannelFutureListener;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.CombinedChannelDuplexHandler;
import io.grpc.netty.shaded.io.netty.channel.WriteBufferWaterMark;
import io.grpc.netty.shaded.io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.grpc.netty.shaded.io.netty.handler.codec.http.DefaultHttpResponse;
import io.grpc.netty.shaded.io.netty.handler.codec.http.FullHttpResponse;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpContent;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpHeaders;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpMethod;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpRequest;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpResponse;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpResponseStatus;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpUtil;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpVersion;
import io.grpc.netty.shaded.io.netty.handler.codec.http.LastHttpContent;
import io.grpc.netty.shaded.io.netty.util.ReferenceCountUtil;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves the paths under {@code /raft} on one connection to a peer URL, and passes all other requests on. Confined to
 * the connection's event loop. Must be placed after the codec of HTTP. Processes requests in parts, because
 * snapshots are sent without a length.
 *
 * <p>Members do not send a request before the previous one is answered. A connection that does so is not from a member
 * and may be closed.
 */
final class RaftHttpHandler extends ChannelInboundHandlerAdapter {
    private static final Logger LOG = LoggerFactory.getLogger(RaftHttpHandler.class);

    private static final String PIPELINE = "/raft";

    /** The amount that a stream's connection buffers; further messages wait in the stream's queue. */
    private static final WriteBufferWaterMark STREAM_WATER_MARK = new WriteBufferWaterMark(256 << 10, 1 << 20);

    /** The maximum size of an irrelevant request body that is read, so that the sender can receive the response. */
    private static final int IGNORED_BODY_BYTES_MAX = 1 << 20;

    private static final DateTimeFormatter DATE =
            DateTimeFormatter.ofPattern("EEE, dd MMM yyyy HH:mm:ss 'GMT'", Locale.ROOT);

    /** Processes the body of a request. */
    interface Body {
        /** Processes a part of the body. Takes over the reference. */
        void take(ByteBuf part);

        /** The request is complete. */
        void end();

        /** The connection was closed, or the request is malformed. */
        default void lost() {}
    }

    private final PeerTransport transport;
    private final PeerConfig config;
    private final Executor blocking;
    private final RaftHost host;
    private final InboundFilter inboundFilter;
    private final PeerListener listener;
    private final AtomicInteger receiving;

    private @Nullable Body body;
    private boolean forwarding;
    private boolean keepAlive;
    private boolean withClusterId;
    private boolean withVersion;
    private boolean withDirectories;
    private boolean withSuperseded;
    private String allowed = "";
    private StreamWriter.@Nullable Connection stream;

    RaftHttpHandler(
            PeerTransport transport,
            PeerConfig config,
            Executor blocking,
            RaftHost host,
            InboundFilter inboundFilter,
            PeerListener listener,
            AtomicInteger receiving) {
        this.transport = transport;
        this.config = config;
        this.blocking = blocking;
        this.host = host;
        this.inboundFilter = inboundFilter;
        this.listener = listener;
        this.receiving = receiving;
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        if (message instanceof HttpRequest request) {
            begin(ctx, request);
        }
        if (forwarding) {
            if (message instanceof LastHttpContent) {
                forwarding = false;
            }
            ctx.fireChannelRead(message);
            return;
        }
        if (!(message instanceof HttpContent content)) {
            ReferenceCountUtil.release(message);
            return;
        }
        Body current = body;
        if (current == null) {
            content.release();
            return;
        }
        if (content.decoderResult().isFailure()) {
            content.release();
            body = null;
            current.lost();
            ctx.close();
            return;
        }
        boolean last = message instanceof LastHttpContent;
        current.take(content.content());
        // Processing the part may have replaced or finished the body.
        Body next = body;
        if (last && next != null) {
            body = null;
            next.end();
        }
    }

    private void begin(ChannelHandlerContext ctx, HttpRequest request) {
        String uri = request.uri();
        int query = uri.indexOf('?');
        String path = query < 0 ? uri : uri.substring(0, query);
        boolean ours = path.equals(PIPELINE)
                || SnapshotFormat.isPath(path)
                || path.equals(Prober.PATH)
                || path.startsWith(StreamKind.PATH_PREFIX);
        if (!ours || request.decoderResult().isFailure()) {
            forwarding = true;
            return;
        }
        // A member reads each response before its next request, so responses cannot pile up.
        if (stream != null || body != null || !ctx.channel().isWritable()) {
            ctx.close();
            return;
        }
        keepAlive = HttpUtil.isKeepAlive(request);
        withClusterId = false;
        withVersion = false;
        withDirectories = false;
        withSuperseded = false;
        HttpHeaders headers = request.headers();
        String incompatible = PeerHeaders.refusal(headers, config);
        Introduction caller = PeerHeaders.read(headers);
        Verdict verdict = PeerHeaders.INCOMPATIBLE_VERSION.equals(incompatible)
                ? Verdict.OTHER_CLUSTER
                : host.admission().judgeRequest(caller);
        boolean ofCluster = verdict == Verdict.ADMITTED || verdict == Verdict.EXCLUDED;
        if (path.equals(Prober.PATH)) {
            body = new DiscardedBody(
                    ctx, 200, "{\"OK\":true,\"Now\":\"" + Instant.now() + "\"}\n", "text/plain; charset=utf-8");
            return;
        }
        boolean post = !path.startsWith(StreamKind.PATH_PREFIX);
        HttpMethod method = post ? HttpMethod.POST : HttpMethod.GET;
        if (!request.method().equals(method)) {
            allowed = method.name();
            refuse(ctx, path, 405, "Method Not Allowed");
            return;
        }
        withClusterId = true;
        withVersion = !post;
        withDirectories = !post && ofCluster && headers.contains(PeerHeaders.DIRECTORIES);
        withSuperseded = !post && headers.contains(PeerHeaders.DIRECTORIES);
        if (incompatible != null) {
            if (incompatible.equals(PeerHeaders.CLUSTER_ID_MISMATCH)) {
                ThreadOwner.report(
                        Incident.CALL_FROM_OTHER_CLUSTER,
                        "peer " + headers.get(PeerHeaders.FROM) + " at "
                                + ctx.channel().remoteAddress());
            }
            LOG.atWarn()
                    .setMessage(
                            incompatible.equals(PeerHeaders.CLUSTER_ID_MISMATCH)
                                    ? "request cluster ID mismatch"
                                    : "failed version compatibility check")
                    .addKeyValue("local-member-id", Long.toHexString(config.localId()))
                    .addKeyValue("remote-peer-server-name", headers.get(PeerHeaders.FROM))
                    .addKeyValue("remote-peer-server-version", headers.get(PeerHeaders.VERSION))
                    .addKeyValue("remote-peer-cluster-id", headers.get(PeerHeaders.CLUSTER_ID))
                    .addKeyValue("error", incompatible)
                    .log();
            refuse(ctx, path, 412, incompatible);
            return;
        }
        if (verdict == Verdict.EXCLUDED) {
            refuse(ctx, path, 412, PeerHeaders.DIRECTORY_MISMATCH);
            return;
        }
        if (!post) {
            stream(ctx, path, headers, caller);
            return;
        }
        if (transport.peer(caller.memberId()) != null) {
            host.admission().serves(caller.memberId(), caller);
        }
        registerRemote(caller.memberId(), caller.peerUrls());
        body = path.equals(PIPELINE)
                ? new PipelineBody(ctx)
                : new SnapshotReceiver(
                        ctx, blocking, host, inboundFilter, listener, receiving, this::respondToSnapshot);
    }

    private void registerRemote(long id, List<String> urls) {
        if (id != Message.NONE && !urls.isEmpty() && !host.isRemoved(id)) {
            transport.addRemote(id, urls);
        }
    }

    private void stream(ChannelHandlerContext ctx, String path, HttpHeaders headers, Introduction caller) {
        int slash = path.lastIndexOf('/');
        StreamKind kind = StreamKind.ofDirectory(path.substring(0, slash));
        if (kind == null) {
            refuse(ctx, path, 404, "invalid path");
            return;
        }
        long from = PeerHeaders.memberId(path.substring(slash + 1));
        if (from == Message.NONE) {
            refuse(ctx, path, 404, "invalid from");
            return;
        }
        if (host.isRemoved(from)) {
            if (!transport.isPeerDeparting()) {
                ThreadOwner.report(Incident.CALL_FROM_REMOVED_MEMBER, "peer " + Long.toHexString(from));
            }
            LOG.atWarn()
                    .setMessage("rejected stream from remote peer because it was removed")
                    .addKeyValue("local-member-id", Long.toHexString(config.localId()))
                    .addKeyValue("remote-peer-id-from", Long.toHexString(from))
                    .log();
            refuse(ctx, path, 410, "removed member");
            return;
        }
        Peer peer = transport.peer(from);
        if (peer == null) {
            registerRemote(from, caller.peerUrls());
            LOG.atDebug()
                    .setMessage("failed to find remote peer in cluster")
                    .addKeyValue("local-member-id", Long.toHexString(config.localId()))
                    .addKeyValue("remote-peer-id-from", Long.toHexString(from))
                    .log();
            refuse(ctx, path, 404, "error sender not found");
            return;
        }
        if (!Long.toHexString(config.localId()).equals(headers.get(PeerHeaders.TO))) {
            ThreadOwner.report(Incident.CALL_FOR_OTHER_MEMBER, "peer " + Long.toHexString(from));
            LOG.atWarn()
                    .setMessage("ignored streaming request; ID mismatch")
                    .addKeyValue("local-member-id", Long.toHexString(config.localId()))
                    .addKeyValue("remote-peer-id-header", headers.get(PeerHeaders.TO))
                    .addKeyValue("remote-peer-id-from", Long.toHexString(from))
                    .log();
            refuse(ctx, path, 412, "to field mismatch");
            return;
        }
        // Only now is the sender certain to be known as a member, and a stream may be its only request.
        host.admission().serves(from, caller);
        HttpResponse response = new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.OK);
        introduce(response);
        if (caller.isCairn()) {
            PeerHeaders.askForSnapshots(response.headers(), host);
        }
        response.headers().set("Transfer-Encoding", "chunked");
        ctx.channel().config().setWriteBufferWaterMark(STREAM_WATER_MARK);
        ctx.writeAndFlush(response);
        // This response is the connection's last one, and the stream frames its chunks itself.
        ctx.pipeline().get(CombinedChannelDuplexHandler.class).removeOutboundHandler();
        stream = peer.attach(kind, ctx.channel(), headers);
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext ctx) throws Exception {
        StreamWriter.Connection current = stream;
        if (current != null && ctx.channel().isWritable()) {
            current.drain();
        }
        super.channelWritabilityChanged(ctx);
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) throws Exception {
        StreamWriter.Connection current = stream;
        if (current != null) {
            current.closed("connection closed");
        }
        Body unfinished = body;
        body = null;
        if (unfinished != null) {
            unfinished.lost();
        }
        super.channelInactive(ctx);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) throws Exception {
        OutOfMemory.check(cause);
        StreamWriter.Connection current = stream;
        if (current != null) {
            current.closed(GoErrors.text(cause));
        }
        if (current != null || body != null) {
            ctx.close();
            return;
        }
        super.exceptionCaught(ctx, cause);
    }

    // Responses.

    private void respondToSnapshot(ChannelHandlerContext ctx, SnapshotReceiver.Result result) {
        Body unread = body;
        if (result.status() == 204) {
            respond(ctx, 204, "", null);
        } else if (unread == null) {
            respond(ctx, result.status(), result.text(), null);
        } else {
            body = new DiscardedBody(ctx, result.status(), result.text(), null);
        }
    }

    /** Refuses a request in the same way as Go's HTTP library. */
    private void refuse(ChannelHandlerContext ctx, String path, int status, String text) {
        if (SnapshotFormat.isPath(path)) {
            listener.snapshotRefused();
        }
        body = new DiscardedBody(ctx, status, text + "\n", null);
    }

    private void respond(ChannelHandlerContext ctx, int status, String text, @Nullable String contentType) {
        ByteBuf content = Unpooled.copiedBuffer(text, StandardCharsets.UTF_8);
        FullHttpResponse response =
                new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.valueOf(status), content);
        introduce(response);
        if (status == 405) {
            response.headers().set("Allow", allowed);
        }
        if (status != 204) {
            response.headers().set("Content-Length", content.readableBytes());
            response.headers().set("Content-Type", contentType == null ? "text/plain; charset=utf-8" : contentType);
            if (contentType == null) {
                response.headers().set("X-Content-Type-Options", "nosniff");
            }
        }
        if (!keepAlive) {
            response.headers().set("Connection", "close");
        }
        ChannelFuture written = ctx.writeAndFlush(response);
        if (!keepAlive) {
            written.addListener(ChannelFutureListener.CLOSE);
        }
    }

    private void introduce(HttpResponse response) {
        if (withVersion) {
            response.headers().set(PeerHeaders.VERSION, PeerConfig.VERSION);
        }
        if (withClusterId) {
            response.headers().set(PeerHeaders.CLUSTER_ID, Long.toHexString(config.clusterId()));
        }
        if (withDirectories) {
            PeerHeaders.presentDirectories(response.headers(), host.admission().claims());
        }
        if (withSuperseded) {
            PeerHeaders.presentSuperseded(
                    response.headers(), config, host.admission().claims());
        }
        response.headers().set("Date", DATE.format(ZonedDateTime.now(ZoneOffset.UTC)));
    }

    /**
     * A response that does not depend on the request body. It is sent when the body has been read, or exceeds the limit
     * for irrelevant bodies.
     */
    private final class DiscardedBody implements Body {
        private final ChannelHandlerContext ctx;
        private final int status;
        private final String text;
        private final @Nullable String contentType;
        private int bytes;

        DiscardedBody(ChannelHandlerContext ctx, int status, String text, @Nullable String contentType) {
            this.ctx = ctx;
            this.status = status;
            this.text = text;
            this.contentType = contentType;
        }

        @Override
        public void take(ByteBuf part) {
            bytes += part.readableBytes();
            part.release();
            if (bytes > IGNORED_BODY_BYTES_MAX) {
                body = null;
                keepAlive = false;
                end();
            }
        }

        @Override
        public void end() {
            respond(ctx, status, text, contentType);
        }
    }

    /** A body that consists of one message. */
    private final class PipelineBody implements Body {
        private final ChannelHandlerContext ctx;
        private final ReceiveBuffer bytes;

        PipelineBody(ChannelHandlerContext ctx) {
            this.ctx = ctx;
            this.bytes = new ReceiveBuffer(ctx.alloc());
        }

        @Override
        public void take(ByteBuf part) {
            bytes.add(part);
            if (bytes.size() > MessageFormat.MESSAGE_BYTES_MAX) {
                bytes.release();
                failed("error reading raft message");
                body = new DiscardedBody(ctx, 400, "error reading raft message\n", null);
            }
        }

        @Override
        public void end() {
            Message message;
            int size = bytes.size();
            try {
                ByteBuf all = bytes.bytes();
                message = MessageFormat.readAll(all == null ? Unpooled.EMPTY_BUFFER : all);
            } catch (MalformedMessageException e) {
                failed(GoErrors.text(e));
                respond(ctx, 400, "error unmarshalling raft message\n", null);
                return;
            } finally {
                bytes.release();
            }
            listener.received(message.from(), size);
            if (inboundFilter.deliver(message) == InboundFilter.Delivery.TAKEN) {
                respond(ctx, 204, "", null);
                return;
            }
            // etcd has a specific text and status for a wrong sender or receiver, but these do not reach the other
            // member.
            keepAlive = false;
            respond(ctx, 500, "error processing raft message\n", null);
        }

        @Override
        public void lost() {
            bytes.release();
        }

        private void failed(String reason) {
            String remote = String.valueOf(ctx.channel().remoteAddress());
            listener.receiveFailed(remote);
            LOG.atWarn()
                    .setMessage("failed to read Raft message")
                    .addKeyValue("local-member-id", Long.toHexString(config.localId()))
                    .addKeyValue("remote", remote)
                    .addKeyValue("error", reason)
                    .log();
        }
    }
}
