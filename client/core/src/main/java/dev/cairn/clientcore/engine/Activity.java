package dev.cairn.clientcore.engine;

import dev.cairn.client.EtcdException;

/**
 * Work that the application waits for or relies on, so that it must be told when the work ends. Confined to the client
 * thread.
 */
public interface Activity {
    void start();

    /**
     * Ends the activity and tells the application. This works in any state: before the start, a second time, and after
     * a step has thrown.
     */
    void abort();

    /** The heap was full, so a step may be half done. An activity that is to last begins again, and any other ends. */
    default void restart(EtcdException cause) {
        abort();
    }
}
