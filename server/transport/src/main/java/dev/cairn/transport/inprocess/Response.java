package dev.cairn.transport.inprocess;

/**
 * A response as its service has sent it. A long one is still in the store, and holds back compaction until it is read
 * or discarded. Used once, by one thread at a time.
 */
public interface Response<R> {
    /**
     * @throws io.grpc.StatusRuntimeException RESOURCE_EXHAUSTED if decoding would take more bytes than these; with
     *     another code and the cause if the store no longer has the content
     */
    R read(long bytesMax);

    void discard();
}
