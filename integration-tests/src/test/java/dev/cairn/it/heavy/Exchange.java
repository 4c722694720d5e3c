package dev.cairn.it.heavy;

import com.google.protobuf.ByteString;
import dev.cairn.it.heavy.Case.Stage;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelFuture;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.SimpleChannelInboundHandler;
import io.grpc.netty.shaded.io.netty.handler.codec.http.DefaultHttpContent;
import io.grpc.netty.shaded.io.netty.handler.codec.http.DefaultHttpRequest;
import io.grpc.netty.shaded.io.netty.handler.codec.http.DefaultLastHttpContent;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpContent;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpMethod;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpObject;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpRequest;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpResponse;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpVersion;
import io.grpc.netty.shaded.io.netty.handler.codec.http.LastHttpContent;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** One call, which advances to a stage and stays there. The test's thread drives it, and an event loop reads. */
final class Exchange extends SimpleChannelInboundHandler<HttpObject> {
    /** A stream of responses that pauses for this long counts as read. Its beginning may take five times as long. */
    private static final long PAUSE_NANOS = Duration.ofMillis(200).toNanos();

    private static final String NO_STATUS = "none";

    private final CompletableFuture<Void> reached = new CompletableFuture<>();
    private final Rpc.Request request;
    private final Stage stage;
    private final Channel channel;
    private final int sentBytes;
    private volatile boolean reads;
    private volatile boolean ended;
    private volatile long activeNanos = System.nanoTime();
    private volatile String status = NO_STATUS;

    /** Sends the request, or half of it. A {@code timeout} is announced to the server, which has to enforce it. */
    Exchange(Connection connection, Api api, Rpc.Request request, Stage stage, @Nullable Duration timeout) {
        this.request = request;
        this.stage = stage;
        channel = connection.open(this);
        int bytes = request.body().size();
        HttpRequest head =
                new DefaultHttpRequest(HttpVersion.HTTP_1_1, HttpMethod.valueOf(request.verb()), request.path());
        head.headers().set("host", "127.0.0.1").set("content-type", api.contentType);
        if (api.isGrpc()) {
            head.headers().set("te", "trailers");
        } else if (request.staysOpen()) {
            head.headers().set("transfer-encoding", "chunked");
        } else {
            head.headers().set("content-length", bytes);
        }
        if (timeout != null) {
            head.headers().set("grpc-timeout", timeout.toMillis() + "m");
        }
        channel.write(head);
        sentBytes = stage == Stage.MID_REQUEST ? bytes / 2 : bytes;
        ChannelFuture sent = send(0, sentBytes);
        if (stage != Stage.MID_RESPONSE) {
            sent.addListener(result -> {
                if (result.isSuccess()) {
                    reached.complete(null);
                }
            });
        }
    }

    private ChannelFuture send(int from, int to) {
        ByteString part = request.body().substring(from, to);
        var bytes = Unpooled.wrappedBuffer(part.asReadOnlyByteBuffer());
        boolean last = to == request.body().size() && !request.staysOpen();
        return channel.writeAndFlush(last ? new DefaultLastHttpContent(bytes) : new DefaultHttpContent(bytes));
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, HttpObject part) {
        activeNanos = System.nanoTime();
        if (part instanceof HttpResponse head) {
            status =
                    head.headers().get("grpc-status", head.status().codeAsText().toString());
        }
        if (part instanceof LastHttpContent last) {
            status = last.trailingHeaders().get("grpc-status", status);
            ended = true;
        }
        if (part instanceof HttpContent && !reads) {
            context.channel().config().setAutoRead(false);
            if (stage == Stage.MID_RESPONSE) {
                reached.complete(null);
            }
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        ended = true;
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        context.close();
    }

    void whenAtStage(Runnable action) {
        reached.thenRun(action);
    }

    boolean hasReachedStage() {
        return reached.isDone();
    }

    /** Sends the rest of the request, and reads all responses. */
    void complete() {
        activeNanos = System.nanoTime();
        channel.eventLoop().execute(() -> {
            reads = true;
            channel.config().setAutoRead(true);
        });
        if (sentBytes < request.body().size()) {
            send(sentBytes, request.body().size());
        }
    }

    /** Resets the stream of HTTP/2. With HTTP/1.1, a client can only cancel by closing its connection. */
    void cancel() {
        channel.close();
    }

    boolean hasEnded() {
        return ended;
    }

    boolean isQuiet() {
        return System.nanoTime() - activeNanos > (status.equals(NO_STATUS) ? 5 : 1) * PAUSE_NANOS;
    }

    /** The status of gRPC if there is one, or else that of HTTP. */
    String status() {
        return status;
    }
}
