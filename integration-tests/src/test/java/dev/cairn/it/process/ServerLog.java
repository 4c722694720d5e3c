package dev.cairn.it.process;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The log of one run of a server: appended to the file of all runs, with its last lines in memory. Thread-safe. */
final class ServerLog {
    private static final String READY = "ready to serve client requests";
    private static final int TAIL_LINES = 200;

    private final OutputStream file;
    private final Deque<String> tail = new ArrayDeque<>();
    private final CompletableFuture<@Nullable Void> ready = new CompletableFuture<>();
    private boolean closed;

    ServerLog(Path path) throws IOException {
        // Unlike a channel, this stream is not closed by the interrupt of a thread that logs.
        file = new FileOutputStream(path.toFile(), true);
    }

    /** Completes when the server has logged etcd's line for readiness. */
    CompletableFuture<@Nullable Void> ready() {
        return ready;
    }

    /** Does nothing after {@link #close}. */
    synchronized void add(String line) {
        if (closed) {
            return;
        }
        try {
            file.write((line + "\n").getBytes(UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        if (tail.size() == TAIL_LINES) {
            tail.removeFirst();
        }
        tail.addLast(line);
        if (line.contains(READY)) {
            ready.complete(null);
        }
    }

    synchronized String tail() {
        return String.join("\n", tail);
    }

    synchronized void close() {
        closed = true;
        try {
            file.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
