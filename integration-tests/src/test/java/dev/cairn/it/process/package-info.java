/**
 * Runs servers and command line tools as processes, and members of ours also inside the JVM of the test.
 *
 * <p>Read first: {@link dev.cairn.it.process.Programs} (the binaries), {@link dev.cairn.it.process.ServerProcess} (one
 * server with its data directory), {@link dev.cairn.it.process.Command} (a tool that runs to completion),
 * {@link dev.cairn.it.process.Network} (simulated machines for servers, with links that can be cut).
 *
 * <p>Threads: one daemon thread for each running process reads its output. A member inside this JVM has the threads of
 * a server, and one that ends it. Everything else runs on the caller's thread.
 */
@NullMarked
package dev.cairn.it.process;

import org.jspecify.annotations.NullMarked;
