package dev.cairn.transport.http1;

import static dev.cairn.transport.http.HttpRequest.LOWER_CASE_HOST;

import dev.cairn.transport.http.HttpResponse;
import dev.cairn.transport.http.StreamingBody;
import io.grpc.netty.shaded.io.netty.channel.ChannelConfig;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpRequest;
import java.io.Reader;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * An HTTP/1 request that is ready to be answered.
 *
 * @param body empty if it is still arriving
 * @param arriving null if the body is complete
 * @param refusal the response if the request cannot be served, after which the connection ends; otherwise null
 * @param release returns the memory of the head and the body; it runs when the response has ended
 */
record Http1Request(
        HttpRequest head,
        byte[] body,
        @Nullable ArrivingBody arriving,
        @Nullable HttpResponse refusal,
        Runnable release) {
    /** Returns the headers by their names in lower case. */
    static Map<String, List<String>> headersOf(HttpRequest request) {
        Map<String, List<String>> headers = new HashMap<>();
        for (Map.Entry<String, String> header : request.headers()) {
            headers.computeIfAbsent(header.getKey().toLowerCase(Locale.ROOT), name -> new ArrayList<>(1))
                    .add(header.getValue());
            if (header.getKey().equals("host")) {
                headers.put(LOWER_CASE_HOST, List.of(""));
            }
        }
        return headers;
    }

    /** A body that its handler reads in parts. Confined to the connection's event loop. */
    static final class ArrivingBody implements StreamingBody {
        private final ChannelConfig connection;

        /** The parts that have come before the reader, with the same read as the head. */
        private final List<byte[]> early = new ArrayList<>();

        private @Nullable Reader reader;
        private boolean ended;
        private boolean discarding;

        ArrivingBody(ChannelConfig connection) {
            this.connection = connection;
        }

        @Override
        public void readBy(Reader newReader) {
            reader = newReader;
            early.forEach(newReader::part);
            early.clear();
            if (ended) {
                newReader.end();
            }
        }

        @Override
        public void read(boolean more) {
            if (!discarding) {
                connection.setAutoRead(more);
            }
        }

        /** Discards the rest of the body. */
        void giveUp() {
            read(true);
            discarding = true;
            early.clear();
        }

        void part(byte[] part) {
            Reader to = reader;
            if (discarding || part.length == 0) {
                return;
            }
            if (to == null) {
                early.add(part);
            } else {
                to.part(part);
            }
        }

        /** Whether the whole body has arrived. */
        boolean isComplete() {
            return ended;
        }

        void end() {
            ended = true;
            Reader to = reader;
            if (to != null && !discarding) {
                to.end();
            }
        }
    }
}
