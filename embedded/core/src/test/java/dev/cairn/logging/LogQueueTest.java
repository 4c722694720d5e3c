package dev.cairn.logging;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.reflect.Reflection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.Logger;
import org.slf4j.event.SubstituteLoggingEvent;
import org.slf4j.helpers.SubstituteLogger;

@Timeout(60)
class LogQueueTest {
    private static final Duration LIMIT = Duration.ofSeconds(30);

    private final List<Object> written = new ArrayList<>();
    private final LogQueue queue = new LogQueue(count -> written.add("dropped " + count));

    @Test
    void shouldCountTheLinesThatDoNotFitBehindABlockedAppender() throws Exception {
        CompletableFuture<Thread> writer = new CompletableFuture<>();
        Semaphore blocked = new Semaphore(0);
        queue.add(() -> {
            writer.complete(Thread.currentThread());
            blocked.acquireUninterruptibly();
        });
        Thread thread = writer.get();
        IntStream.range(0, LogQueue.LINES_MAX + 3).forEach(line -> queue.add(() -> written.add(line)));
        queue.flush(Duration.ofMillis(1));
        blocked.release();
        queue.flush(LIMIT);

        assertThat(thread.isAlive()).isFalse();
        assertThat(written).startsWith(0, 1).endsWith(LogQueue.LINES_MAX - 1, "dropped 3");
    }

    @Test
    void shouldGoOnAfterAnAppenderHasThrownAndAfterAFlush() {
        queue.add(() -> {
            Thread.currentThread().interrupt();
            throw new AssertionError("a bug of the appender");
        });
        queue.add(() -> written.add("interrupted: " + Thread.interrupted()));
        queue.flush(LIMIT);
        queue.add(() -> written.add("later"));
        queue.flush(LIMIT);

        assertThat(written).containsExactly("interrupted: false", "later");
    }

    @Test
    void shouldAskTheApplicationsLoggerOnlyOnItsOwnThread() {
        Set<String> askers = ConcurrentHashMap.newKeySet();
        Queue<SubstituteLoggingEvent> events = new ConcurrentLinkedQueue<>();
        Logger recorder = new SubstituteLogger("test", events, false);
        Logger target = Reflection.newProxy(Logger.class, (proxy, method, arguments) -> {
            if (!method.getName().equals("getName")) {
                askers.add(Thread.currentThread().getName());
            }
            return method.invoke(recorder, arguments);
        });
        Logger logger = new QueuedLogger(target, queue);
        logger.warn("line {}", 1);
        queue.flush(LIMIT);
        logger.atDebug().addKeyValue("key", 2).log("line");
        queue.flush(LIMIT);

        assertThat(events).map(SubstituteLoggingEvent::getMessage).containsExactly("line 1", "key=2 line");
        assertThat(askers).containsExactly("etcd-log-out");
    }
}
