package dev.cairn.it.process;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.util.concurrent.Uninterruptibles;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** A server in a process of its own. Thread-safe. */
final class ChildRun implements ServerRun {
    /** A child of the server may keep the pipe of the log open. */
    private static final Duration LOG_LIMIT = Duration.ofSeconds(10);

    private final Leaks leaks;
    private final Process process;
    private final CompletableFuture<Integer> exit;

    /** @param directory for the files of the check for leaks */
    ChildRun(ProcessBuilder builder, Path directory, ServerLog log) throws IOException {
        leaks = new Leaks(builder, directory);
        process = builder.redirectErrorStream(true).start();
        Thread reader = Thread.ofPlatform().daemon().name("server-log").start(() -> copyTo(log));
        exit = process.onExit()
                .thenApplyAsync(
                        ended -> {
                            Uninterruptibles.joinUninterruptibly(reader, LOG_LIMIT);
                            log.close();
                            leaks.collect(log.tail());
                            return ended.exitValue();
                        },
                        Thread::startVirtualThread);
    }

    private void copyTo(ServerLog log) {
        try (BufferedReader lines = process.inputReader(UTF_8)) {
            for (String line; (line = lines.readLine()) != null; ) {
                log.add(line);
            }
        } catch (IOException e) {
            // The pipe of a killed process breaks; everything read so far is in the log.
        }
    }

    @Override
    public CompletableFuture<Integer> exit() {
        return exit;
    }

    @Override
    public void terminate() {
        // Not Process.destroy, which also closes the pipe, so that the server would fail at its next log line.
        process.toHandle().destroy();
    }

    @Override
    public void kill() {
        // If a launcher does not replace itself with the server, the server is its child process.
        process.descendants().forEach(ProcessHandle::destroyForcibly);
        process.toHandle().destroyForcibly();
    }

    @Override
    public void checkLeaks() {
        leaks.check(process);
    }

    @Override
    public long pid() {
        return process.pid();
    }
}
