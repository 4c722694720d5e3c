package dev.cairn.transport.http1;

import dev.cairn.serving.Holding;
import dev.cairn.serving.PortMemory;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.CombinedChannelDuplexHandler;
import io.grpc.netty.shaded.io.netty.handler.codec.CorruptedFrameException;
import io.grpc.netty.shaded.io.netty.handler.codec.DecoderResult;
import io.grpc.netty.shaded.io.netty.handler.codec.http.DefaultLastHttpContent;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpDecoderConfig;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpHeaderNames;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpMessage;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpMethod;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpObject;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpRequest;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpRequestDecoder;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpResponse;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpResponseEncoder;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpStatusClass;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpUtil;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpVersion;
import io.grpc.netty.shaded.io.netty.handler.codec.http.LastHttpContent;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * Netty's codec of HTTP/1 for a server, with two additions. What the decoder holds counts towards the
 * {@link PortMemory}. And after a request whose length is in doubt, nothing more is decoded, because its body could
 * be taken for the next request. Confined to the connection's event loop.
 */
final class Http1Codec extends CombinedChannelDuplexHandler<HttpRequestDecoder, HttpResponseEncoder> {
    /** The memory of a decoded header, without its name and value. */
    static final int HEADER_BYTES = 128;

    private static final int LINE_BYTES_MAX = 64 << 10;
    private static final int HEAD_BYTES_MAX = 1 << 20;
    private static final int CHUNK_BYTES_MAX = 8192;

    /** The cause of a request that has failed to decode because of its {@code Transfer-Encoding}. */
    static final class UnsupportedCodingException extends Exception {
        private static final long serialVersionUID = 1;

        UnsupportedCodingException() {
            super("unsupported transfer encoding", null, false, false);
        }
    }

    /** For each request without a response, whether its method is HEAD. The handlers bound their number. */
    private final Queue<Boolean> heads = new ArrayDeque<>(2);

    Http1Codec(Holding held) {
        init(new Decoder(held), new Encoder());
    }

    private final class Decoder extends HttpRequestDecoder {
        private final Holding held;

        /** The memory of the headers or trailers that are decoded, but not passed on yet. */
        private long pendingBytes;

        /** Netty keeps a buffer as long as the longest line, which is at most the longest head. */
        private long lineBytes;

        private boolean failed;
        private boolean oldVersion;

        /** The length of an incomplete line. Netty would search all of it again after each read. */
        private int searchedBytes;

        /** Null outside of a body in chunks. */
        private @Nullable ChunkSizes chunks;

        /** As in Go, a line feed alone may end the request line and the headers, but not the size of a chunk. */
        Decoder(Holding held) {
            super(new HttpDecoderConfig()
                    .setMaxInitialLineLength(LINE_BYTES_MAX)
                    .setMaxHeaderSize(HEAD_BYTES_MAX)
                    .setMaxChunkSize(CHUNK_BYTES_MAX)
                    .setStrictLineParsing(false));
            this.held = held;
        }

        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) throws Exception {
            super.channelRead(ctx, message);
            ByteBuf rest = internalBuffer();
            held.resize(ctx.isRemoved() ? 0 : lineBytes + pendingBytes + (rest.isReadable() ? rest.capacity() : 0));
        }

        /**
         * Netty 4.2.17 refuses two different lengths only in HTTP/1.1, so a request has that version while it is read.
         */
        @Override
        protected HttpMessage createMessage(String[] initialLine) throws Exception {
            HttpMessage request = super.createMessage(initialLine);
            oldVersion = request.protocolVersion().equals(HttpVersion.HTTP_1_0);
            return oldVersion ? request.setProtocolVersion(HttpVersion.HTTP_1_1) : request;
        }

        @Override
        protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) throws Exception {
            ChunkSizes body = chunks;
            ChunkSizes.Verdict verdict = failed || body == null ? ChunkSizes.Verdict.VALID : body.check(in);
            if (verdict == ChunkSizes.Verdict.INCOMPLETE) {
                return;
            }
            if (verdict == ChunkSizes.Verdict.MALFORMED) {
                failed = true;
                LastHttpContent end = new DefaultLastHttpContent();
                end.setDecoderResult(DecoderResult.failure(new CorruptedFrameException("invalid size of a chunk")));
                out.add(end);
            }
            if (failed) {
                in.skipBytes(in.readableBytes());
                return;
            }
            int start = in.readerIndex();
            if (searchedBytes > 0
                    && in.readableBytes() <= HEAD_BYTES_MAX
                    && in.indexOf(start + searchedBytes, in.writerIndex(), (byte) '\n') < 0) {
                searchedBytes = in.readableBytes();
                return;
            }
            super.decode(ctx, in, out);
            int read = in.readerIndex() - start;
            searchedBytes = out.isEmpty() && read == 0 ? in.readableBytes() : 0;
            if (out.isEmpty() || out.getFirst() instanceof HttpRequest || read > CHUNK_BYTES_MAX) {
                lineBytes = Math.max(lineBytes, read);
            }
            pendingBytes = out.isEmpty() ? pendingBytes + read + HEADER_BYTES * lines(in, start, read) : 0;
            if (pendingBytes > 2 * HEAD_BYTES_MAX) {
                // Only many thousands of headers get here, and decoding them takes the event loop long.
                failed = true;
                ctx.channel().close();
            }
            if (body != null) {
                body.consumed(read);
            }
            for (Object decoded : out) {
                if (decoded instanceof HttpRequest request) {
                    begin(request);
                }
                chunks = decoded instanceof LastHttpContent ? null : chunks;
                failed |= ((HttpObject) decoded).decoderResult().isFailure();
            }
        }

        private void begin(HttpRequest request) {
            if (oldVersion) {
                oldVersion = false;
                request.setProtocolVersion(HttpVersion.HTTP_1_0);
            }
            heads.add(request.method().equals(HttpMethod.HEAD));
            if (!hasKnownCoding(request)) {
                request.setDecoderResult(DecoderResult.failure(new UnsupportedCodingException()));
            }
            chunks = HttpUtil.isTransferEncodingChunked(request) ? new ChunkSizes() : null;
        }

        private static long lines(ByteBuf in, int start, int length) {
            long count = 0;
            for (int at = start; at < start + length; at++) {
                count += in.getByte(at) == '\n' ? 1 : 0;
            }
            return count;
        }

        private static boolean hasKnownCoding(HttpRequest request) {
            List<String> codings = request.headers().getAll(HttpHeaderNames.TRANSFER_ENCODING);
            return codings.isEmpty()
                    || (codings.size() == 1
                            && codings.getFirst().equalsIgnoreCase("chunked")
                            && request.protocolVersion().equals(HttpVersion.HTTP_1_1));
        }
    }

    private final class Encoder extends HttpResponseEncoder {
        @Override
        protected boolean isContentAlwaysEmpty(HttpResponse response) {
            boolean last = response.status().codeClass() != HttpStatusClass.INFORMATIONAL;
            return (last && Boolean.TRUE.equals(heads.poll())) || super.isContentAlwaysEmpty(response);
        }
    }
}
