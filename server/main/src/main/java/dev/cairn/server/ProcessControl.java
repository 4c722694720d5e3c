package dev.cairn.server;

import dev.cairn.transport.eventloop.EventLoops;
import java.util.concurrent.CompletableFuture;

/**
 * What a {@link ServerCommand} needs of its process. {@link OwnProcess} is the real one. The integration tests have
 * another, with which many members run in one warm JVM. Thread-safe.
 */
public interface ProcessControl {
    /** Opens event loops, which end with the process if the caller has not closed them. */
    EventLoops openLoops();

    /**
     * Sets what stops this member when the process exits, or is asked to.
     *
     * @return withdraws the action. That does not return if the action has begun
     */
    Runnable onStop(ListeningMember member, Runnable stop);

    /** Called each time that a member has begun to serve clients. */
    void onServing(ListeningMember member);

    /** Called about every three seconds, by the thread that runs the command. */
    void maintain();

    /** Ends the process without the action for a stop. */
    void halt(int status);

    /** Completes when the process has ended. Only the threads of a process that shares its JVM live to see that. */
    CompletableFuture<?> ended();
}
