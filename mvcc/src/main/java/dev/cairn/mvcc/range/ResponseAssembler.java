package dev.cairn.mvcc.range;

import com.google.protobuf.MessageLite;
import java.util.Map;

/**
 * Combines a response with those of its key-values that are still in the store. Implemented by the code that sends
 * responses. Runs on the thread of the request, and must not use the store.
 */
@FunctionalInterface
public interface ResponseAssembler<T extends MessageLite> {
    /**
     * @param deferred the lists of key-values, by the identity of the messages in the response that they belong to;
     *     usually empty. Whoever receives the result closes them
     */
    MessageLite assemble(T response, Map<MessageLite, DeferredRange> deferred);
}
