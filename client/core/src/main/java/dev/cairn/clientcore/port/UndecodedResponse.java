package dev.cairn.clientcore.port;

/** A response that may still have to be decoded or read from a store. Used once, by one thread at a time. */
public interface UndecodedResponse<R> {
    /** Returns whether reading and converting the reply may take long. */
    boolean isLong();

    /** @throws io.grpc.StatusRuntimeException if the reply has more bytes than the limit, or cannot be read any more */
    R read(long bytesMax);

    /** Frees a reply that nobody will read. */
    void discard();
}
