/**
 * Runs the calls of a client on a {@linkplain dev.cairn.clientcore.port transport}. Read {@code TimedOperation},
 * {@code AsyncOperation} and {@code Connection} first.
 *
 * <p>{@code Connection} has the threads, and what all clients of a member or cluster share, such as the queues for
 * locks and updates. {@code ClientContext} adds the user and the settings of one client. {@code Call} and
 * {@code Exchange} send its requests.
 *
 * <p>The invariants:
 *
 * <ol>
 *   <li>{@code etcd-client} owns the state: attempts, timeouts, renewals, queues of locks, watches. It never blocks,
 *       reads no file and runs no code of the application, which includes the log's appenders.
 *   <li>Every other thread reaches that state by queueing a task. A thread of the application builds its request,
 *       queues it and waits, so its interrupts and errors harm only its own call.
 *   <li>{@code etcd-callback} runs the application's code. The news of a loss or a failure never waits for a thread
 *       there.
 *   <li>A future that is handed out belongs to one caller. No step of the client depends on its stages.
 *   <li>Whatever the application waits for is an {@code Activity}, and stays registered until the application is told.
 *       Closing aborts them all in one task. So does a task that throws, as soon as there is memory.
 *   <li>A lease reads as ended before its revocation is sent, and by the clock alone before the cluster lets it expire.
 * </ol>
 */
@NullMarked
package dev.cairn.clientcore.engine;

import org.jspecify.annotations.NullMarked;
