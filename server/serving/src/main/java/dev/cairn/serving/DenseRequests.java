package dev.cairn.serving;

import java.io.InputStream;
import java.util.concurrent.Executor;

/**
 * Implemented by a marshaller of requests that can be dense. A dense request has so many fields that decoding it would
 * delay the other connections of the event loop, and its objects take far more memory than its bytes.
 */
public interface DenseRequests {
    /** An event loop decodes or checks at most this many fields of one request, which takes a few milliseconds. */
    int INLINE_FIELDS_MAX = 8192;

    /** The length of the shortest encoded field. */
    int FIELD_BYTES_MIN = 2;

    /**
     * What a decoded object counts towards the {@link PortMemory}. This is less than the largest object takes, so
     * that a request with the maximum number of fields still fits into the share of one connection.
     */
    int COUNTED_OBJECT_BYTES = 40;

    /**
     * Returns the number of objects that decoding would make. The stream keeps its position.
     *
     * @throws io.grpc.StatusRuntimeException if the request is malformed or has too many fields
     */
    long countObjects(InputStream request);

    /** The executor that decodes the dense requests of this connection. It rejects tasks when its queue is full. */
    Executor decoder(Object connection);
}
