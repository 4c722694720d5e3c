package dev.cairn.transport.profile;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.text.ParseException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import jdk.jfr.Configuration;
import jdk.jfr.Recording;
import org.jspecify.annotations.Nullable;

/** Makes recordings with the JDK's flight recorder, one at a time. Thread-safe; the work is done on the executor. */
final class FlightRecorder {
    /** Maximum size of a recording on disk. When it is reached, the oldest data is discarded. */
    private static final long BYTES_MAX = 64L << 20;

    /** Recordings are served without a user, and these events may contain passwords and keys. */
    private static final List<String> SECRET_EVENTS = List.of(
            "jdk.InitialEnvironmentVariable",
            "jdk.InitialSystemProperty",
            "jdk.JVMInformation",
            "jdk.ProcessStart",
            "jdk.SystemProcess");

    private final Executor executor;
    private final AtomicBoolean busy = new AtomicBoolean();

    FlightRecorder(Executor executor) {
        this.executor = executor;
    }

    /** A recording in progress. */
    final class Session {
        private final CompletableFuture<Path> file = new CompletableFuture<>();
        private final AtomicBoolean delivered = new AtomicBoolean();
        private final AtomicBoolean finished = new AtomicBoolean();
        private volatile boolean cancelled;
        private volatile @Nullable Recording running;

        /** Completes with the recording. The caller must delete the file. */
        CompletableFuture<Path> file() {
            return file;
        }

        /** Stops the recording and discards it. */
        void cancel() {
            cancelled = true;
            Recording recording = running;
            if (recording != null) {
                later(recording, Duration.ZERO);
            }
            if (delivered.compareAndSet(false, true)) {
                file.cancel(false);
            }
        }

        private void run(String settings, Duration length) {
            Recording recording = null;
            try {
                recording = new Recording(Configuration.getConfiguration(settings));
                SECRET_EVENTS.forEach(recording::disable);
                recording.setToDisk(true);
                recording.setMaxSize(BYTES_MAX);
                recording.start();
                running = recording;
                later(recording, cancelled ? Duration.ZERO : length);
            } catch (IOException | ParseException | RuntimeException | LinkageError e) {
                end(recording, e);
            }
        }

        private void later(Recording recording, Duration length) {
            CompletableFuture.delayedExecutor(length.toMillis(), TimeUnit.MILLISECONDS, executor)
                    .execute(() -> finish(recording));
        }

        private void finish(Recording recording) {
            if (!finished.compareAndSet(false, true)) {
                return;
            }
            try {
                recording.stop();
                if (cancelled) {
                    end(recording, null);
                    return;
                }
                Path target = Files.createTempFile("recording", ".jfr");
                recording.dump(target);
                end(recording, null);
                if (!delivered.compareAndSet(false, true)) {
                    Files.deleteIfExists(target);
                    return;
                }
                file.complete(target);
            } catch (IOException | RuntimeException e) {
                end(recording, e);
            }
        }

        private void end(@Nullable Recording recording, @Nullable Throwable failure) {
            if (recording != null) {
                recording.close();
            }
            busy.set(false);
            if (failure != null) {
                file.completeExceptionally(failure);
            }
        }
    }

    /**
     * Starts a recording.
     *
     * @param settings one of the JDK's configurations: default or profile
     * @return null if another recording is in progress
     */
    @Nullable
    Session record(String settings, Duration length) {
        if (!busy.compareAndSet(false, true)) {
            return null;
        }
        Session session = new Session();
        try {
            executor.execute(() -> session.run(settings, length));
        } catch (RuntimeException e) {
            session.end(null, e);
        }
        return session;
    }
}
