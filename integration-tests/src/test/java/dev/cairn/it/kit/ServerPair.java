package dev.cairn.it.kit;

import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;

/** The server under test and a real etcd, both new and with the same flags. Confined to the test's thread. */
public record ServerPair(ServerProcess ours, ServerProcess real) implements AutoCloseable {
    /** Starts both at the same time, since etcd mostly waits for its election. */
    public static ServerPair start(Path program, Path directory, String... flags) {
        ServerPair pair = new ServerPair(
                ServerProcess.prepare(program, directory.resolve("ours"), flags),
                ServerProcess.prepare(Programs.real("etcd"), directory.resolve("real"), flags));
        try {
            CompletableFuture<Void> real = CompletableFuture.runAsync(pair.real::start);
            try {
                pair.ours.start();
            } finally {
                real.join();
            }
            return pair;
        } catch (AssertionError | RuntimeException e) {
            pair.close();
            throw e;
        }
    }

    /** The ends of both logs, because etcd may be the server that has failed. */
    public String logTails() {
        return ours.logTail() + "\n" + real.logTail();
    }

    @Override
    public void close() {
        ours.close();
        real.close();
    }
}
