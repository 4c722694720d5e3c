package dev.cairn.transport.calls;

import dev.cairn.serving.PortMemory;

/**
 * The limits beyond which the decoding of a single request could never fit. Two bytes of a message can become an object
 * of 64, so the limit on its length is not enough. Stateless.
 */
public final class RequestLimits {
    private static final int OBJECT_BYTES = 64;

    public static final String TOO_MANY_OBJECTS = "the request has more fields than this member has memory for";

    private RequestLimits() {}

    /** The maximum number of objects in one decoded request. */
    public static long objectsMax(PortMemory memory) {
        return memory.requestBytesMax() / OBJECT_BYTES;
    }

    /**
     * The maximum length of a request in JSON, which is a third longer than its binary form if it consists of bytes.
     */
    public static int bodyBytesMax(int messageBytesMax, PortMemory memory) {
        long fitting = Math.min(memory.requestBytesMax() / PortMemory.LONG_BODY_COPIES, 1 << 30);
        return (int) Math.min(2L * messageBytesMax, Math.max(PortMemory.USUAL_BODY_BYTES, fitting));
    }
}
