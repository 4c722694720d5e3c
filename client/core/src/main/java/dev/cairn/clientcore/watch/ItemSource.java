package dev.cairn.clientcore.watch;

import dev.cairn.client.EtcdException;
import java.util.function.Consumer;

/** Produces the items of a watch on demand. Any thread may create it; its methods are for the client thread. */
interface ItemSource<T> {
    /**
     * Asks for the next item, which is allowed only after the previous item has come. A failure may also come between
     * two calls. It is final, unless the source {@link #canBeginAgain}.
     */
    void next(Consumer<T> onItem, Consumer<EtcdException> onFailure);

    /** Whether the next item may be asked for after a failure. That holds for states, of which none can be missed. */
    default boolean canBeginAgain() {
        return false;
    }

    /** Closes the source. Nothing is reported afterwards. Idempotent. */
    void close();
}
