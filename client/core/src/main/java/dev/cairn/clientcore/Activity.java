package dev.cairn.clientcore;

/**
 * Work that the application waits for or relies on, so that it must be told when the work ends. Confined to the client
 * thread.
 */
interface Activity {
    void start();

    /**
     * Ends the activity and tells the application. This works in any state: before the start, a second time, and after
     * a step has thrown.
     */
    void abort();
}
