package dev.cairn.rpc;

import dev.cairn.watch.EncodedResponse;
import io.grpc.MethodDescriptor;
import java.io.InputStream;

/** The marshaller for watch responses, which are already encoded. */
final class WatchResponses {
    /** Encodes responses. It never has to decode one. */
    static final MethodDescriptor.Marshaller<EncodedResponse> MARSHALLER = new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(EncodedResponse response) {
            return new ConcatenatedStream(response.parts(), response.size());
        }

        @Override
        public EncodedResponse parse(InputStream stream) {
            throw new IllegalStateException("a server does not decode watch responses");
        }
    };

    private WatchResponses() {}
}
